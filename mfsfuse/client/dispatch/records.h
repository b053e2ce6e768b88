/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A *record* is a call of a job's log (doc/files.md): the kernel gets its answer when it is
 * sent. The saved state keeps it until home has replied. Other calls by which the job changes
 * anything wait for its earlier records, so that none of them follows a record that has failed.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_RECORDS_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_RECORDS_H

#include "mfsfuse/client/base/mounts.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/write_back/job_logs.h"

/* A program that opens a file with these flags wants to wait. */
#define UNLOGGED_FLAGS (O_SYNC | O_DSYNC | O_DIRECT)

/*
 * Sends @c. Returns the kernel's request, which the caller must answer, if the call has become a
 * record of @l (may be NULL). Otherwise it is an ordinary call, and @done answers.
 */
fuse_req_t record_send(struct call *c, struct job_log *l, call_fn *done);
/* Resends a record that an earlier process has left. Takes @c, whose c->rec is set. */
void record_restore(struct call *c, call_fn *done);

/* Call these for every call: before it is sent, and after its done(). */
void records_call_begins(struct call *c);
void records_call_ends(struct call *c, const struct result *r);
/*
 * Returns false if the call must not be sent yet. Otherwise it may make it a record, or complete
 * its header. Needs the peer's lock.
 */
bool records_admit(struct call *c);
/* True if the call waits for a log that has failed. Needs the peer's lock. */
bool records_refuse(const struct call *c);
/* Updates c->h, if the call is a record that is about to be resent. Needs the peer's lock. */
void record_prepare_resend(struct call *c);

#endif
