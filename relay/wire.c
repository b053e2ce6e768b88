/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drives the relay's channels from its event loop. Frames are queued while events are handled, and
 * written together before the loop waits again.
 */
#include <poll.h>
#include <utlist.h>

#include "common/net/message.h"
#include "relay/relay.h"

/* Enough for the packets that a source has held, on top of a full queue of others. */
#define QUEUE_MAX (64u << 20)

static void wire_watch(struct wire *w)
{
	const short wanted = chan_events(w->chan);
	const int events = (wanted & POLLIN ? EV_READ : 0) | (wanted & POLLOUT ? EV_WRITE : 0);

	if (ev_is_active(&w->io) && (w->io.events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(w->relay->loop, &w->io);
	ev_io_modify(&w->io, events);
	ev_io_start(w->relay->loop, &w->io);
}

static void wire_on_io(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct wire *w = io->data;
	struct chan_frame f;
	int r = chan_process(w->chan);

	while (r >= 0 && (r = chan_next(w->chan, &f)) > 0)
		r = w->frame(w, &f);
	if (r < 0)
		w->closed(w, r);
	else if (!w->has_output)
		wire_watch(w);
}

static void unlist_wire(struct wire *w)
{
	if (w->has_output)
		DL_DELETE(w->relay->unwritten, w);
	w->has_output = false;
}

static void write_wires(struct ev_loop *loop, struct ev_prepare *p, int revents)
{
	struct relay *r = p->data;

	while (r->unwritten) {
		struct wire *w = r->unwritten;

		unlist_wire(w);
		chan_write(w->chan);
		wire_watch(w);
	}
}

void wires_init(struct relay *r)
{
	ev_prepare_init(&r->before_wait, write_wires);
	r->before_wait.data = r;
	ev_prepare_start(r->loop, &r->before_wait);
}

int wire_open(struct wire *w, struct relay *r, struct stream *s)
{
	w->relay = r;
	ev_io_init(&w->io, wire_on_io, stream_fd(s), 0);
	w->io.data = w;
	return chan_new(&w->chan, s, CHAN_FRAME_MAX, QUEUE_MAX);
}

void wire_start(struct wire *w)
{
	wire_watch(w);
}

void wire_close(struct wire *w)
{
	unlist_wire(w);
	ev_io_stop(w->relay->loop, &w->io);
	w->chan = chan_free(w->chan);
}

static int list_wire(struct wire *w, int result)
{
	if (!w->has_output && ev_is_active(&w->io)) {
		DL_APPEND(w->relay->unwritten, w);
		w->has_output = true;
	}
	return result;
}

int wire_send(struct wire *w, uint16_t type, const void *body, size_t len)
{
	return list_wire(w, chan_send(w->chan, type, body, len, -1));
}

int wire_send_message(struct wire *w, uint16_t type, const ProtobufCMessage *m)
{
	return list_wire(w, msg_send(w->chan, type, m, -1));
}
