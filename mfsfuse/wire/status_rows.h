/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What mosix-mfs and mosix-mfsd tell the daemon of their connections, for `mosixctl mfs`.
 */
#ifndef MOSIX_MFSFUSE_WIRE_STATUS_ROWS_H
#define MOSIX_MFSFUSE_WIRE_STATUS_ROWS_H

#include <stdbool.h>

#include "proto/mosix.pb-c.h"

#define STATUS_ROWS_MAX 256u /* what one message holds beside its other rows */

struct status_rows {
	Mosix__MfsPeerRow rows[STATUS_ROWS_MAX], *list[STATUS_ROWS_MAX];
	size_t count;
	uint64_t told; /* a hash of the rows, and of the line that they were told on */
};

/* Returns a row of zeros in which all fields count, or NULL if there is no room. */
Mosix__MfsPeerRow *status_add(struct status_rows *s, uint32_t node);
/* True once for each change of the rows, and for each new line to the daemon. */
bool status_is_new(struct status_rows *s);

#endif
