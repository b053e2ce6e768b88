/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers writes before the server has them, where they may enter the write-back queue
 * (write_back/queue.h), and makes close(2) wait for those under GRANT_WRITES.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_EARLY_WRITES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_EARLY_WRITES_H

#include "mfsfuse/client/inodes/calls.h"

/* Requests GRANT_WRITES in a CREATE or WRITE, if the open flags @flags allow it. */
void early_writes_ask(struct call *c, int flags);
/* Stores or ends that grant, according to the reply to a CREATE. */
void early_writes_begin(struct file *f, struct grant_reply r);
/*
 * Returns true if it has answered a write of @size bytes itself: with an earlier write's error, or
 * with success because an earlier process had already queued this write.
 */
bool early_write_intercept(fuse_req_t req, struct file *f, size_t size);
/* Sends a WRITE that bypasses the page cache, and answers it at once if it enters the queue. */
void early_write_send(struct call *c, int flags, call_fn *done);
/* Call it with the result of every WRITE. */
void early_write_ended(const struct call *c, const struct result *r);
/* Answers a FLUSH once the server has the file's writes. */
void early_writes_flush(fuse_req_t req, struct file *f);

#endif
