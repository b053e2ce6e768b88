/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements the callback queue of callbacks.h. It separates the producers, which may hold locks,
 * from the sending thread, which may block.
 */
#include "mfsfuse/server/session/callbacks.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/scope_lock.h"

/* A client that lets this many frames pile up has lost its connection, or soon will. */
#define WAITING_MAX 20000u
/* Limits the number of events that a recall may have to wait behind. */
#define EVENTS_MAX 1000u

void callbacks_init(struct callback_queue *q)
{
	pthread_mutex_init(&q->lock, NULL);
	pthread_cond_init(&q->cond, NULL);
}

void callbacks_close(struct callback_queue *q)
{
	struct callback *c, *next;

	LOCK_SCOPE(&q->lock);
	q->closed = true;
	DL_FOREACH_SAFE (q->list, c, next) {
		DL_DELETE(q->list, c);
		free(c);
	}
	pthread_cond_signal(&q->cond);
}

void callbacks_done(struct callback_queue *q)
{
	callbacks_close(q);
	pthread_mutex_destroy(&q->lock);
	pthread_cond_destroy(&q->cond);
}

bool callbacks_add(struct callback_queue *q, const struct mfs_hdr *h, const char *name)
{
	const size_t name_len = name ? strlen(name) : 0;
	struct callback *c = name_len <= MFS_NAME_MAX ? malloc(sizeof(*c)) : NULL;
	struct mfs_hdr head = *h;
	bool closed;

	if (!c)
		return false;
	head.len = (uint32_t)name_len;
	mfs_hdr_pack(&head, c->frame);
	if (name_len)
		memcpy(c->frame + MFS_HDR_SIZE, name, name_len);
	c->len = MFS_HDR_SIZE + name_len;
	pthread_mutex_lock(&q->lock);
	closed = q->closed || q->count >= (h->op == MFS_OP_EVENT ? EVENTS_MAX : WAITING_MAX);
	if (!closed) {
		DL_APPEND(q->list, c);
		q->count++;
		pthread_cond_signal(&q->cond);
	}
	pthread_mutex_unlock(&q->lock);
	if (closed)
		free(c);
	return !closed;
}

bool callbacks_wait(struct callback_queue *q)
{
	LOCK_SCOPE(&q->lock);
	while (!q->list && !q->closed)
		pthread_cond_wait(&q->cond, &q->lock);
	return !q->closed;
}

struct callback *callbacks_take(struct callback_queue *q)
{
	LOCK_SCOPE(&q->lock);
	q->count = 0;
	return steal_ptr(q->list);
}
