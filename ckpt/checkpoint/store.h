/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-store takes the place of the other node in a move: it writes an image stream
 * (ckpt/transfer/transfer.h) to a checkpoint, or sends a checkpoint as such a stream. It runs with
 * the rights of the job's user.
 *
 * mosix-guest starts it as "mosix-store save|load TREE" with the descriptors below. TREE is the
 * home node's "/". The verbs park and resume do the same as root, for the image of a parked job.
 * mosixd starts "mosix-store hold /" (holder.h).
 */
#ifndef MOSIX_CKPT_CHECKPOINT_STORE_H
#define MOSIX_CKPT_CHECKPOINT_STORE_H

#include <stdint.h>

#include "common/err.h"
#include "common/net/stream.h"
#include "proto/mosix.pb-c.h"

#define STORE_PROGRAM "mosix-store"

enum {
	STORE_REQUEST_FD = 0, /* a file: holds a CheckpointRequest, gets a CheckpointResult */
	STORE_STREAM_FD = 1,  /* a socket to the worker */
};

struct store {
	const Mosix__CheckpointRequest *request;
	int tree_fd; /* the directory TREE */
	struct stream *worker;
	uint64_t bytes;     /* size of the file that store_save() has written */
	struct err warning; /* about that file */
	struct err err;
};

/* main.c: calls @fn with the user's rights to files, also for a parked job. Returns its result. */
int store_as_user(struct store *s, int (*fn)(void *arg), void *arg);
/* save.c */
int store_save(struct store *s);
/* load.c */
int store_load(struct store *s);

#endif
