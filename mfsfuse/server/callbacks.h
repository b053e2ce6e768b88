/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames that go to a client unasked, waiting for the thread that sends them. */
#ifndef MOSIX_MFSFUSE_SERVER_CALLBACKS_H
#define MOSIX_MFSFUSE_SERVER_CALLBACKS_H

#include <pthread.h>

#include "mfsfuse/wire/wire.h"

struct callback {
	struct callback *prev, *next;
	size_t len;
	uint8_t frame[MFS_HDR_SIZE + MFS_NAME_MAX];
};

struct callback_queue {
	pthread_mutex_t lock;
	pthread_cond_t cond;
	struct callback *list;
	unsigned int count;
	bool closed;
};

void callbacks_init(struct callback_queue *q);
/* What waits is dropped, and nothing more is taken. */
void callbacks_close(struct callback_queue *q);
void callbacks_done(struct callback_queue *q);
/* @name may be NULL. False: closed, too many wait already, or no memory. */
bool callbacks_add(struct callback_queue *q, const struct mfs_hdr *h, const char *name);
/* Waits until the queue holds a frame. False: it is closed. */
bool callbacks_wait(struct callback_queue *q);
/* Empties the queue and returns its frames, oldest first. The caller frees each. */
struct callback *callbacks_take(struct callback_queue *q);

#endif
