/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements session_end.h. */
#include "mfsfuse/server/session_end.h"

#include <unistd.h>
#include <utlist.h>

#include "common/clock.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/inotify/file_events.h"
#include "mfsfuse/server/locks/owners.h"
#include "mfsfuse/server/ops/working_directories.h"

#define ORPHANS_MS 1000
#define PAUSE_USEC 2000

void sessions_expire(void)
{
	struct session *s, *next;

	LL_FOREACH_SAFE (sessions_take_expired(), s, next) {
		deleg_end(s);
		events_end(s);
		lock_owners_free(s);
		served_files_free(s);
		held_dirs_free(s->held_dirs);
		session_free(s);
	}
}

void sessions_end_earlier(uint32_t node, uint64_t journal)
{
	const int64_t end_ms = clock_ms() + ORPHANS_MS;

	while (sessions_orphan(node, journal) && clock_ms() < end_ms) {
		usleep(PAUSE_USEC);
		sessions_expire();
	}
}
