/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends calls and ends them. A FUSE thread sends its call and takes the kernel's next request; the
 * peer's thread gets the reply and answers the kernel. When a connection breaks, calls wait for the
 * next one and are sent again. If none comes in time, they fail with EHOSTUNREACH.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_SENDING_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_SENDING_H

#include "mfsfuse/client/inodes/calls.h"

/* Answers any request of the kernel with @err, and frees a call that was not sent. */
void call_refuse(struct call *c, int err);
/*
 * Sends the call. @done runs exactly once, in any thread, perhaps before this returns. If c->req is
 * NULL by then, @done must undo what the server did.
 */
void call_send(struct call *c, call_fn *done);
/*
 * Like call_send(), for a WRITE with MFS_FLAG_BEHIND. If it enters the write-back queue, this
 * returns the kernel's request, which the caller must answer.
 */
fuse_req_t call_send_early(struct call *c, call_fn *done);
void call_free(struct call *c);
/*
 * Adds the call to the peer's table without sending it, and returns its xid. A parked call can be
 * interrupted and can time out.
 */
uint64_t call_park(struct call *c, call_fn *done);
/* Parks a call that failed with ESTALE, for one retry. Returns its new xid. */
uint64_t call_park_again(struct call *c);
/* Sends the parked call, or ends it with @err if nonzero. The call may have ended already. */
void call_unpark(struct peer *p, uint64_t xid, int err);
/* Ends a call that has left the peer's table. Called by the peers' threads and the watchdog. */
void call_finish(struct call *c, int err, const struct mfs_hdr *h, const uint8_t *body, size_t len);
/* Answers the kernel with r->err, which may be 0. */
void done_err(struct call *c, struct result *r);

#endif
