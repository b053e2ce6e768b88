/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds a job's request until its earlier output has arrived at home, which its guest tells
 * (job/guest/output_barrier.h). Otherwise somebody could see the request's effect first.
 *
 * These requests wait: each change, each unlock, and each look at a file that the deputy writes
 * for the job. The guest lends us a descriptor that shows whether any output is under way, so most
 * changes cost only a poll().
 *
 * A lock that ends with a close is held at FLUSH, while the program is still inside close(2). At
 * RELEASE it may have written more, and that output must follow the unlock (closes.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_OUTPUT_BARRIER_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_OUTPUT_BARRIER_H

#include <sys/types.h>
#include <linux/fuse.h>

/*
 * Takes a request of the ordinary mount, and its mark from closes_note_request(). Returns true if
 * it must wait. Another thread then runs a copy of it in time.
 */
bool output_barrier_put_aside(const struct fuse_in_header *h, size_t len, uint64_t close_mark);
/*
 * Calls @go_on(@arg) when the job of @pid has no earlier output under way. That may be at once, or
 * in another thread, which then has the caller's current request.
 */
void output_barrier_hold_unlock(pid_t pid, uid_t uid, void (*go_on)(void *arg), void *arg);
/* True if the job of @pid has inherited this inode as an output. */
bool output_barrier_is_output_file(pid_t pid, uint64_t node);
/* Forgets the copies that have been quiet since the last call. Call it about once a second. */
void output_barrier_expire(void);

#endif
