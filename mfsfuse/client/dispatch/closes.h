/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a job's closes ahead of all that it does later. The kernel sends RELEASE without waiting
 * for the answer, so the job could tell others to go on while the server still holds its lock.
 *
 * Only closes that others can notice count: those that end a lock, and those of a program that was
 * written, which nobody can execute until then. The job's later requests wait for them here. mosixd
 * holds its output, signals and exit status for a barrier (daemon/copies/closes.h). Nothing waits
 * for more than two seconds.
 *
 * That barrier also waits for the job's early writes (write_back/queue.h), because stat(2) on the
 * server does not. The server keeps their order with the later requests for the same mount. Those
 * for other mounts wait here, but only if others may have the file open and so pass no gate.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_CLOSES_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_CLOSES_H

#include <linux/fuse.h>

#include "mfsfuse/client/inodes/open_files.h"
#include "proto/mosix.pb-c.h"

struct call;
struct chan;

/* Says that others can notice the release of @f. Call it without a lock, before the release. */
void closes_expect(struct file *f);
/* Notes a request of the ordinary mount, in the kernel's order. Returns a mark for the next. */
uint64_t closes_note_request(const struct fuse_in_header *h, size_t len);
/*
 * Returns true if the request must follow a close up to @mark, or a write. Another thread then runs
 * a copy of it in time, so that this one can serve other jobs.
 */
bool closes_put_aside(const struct fuse_in_header *h, size_t len, uint64_t mark);
/* Says that the server no longer has the file with that handle, or never will learn of its end. */
void closes_end(uint64_t handle);

/* Makes the barriers of @job wait for the write with that number. Call it before the answer. */
void closes_begin_write(uint64_t entry, uint64_t job, const struct call *write);
/* Ignores a number that has not begun. */
void closes_end_write(uint64_t entry);

/* The rest is for the thread of the daemon link. This returns its wake_fd, or -1. */
int closes_open_wake_fd(void);
/* Replies once the servers have all closes and writes that have returned to m->job. */
int closes_begin_barrier(struct chan *c, const Mosix__MfsBarrier *m);
int closes_answer_barriers(struct chan *c);
/* Call it about once a second. */
int closes_tick(struct chan *c);

#endif
