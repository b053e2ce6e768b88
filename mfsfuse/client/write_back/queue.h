/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The write-back queue: the writes that programs have had an answer for, and that the server has
 * not confirmed yet. Such an *entry* is saved and sent under one hold of the peer's lock, and only
 * then answered. So it survives a crash of mosix-mfs, and the acknowledgement of a recall follows
 * it. The server runs our later requests on that mount after it, and all entries are resent in
 * their order.
 *
 * While an entry is under way, a small one after it lingers in the outbox. The next writes of its
 * thread *join* it, if they go on where it ends. So a burst costs one message for each round trip.
 *
 * A write may enter under GRANT_WRITES, because nobody else can use the file meanwhile. Its error
 * goes to the next write(2), fsync(2) or close(2), and the last two wait for it.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_WRITE_BACK_QUEUE_H
#define MOSIX_MFSFUSE_CLIENT_WRITE_BACK_QUEUE_H

#include "mfsfuse/client/inodes/calls.h"

/* True if an earlier process has queued the current request, and it is still under way. */
bool queue_has_request(struct peer *p);
/* Counts an entry that an earlier process has left, before it is sent. c->rec is set. */
void queue_restore(struct call *c);
/* Returns true if an entry has taken the data of the unsent WRITE @c, which is then done. */
bool queue_try_join(const struct call *c);
/* Keeps the error for the program, if the server has not written all of the entry. */
void queue_judge(const struct call *c, const struct result *r);

/* The rest needs the peer's lock. */

/* Makes an entry of the unsent call and returns true, if it may enter and there is room. */
bool queue_try_enter(struct call *c);
/* Returns true if further writes may join the new entry @c, so that it should linger. */
bool queue_make_joinable(struct call *c);
void queue_leave(struct call *c);
/* Adapts the room to the time that the WRITE @c has taken, whether it was an entry or not. */
void queue_time_write(const struct call *c);

#endif
