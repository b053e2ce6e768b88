/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drives message channels from the event loop, with back pressure (connection.h). */
#include "daemon/base/connection.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/net/message.h"
#include "daemon/base/watchers.h"

/* Frames to handle in one go before other connections get their turn. */
#define FRAMES_AT_ONCE 64
/* The pauses of frames that must wait grow by this much, up to 20 ms. */
#define WAIT_SECONDS 0.0002
#define WAITS_MAX 100u

/* Schedules conn_on_io(), whether or not the socket is ready. */
static void conn_kick(struct conn *c)
{
	ev_feed_event(c->loop, &c->io, EV_CUSTOM);
}

/* Plain kicks would run before all other events, for as long as the peer keeps sending. */
static void conn_kick_next_turn(struct conn *c)
{
	timer_restart(c->loop, &c->rest, 0., 0.);
}

static void conn_update_watcher(struct conn *c)
{
	short want = chan_events(c->chan);
	bool kicked = ev_is_pending(&c->io);
	int events = 0;

	if ((want & POLLIN) && !(c->blocked_on && c->ready) && !c->waits)
		events |= EV_READ;
	if ((want & POLLOUT) && !ev_is_pending(&c->flush))
		events |= EV_WRITE;
	if (events == (c->io.events & (EV_READ | EV_WRITE)) && ev_is_active(&c->io) &&
	    c->io.fd == chan_fd(c->chan))
		return;
	ev_io_stop(c->loop, &c->io);
	ev_io_set(&c->io, chan_fd(c->chan), events);
	if (events)
		ev_io_start(c->loop, &c->io);
	/* ev_io_stop() has cancelled the pending event. */
	if (kicked)
		conn_kick(c);
}

static void conn_unblock_others(struct conn *c)
{
	struct conn *b;

	while ((b = c->blocked)) {
		c->blocked = b->blocked_next;
		b->blocked_on = NULL;
		b->blocked_next = NULL;
		conn_kick(b);
	}
}

static void conn_destroy(struct conn *c)
{
	chan_free(c->chan);
	free(c);
}

static int conn_deliver_frames(struct conn *c)
{
	const struct conn_ops *ops = c->ops;
	struct chan_frame f;
	int r;

	/* A new owner has not been asked whether the remaining frames must wait. */
	for (int i = 0; i < FRAMES_AT_ONCE && (c->ops == ops || !c->ops->must_wait); i++) {
		if (c->blocked_on)
			return 0;
		r = chan_next(c->chan, &f);
		if (r <= 0)
			return r;
		r = c->ops->frame(c, &f);
		if (r < 0 || c->freed)
			return r;
		if (r == CONN_FRAME_LATER) {
			chan_unread(c->chan, &f);
			return r;
		}
	}
	conn_kick_next_turn(c);
	return 0;
}

static void conn_on_rested(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	conn_kick(w->data);
}

void conn_ask_again(struct conn *c)
{
	if (c->waits)
		conn_kick_next_turn(c);
}

static int conn_deliver_or_wait(struct conn *c)
{
	const unsigned int waits = c->waits;
	int r = CONN_FRAME_LATER;

	if (!c->ops->must_wait || !c->ops->must_wait(c, !waits)) {
		c->waits = 0;
		r = conn_deliver_frames(c);
	}
	if (r != CONN_FRAME_LATER || c->freed)
		return r;
	c->waits = MIN(waits + 1, WAITS_MAX);
	timer_restart(c->loop, &c->rest, c->waits * WAIT_SECONDS, 0.);
	return 0;
}

static int conn_run(struct conn *c)
{
	int r, broken = 0;

	if (c->error)
		return c->error;
	if (c->waits)
		chan_write(c->chan);
	else
		broken = chan_process(c->chan);
	if (!c->ready && chan_is_ready(c->chan)) {
		c->ready = true;
		if (c->ops->ready)
			c->ops->ready(c);
		if (c->freed)
			return 0;
	}
	if (broken < 0)
		return broken;
	/* The end of the stream is reported only after the last buffered frame. */
	r = conn_deliver_or_wait(c);
	if (r < 0 || c->freed)
		return r;
	if (c->blocked && chan_queued(c->chan) < CONN_LOW_WATER)
		conn_unblock_others(c);
	return c->error;
}

