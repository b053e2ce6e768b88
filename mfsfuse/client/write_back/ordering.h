/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds the calls that must follow a job's logged entries (queue.h). Each call by which the job
 * changes anything waits for them, so that none follows an entry that has failed. A call about an
 * unborn file waits for its handle.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_WRITE_BACK_ORDERING_H
#define MOSIX_MFSFUSE_CLIENT_WRITE_BACK_ORDERING_H

#include "mfsfuse/client/inodes/calls.h"

/* Call this for every call before it is sent. */
void order_call_begins(struct call *c);

/* The rest needs the peer's lock. */

/* Completes the header. Returns false while @c is about an unborn file that it cannot name. */
bool order_address(struct call *c);
/* True if the call waits for its job's entries. */
bool order_is_held(const struct call *c);
/* Returns true if the call may be sent now, and notes what it means for later entries. */
bool order_admit(struct call *c);
/* True if the call waits for a log that has failed. */
bool order_is_refused(const struct call *c);

#endif
