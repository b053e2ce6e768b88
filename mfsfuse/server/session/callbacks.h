/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The queue of frames that mosix-mfsd sends to a client unasked: recalls, events and queries about
 * mappings. Each connection has one queue and a thread that drains it (connection.h).
 */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_CALLBACKS_H
#define MOSIX_MFSFUSE_SERVER_SESSION_CALLBACKS_H

#include <pthread.h>

#include "mfsfuse/wire/wire.h"

struct callback {
	struct callback *prev, *next;
	size_t len;
	uint8_t frame[MFS_HDR_SIZE + MFS_NAME_MAX];
};

struct callback_queue {
	pthread_mutex_t lock; /* protects the rest */
	pthread_cond_t cond;
	struct callback *list;
	unsigned int count;
	bool closed;
};

void callbacks_init(struct callback_queue *q);
/* Drops the queued frames and refuses new ones. */
void callbacks_close(struct callback_queue *q);
void callbacks_done(struct callback_queue *q);
/*
 * Queues a frame; @name may be NULL. Returns false if the queue is closed or full, or without
 * memory.
 */
bool callbacks_add(struct callback_queue *q, const struct mfs_hdr *h, const char *name);
/* Waits until the queue holds a frame. Returns false if the queue is closed. */
bool callbacks_wait(struct callback_queue *q);
/* Empties the queue and returns its frames, oldest first. The caller frees each. */
struct callback *callbacks_take(struct callback_queue *q);

#endif
