/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writing behind (MFS_GRANT_WRITES). While a program writes a file in quick succession, and nobody
 * else has it open, we send each write and answer it without waiting for the server. The server
 * carries out our later requests after these. close(2) and fsync(2) wait for them and report their
 * errors. Until the server has a write, a copy of it outlives this process.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_WRITE_BEHIND_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_WRITE_BEHIND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct call;
struct file;
struct fuse_req;
struct result;

/* Of an inode; protected by the peer's lock, as is the next one. */
struct behind_right {
	uint64_t life; /* since which life of the peer's delegations; 0: not granted */
	uint64_t file; /* the open file that has it */
	bool failed;   /* an open file has an error that its program has not heard of */
};

/* Of a peer: the writes that were answered early and still wait for the server. */
struct behind_window {
	unsigned int count;
	size_t bytes;
	size_t bytes_max; /* follows the speed of the link */
	uint64_t total;   /* all that were answered early */
};

/* Asks for the right in a CREATE with the open flags @flags. */
void behind_ask(struct call *c, int flags);
/* Takes or ends the right, as the reply to a CREATE or WRITE says. */
void behind_take(struct file *f, const struct result *r);

/* True if it has answered a write of @size bytes: with the error of an earlier one, or because an
 * earlier process had taken it over. */
bool behind_intercept(struct fuse_req *req, struct file *f, size_t size);
/* Sends a WRITE, and answers it at once if it may. */
void behind_write(struct call *c, int flags, void (*done)(struct call *c, struct result *r));
/* For the end of every WRITE. */
void behind_written(struct call *c, const struct result *r);

/* Answers a FLUSH when the server has the file's writes. */
void behind_flush(struct fuse_req *req, struct file *f);
/* The error of a write that was answered early, or 0. Any process may close a copy of the
 * descriptor, so only write(2) and fsync(2) take the error. */
int behind_error(struct file *f);
int behind_take_error(struct file *f);
void behind_close(struct file *f);

/* Sends again what an earlier process has answered. After its files are restored. */
void behind_restore(void);

#endif
