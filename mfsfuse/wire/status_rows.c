/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the rows of status_rows.h and detects changes in them. Callers do not resend unchanged
 * rows, so that an idle daemon can sleep.
 */
#include "mfsfuse/wire/status_rows.h"

#include <xxhash.h>

#include "mfsfuse/wire/daemon_link.h"

Mosix__MfsPeerRow *status_add(struct status_rows *s, uint32_t node)
{
	Mosix__MfsPeerRow *row;

	if (s->count == STATUS_ROWS_MAX)
		return NULL;
	row = s->list[s->count] = &s->rows[s->count];
	s->count++;
	mosix__mfs_peer_row__init(row);
	row->has_node = row->has_view = row->has_connected = row->has_delegating = true;
	row->has_open_files = row->has_requests = row->has_read_bytes = row->has_written_bytes =
		true;
	row->has_early_writes = row->has_unsent_bytes = true;
	row->has_directories = row->has_files = row->has_recalls = true;
	row->node = node;
	return row;
}

bool status_check_changed(struct status_rows *s)
{
	const uint64_t before = s->sent_hash;

	s->sent_hash = XXH3_64bits_withSeed(s->rows, s->count * sizeof(*s->rows),
					    dlink_connection_count());
	return s->sent_hash != before;
}
