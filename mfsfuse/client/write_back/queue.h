/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The write-back queue: the changes that programs have had an answer for, and that the server has
 * not confirmed yet. Such an *entry* is saved and sent under one hold of the peer's lock, and only
 * then answered. So it survives a crash of mosix-mfs, and the acknowledgement of a recall follows
 * it. The server runs our later requests on that mount after it, and all entries are resent in
 * their order.
 *
 * Two kinds of change may enter. They differ in who hears of a failure:
 *
 * A write under GRANT_WRITES may always enter, because nobody else can use the file meanwhile. Its
 * error goes to the next write(2), fsync(2) or close(2), and the last two wait for it.
 *
 * With `change_log`, the changes to a job's own and new files may enter too. Nothing waits for them
 * but what could tell others (ordering.h). An error fails the job's log, and so the job.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_WRITE_BACK_QUEUE_H
#define MOSIX_MFSFUSE_CLIENT_WRITE_BACK_QUEUE_H

#include "mfsfuse/client/inodes/calls.h"

enum entry_kind { ENTRY_NONE, ENTRY_WRITE, ENTRY_LOGGED };

/* A program that opens a file with these flags wants to wait. */
#define WAITING_FLAGS (O_SYNC | O_DSYNC | O_DIRECT)

/* True if an earlier process has queued the current request, and it is still under way. */
bool queue_has_request(struct peer *p);
/* Waits a moment for room for @c, a change of the job with the log c->log. */
void queue_await_room(const struct call *c);
/* Counts an entry that an earlier process has left, before it is sent. c->rec is set. */
void queue_restore(struct call *c);
/* Returns true if the server has applied the entry. Otherwise it reports the failure. */
bool queue_judge(const struct call *c, const struct result *r);

/* The rest needs the peer's lock. */

/* Makes an entry of the unsent call and returns true, if it may enter and there is room. */
bool queue_try_enter(struct call *c, enum entry_kind kind);
void queue_leave(struct call *c, bool is_applied);
/* Updates c->h of any call that is about to be resent. */
void queue_prepare_resend(struct call *c);
/* Adapts the room to the time that the WRITE @c has taken, whether it was an entry or not. */
void queue_time_write(const struct call *c);

#endif