/* Waits for the next event. Releases the buffers first, as many connections are mostly idle. */
static void conn_idle(struct conn *c)
{
	chan_release_buffers(c->chan);
	conn_update_watcher(c);
}

static void conn_on_io(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct conn *c = w->data;
	int r;

	c->depth++;
	r = conn_run(c);
	c->depth--;
	if (c->freed)
		conn_destroy(c);
	else if (r < 0)
		c->ops->closed(c, r);
	else
		conn_idle(c);
}

/*
 * Writes what all other handlers of this turn have queued. Asking epoll first whether the socket is
 * writable would cost four more calls.
 */
static void conn_on_flush(struct ev_loop *loop, struct ev_idle *w, int revents)
{
	struct conn *c = w->data;

	chan_write(c->chan);
	if (c->blocked || chan_has_lost_output(c->chan))
		conn_kick_next_turn(c);
	conn_idle(c);
}

static int conn_check(void *arg, uint16_t type, uint32_t len)
{
	struct conn *c = arg;

	return c->ops->check(c, type, len);
}

int conn_new(struct conn **ret, struct ev_loop *loop, struct chan *chan, const struct conn_ops *ops,
	     void *owner)
{
	struct conn *c = calloc(1, sizeof(*c));

	if (!c) {
		chan_free(chan);
		return -ENOMEM;
	}
	c->loop = loop;
	c->chan = chan;
	c->ops = ops;
	c->owner = owner;
	if (ops->check)
		chan_set_check(chan, conn_check, c);
	ev_io_init(&c->io, conn_on_io, chan_fd(chan), EV_READ);
	ev_idle_init(&c->flush, conn_on_flush);
	ev_set_priority(&c->flush, EV_MINPRI);
	timer_init(&c->rest, conn_on_rested, c);
	c->io.data = c->flush.data = c;
	conn_kick(c);
	*ret = c;
	return 0;
}

struct conn *conn_free(struct conn *c)
{
	if (!c || c->freed)
		return NULL;
	ev_io_stop(c->loop, &c->io);
	ev_timer_stop(c->loop, &c->rest);
	ev_clear_pending(c->loop, &c->flush);
	if (c->blocked_on)
		LL_DELETE2(c->blocked_on->blocked, c, blocked_next);
	c->blocked_on = NULL;
	conn_unblock_others(c);
	c->freed = true;
	if (!c->depth)
		conn_destroy(c);
	return NULL;
}

void conn_fail(struct conn *c, int error)
{
	if (c->freed || c->error)
		return;
	c->error = error;
	conn_kick(c);
}

static int conn_after_send(struct conn *c, int r)
{
	if (r < 0)
		conn_fail(c, r);
	else if (!(c->io.events & EV_WRITE))
		ev_feed_event(c->loop, &c->flush, EV_CUSTOM);
	return r;
}

int conn_send(struct conn *c, uint16_t type, const ProtobufCMessage *m, int fd)
{
	if (!c || c->freed || c->error)
		return -ENOTCONN;
	return conn_after_send(c, msg_send(c->chan, type, m, fd));
}

int conn_send_raw(struct conn *c, uint16_t type, const void *body, size_t len)
{
	if (!c || c->freed || c->error)
		return -ENOTCONN;
	return conn_after_send(c, chan_send(c->chan, type, body, len, -1));
}

void conn_push_back(struct conn *from, struct conn *to)
{
	if (!from || !to || from == to || from->freed || to->freed || from->blocked_on ||
	    chan_queued(to->chan) < CONN_HIGH_WATER)
		return;
	from->blocked_on = to;
	from->blocked_next = to->blocked;
	to->blocked = from;
	if (!from->depth)
		conn_update_watcher(from);
}
