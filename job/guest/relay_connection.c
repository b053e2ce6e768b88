/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's connection to mosix-relay. Each message holds the copy's whole state, and the guest
 * keeps the device open, so a new relay carries on where a killed one stopped.
 */
#include <errno.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "job/guest/guest.h"

#define REDIAL_SECONDS 0.02
#define REDIAL_SECONDS_MAX 0.5
#define ANSWER_MS 2000

static void redial_later(struct guest *g)
{
	struct guest_network *n = &g->network;

	ev_io_stop(g->loop, &n->relay.io);
	n->relay.c = chan_free(n->relay.c);
	if (n->redial.repeat < REDIAL_SECONDS_MAX)
		n->redial.repeat += REDIAL_SECONDS;
	ev_timer_again(g->loop, &n->redial);
}

static int dial_relay(struct guest *g)
{
	struct guest_network *n = &g->network;
	const int fd = unix_connect(CONF_RELAY_SOCK);
	struct stream *s;
	int r = fd < 0 ? fd : stream_new_plain(&s, fd);

	if (r == 0)
		r = chan_new(&n->relay.c, s, CHAN_FRAME_MAX, 2 * CHAN_FRAME_MAX);
	if (r < 0)
		return r;
	ev_timer_stop(g->loop, &n->redial);
	n->redial.repeat = 0;
	return 0;
}

static int send_state(struct guest *g)
{
	Mosix__RelayAttach m = MOSIX__RELAY_ATTACH__INIT;
	struct guest_network *n = &g->network;
	int r;

	m.has_serial = m.has_job = m.has_gen = m.has_address = m.has_prefix = true;
	m.has_state = m.has_other = true;
	m.serial = ++n->serial;
	m.job = g->job;
	m.gen = g->gen;
	m.address = n->spec->address;
	m.prefix = n->spec->prefix;
	m.state = n->state;
	m.other = n->other;
	m.has_closing = n->state == MOSIX__COPY_STATE__COPY_LEFT;
	m.closing.data = (uint8_t *)n->closing;
	m.closing.len = n->closing_count * sizeof(*n->closing);
	r = msg_send(n->relay.c, MOSIX__MSG_TYPE__MSG_RELAY_ATTACH, &m.base,
		     n->state == MOSIX__COPY_STATE__COPY_ARRIVING ? -1 : n->device);
	chan_write(n->relay.c);
	return r;
}

/* Also takes answers that are already in the channel, which would not wake the loop. */
static void watch_relay(struct guest *g, int result)
{
	struct guest_chan *relay = &g->network.relay;
	struct chan_frame f;

	while (result >= 0 && (result = chan_next(relay->c, &f)) > 0)
		;
	if (result < 0)
		redial_later(g);
	else
		guest_poll(g, &relay->io, chan_fd(relay->c), chan_events(relay->c));
}

void guest_attach(struct guest *g, Mosix__CopyState state)
{
	const int r = g->network.relay.c ? 0 : dial_relay(g);

	g->network.state = state;
	watch_relay(g, r < 0 ? r : send_state(g));
}

/* Returns 1 if the next answer is the one to the last message, 0 if not, or a negative errno. */
static int receive_answer(struct guest_network *n)
{
	_cleanup_(msg_freep) Mosix__RelayAttach *m = NULL;
	struct chan_frame f;
	const int r = chan_recv(n->relay.c, &f, ANSWER_MS);

	if (r < 0)
		return r;
	m = msg_unpack(&mosix__relay_attach__descriptor, f.body, f.len);
	return m && m->serial == n->serial;
}

/* Without a relay no packet flows, and the next relay learns the state before the device. */
int guest_attach_and_wait(struct guest *g, Mosix__CopyState state)
{
	int r = 0;

	guest_attach(g, state);
	while (g->network.relay.c && r == 0)
		r = receive_answer(&g->network);
	if (g->network.relay.c)
		watch_relay(g, r == -ETIMEDOUT ? 0 : r);
	return r == -ETIMEDOUT ? r : 0;
}

static void on_relay(struct ev_loop *loop, ev_io *w, int revents)
{
	struct guest *g = w->data;

	watch_relay(g, chan_process(g->network.relay.c));
}

static void on_redial(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;

	guest_attach(g, g->network.state);
}

void guest_attach_init(struct guest *g)
{
	ev_io_init(&g->network.relay.io, on_relay, -1, 0);
	ev_timer_init(&g->network.redial, on_redial, 0.0, 0.0);
	g->network.relay.io.data = g->network.redial.data = g;
}
