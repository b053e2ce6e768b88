/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds all that a guest says until the file servers have its job's earlier closes and writes.
 * Otherwise whoever hears from the job could find a lock that it has given up, or a file's old size
 * (mfsfuse/client/dispatch/closes.h).
 */
#ifndef MOSIX_DAEMON_COPIES_CLOSES_H
#define MOSIX_DAEMON_COPIES_CLOSES_H

#include "daemon/copies/copies.h"

/* For conn_ops.must_wait. */
bool copy_closes_must_wait(struct copy *c, bool has_read);
/* Ends the wait that the event await_closes has begun. The copy may be gone. */
void copy_closes_arrived(struct mosixd *d, uint64_t job, uint64_t gen);

#endif
