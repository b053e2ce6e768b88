/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Write-behind in mosix-mfs (MFS_GRANT_WRITES). While a program writes a file in quick succession
 * and nobody else has it open, we send each write and answer it without waiting for the server. The
 * server carries out our later requests after these writes. close(2) and fsync(2) wait for them and
 * report their errors. The saved state keeps a copy of each write until the server has it.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_WRITE_BEHIND_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_WRITE_BEHIND_H

#include <stdbool.h>
#include <stddef.h>

#include "mfsfuse/client/rules/grants.h"

struct call;
struct file;
struct fuse_req;
struct peer;
struct result;
struct write_rec;

/* Requests the grant in a CREATE or WRITE, if the open flags @flags allow it. */
void behind_ask(struct call *c, int flags);
/* Stores or ends the grant, according to the reply to a CREATE or WRITE. */
void behind_take(struct file *f, struct grant_reply r);

/* True if an earlier process has accepted the current request, and it is still under way. */
bool behind_has_request(struct peer *p);
/*
 * Returns true if it has answered a write of @size bytes itself: with an earlier write's error, or
 * with success because an earlier process had already accepted this write.
 */
bool behind_intercept(struct fuse_req *req, struct file *f, size_t size);
/* Sends a WRITE, and answers it at once if the grant allows that. */
void behind_write(struct call *c, int flags, void (*done)(struct call *c, struct result *r));
/* True if the file has the grant. Needs the peer's lock. */
bool behind_is_granted(const struct file *f);
/* Copies the call into the saved state, under a rising number. Returns NULL if that is full. */
struct write_rec *behind_save(const struct call *c);
/* Updates grant and window. Call it at the end of every WRITE. */
void behind_written(struct call *c, struct result *r);

/* Answers a FLUSH once the server has the file's writes. */
void behind_flush(struct fuse_req *req, struct file *f);
/* Counts a saved write. Needs the peer's lock. */
void behind_enter_window(struct call *c, struct write_rec *rec, struct file *f);

#endif
