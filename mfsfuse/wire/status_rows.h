/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Statistics per connection that mosix-mfs and mosix-mfsd report to the daemon, for `mosixctl mfs`.
 */
#ifndef MOSIX_MFSFUSE_WIRE_STATUS_ROWS_H
#define MOSIX_MFSFUSE_WIRE_STATUS_ROWS_H

#include "proto/mosix.pb-c.h"

#define STATUS_ROWS_MAX 256u /* fit into one message beside its other rows */

struct status_rows {
	Mosix__MfsPeerRow rows[STATUS_ROWS_MAX], *list[STATUS_ROWS_MAX];
	size_t count;
	uint64_t sent_hash; /* hash of the rows last sent and of the number of their connection */
};

/* Appends a zeroed row with all fields marked present. Returns NULL if there is no room. */
Mosix__MfsPeerRow *status_add(struct status_rows *s, uint32_t node);
/*
 * Returns true once after each change of the rows, and once for each new connection to the daemon.
 */
bool status_check_changed(struct status_rows *s);

#endif
