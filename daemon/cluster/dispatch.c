/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Passes messages from nodes to their handlers, and queues this node's messages to itself
 * (dispatch.h).
 */
#include "daemon/cluster/dispatch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "proto/messages.h"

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

/* ------------------------------------------------------------------ queues */

int message_queue_add(struct queued_message **queue, uint16_t type, const void *body, size_t len)
{
	struct queued_message *m = malloc(sizeof(*m) + len);

	if (!m)
		return -ENOMEM;
	m->type = type;
	m->len = len;
	if (len)
		memcpy(m->body, body, len);
	DL_APPEND(*queue, m);
	return 0;
}

struct queued_message *message_queue_take(struct queued_message **queue)
{
	struct queued_message *m = *queue;

	if (m)
		DL_DELETE(*queue, m);
	return m;
}

/* ------------------------------------------------------------------ loopback */

struct loopback {
	struct ev_idle turn; /* never started; pending while messages wait */
	struct queued_message *queue;
};

int loopback_send(struct mosixd *d, uint16_t type, const void *body, size_t len)
{
	ev_feed_event(d->loop, &d->loopback->turn, EV_CUSTOM);
	return message_queue_add(&d->loopback->queue, type, body, len);
}

static void loopback_dispatch(struct ev_loop *loop, struct ev_idle *w, int revents)
{
	struct mosixd *d = w->data;
	struct queued_message *m;
	int r;

	while ((m = message_queue_take(&d->loopback->queue))) {
		r = dispatch(d, d->config.self, m->type, m->body, m->len);
		if (r < 0)
			log_err("This node sent itself an invalid message of type %s",
				message_name(m->type));
		free(m);
	}
}

int loopback_new(struct mosixd *d)
{
	d->loopback = calloc(1, sizeof(*d->loopback));
	if (!d->loopback)
		return -ENOMEM;
	ev_idle_init(&d->loopback->turn, loopback_dispatch);
	/* After the other handlers, and before the connections write. */
	ev_set_priority(&d->loopback->turn, EV_MINPRI + 1);
	d->loopback->turn.data = d;
	return 0;
}

void loopback_free(struct mosixd *d)
{
	struct queued_message *m;

	if (!d->loopback)
		return;
	ev_clear_pending(d->loop, &d->loopback->turn);
	while ((m = message_queue_take(&d->loopback->queue)))
		free(m);
	free(d->loopback);
	d->loopback = NULL;
}
