/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Passes messages from nodes to their handlers, and queues this node's messages to itself
 * (dispatch.h).
 */
#include "daemon/cluster/dispatch.h"

#include "common/cleanup.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "proto/messages.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

static int call_handlers(struct mosixd *d, uint32_t from, uint16_t type, void *m)
{
	int r = MESSAGE_NOT_MINE;

	for (size_t i = 0; i < d->parts.count && r == MESSAGE_NOT_MINE; i++)
		for (const struct message_handler *h = d->parts.list[i]->messages; h && h->type;
		     h++)
			if (h->type == type)
				r = h->handle(d, from, m);
	return r == MESSAGE_NOT_MINE ? -EPROTO : r;
}

int dispatch(struct mosixd *d, uint32_t from, uint16_t type, const uint8_t *body, size_t len)
{
	_cleanup_(msg_freep) void *m = NULL;
	struct raw_message raw = {body, len};
	int r;

	r = message_check(CONN_FROM_PEER, PHASE_OPEN, type, len);
	if (r < 0)
		return r;
	if (!message_info(type)->descriptor)
		return call_handlers(d, from, type, &raw);
	m = msg_unpack(message_info(type)->descriptor, body, len);
	return m ? call_handlers(d, from, type, m) : -EPROTO;
}

/* ------------------------------------------------------------------ loopback */

struct loopback_message {
	struct loopback_message *next;
	uint16_t type;
	size_t len;
	uint8_t body[];
};

struct loopback {
	struct ev_prepare prepare;
	struct loopback_message *queue, *tail;
};

int loopback_send(struct mosixd *d, uint16_t type, const void *body, size_t len)
{
	struct loopback_message *m = malloc(sizeof(*m) + len);

	if (!m)
		return -ENOMEM;
	m->type = type;
	m->len = len;
	m->next = NULL;
	if (len)
		memcpy(m->body, body, len);
	if (d->local->tail)
		d->local->tail->next = m;
	else
		d->local->queue = m;
	d->local->tail = m;
	return 0;
}

static struct loopback_message *loopback_dequeue(struct loopback *l)
{
	struct loopback_message *m = l->queue;

	if (m) {
		l->queue = m->next;
		if (!l->queue)
			l->tail = NULL;
	}
	return m;
}

static void loopback_dispatch(struct ev_loop *loop, struct ev_prepare *w, int revents)
{
	struct mosixd *d = w->data;
	struct loopback_message *m;
	int r;

	(void)loop;
	(void)revents;
	while ((m = loopback_dequeue(d->local))) {
		r = dispatch(d, d->config.self, m->type, m->body, m->len);
		if (r < 0)
			log_err("This node sent itself an invalid message of type %s",
				message_name(m->type));
		free(m);
	}
}

int loopback_new(struct mosixd *d)
{
	d->local = calloc(1, sizeof(*d->local));
	if (!d->local)
		return -ENOMEM;
	ev_prepare_init(&d->local->prepare, loopback_dispatch);
	d->local->prepare.data = d;
	ev_prepare_start(d->loop, &d->local->prepare);
	return 0;
}

void loopback_free(struct mosixd *d)
{
	struct loopback_message *m;

	if (!d->local)
		return;
	ev_prepare_stop(d->loop, &d->local->prepare);
	while ((m = loopback_dequeue(d->local)))
		free(m);
	free(d->local);
	d->local = NULL;
}
