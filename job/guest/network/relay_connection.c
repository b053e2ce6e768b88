/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps mosix-relay informed; see relay_connection.h. */
#include "job/guest/network/relay_connection.h"

#include <errno.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "job/guest/event_loop.h"

#define REDIAL_SECONDS 0.02
#define REDIAL_SECONDS_MAX 0.5
#define ANSWER_MS 2000

struct relay_connection {
	const struct job_copy *copy;
	const struct relay_report *report;
	struct chan *chan; /* NULL while there is no relay */
	ev_io io;
	ev_timer redial;
	uint64_t serial; /* of the last RelayAttach */
};

static void redial_later(struct relay_connection *c)
{
	ev_io_stop(event_loop, &c->io);
	c->chan = chan_free(c->chan);
	if (c->redial.repeat < REDIAL_SECONDS_MAX)
		c->redial.repeat += REDIAL_SECONDS;
	ev_timer_again(event_loop, &c->redial);
}

static int dial_relay(struct relay_connection *c)
{
	const int fd = unix_connect(CONF_RELAY_SOCK);
	struct stream *s;
	int r = fd < 0 ? fd : stream_new_plain(&s, fd);

	if (r == 0)
		r = chan_new(&c->chan, s, CHAN_FRAME_MAX, 2 * CHAN_FRAME_MAX);
	if (r < 0)
		return r;
	ev_timer_stop(event_loop, &c->redial);
	c->redial.repeat = 0;
	return 0;
}

static int send_state(struct relay_connection *c)
{
	Mosix__RelayAttach m = MOSIX__RELAY_ATTACH__INIT;
	int r;

	m.has_serial = m.has_job = m.has_gen = m.has_address = m.has_prefix = true;
	m.has_state = m.has_other = m.has_uid = true;
	m.uid = c->copy->spec->uid;
	m.serial = ++c->serial;
	m.job = c->copy->job;
	m.gen = c->copy->gen;
	m.address = c->copy->spec->network->address;
	m.prefix = c->copy->spec->network->prefix;
	m.state = c->report->state;
	m.other = c->report->other;
	m.has_closing = c->report->state == MOSIX__COPY_STATE__COPY_LEFT;
	m.closing.data = (uint8_t *)c->report->closing;
	m.closing.len = c->report->closing_count * sizeof(*c->report->closing);
	r = msg_send(c->chan, MOSIX__MSG_TYPE__MSG_RELAY_ATTACH, &m.base,
		     c->report->state == MOSIX__COPY_STATE__COPY_ARRIVING ? -1 : c->report->device);
	chan_write(c->chan);
	return r;
}

/* Also takes answers that are already in the channel, which would not wake the loop. */
static void watch_relay(struct relay_connection *c, int result)
{
	struct chan_frame f;

	while (result >= 0 && (result = chan_next(c->chan, &f)) > 0)
		;
	if (result < 0)
		redial_later(c);
	else
		watch_poll(&c->io, chan_fd(c->chan), chan_events(c->chan));
}

void relay_connection_report(struct relay_connection *c)
{
	const int r = c->chan ? 0 : dial_relay(c);

	watch_relay(c, r < 0 ? r : send_state(c));
}

/* Returns 1 if the next answer is the one to the last message, 0 if not, or a negative errno. */
static int receive_answer(struct relay_connection *c)
{
	_cleanup_(msg_freep) Mosix__RelayAttach *m = NULL;
	struct chan_frame f;
	const int r = chan_recv(c->chan, &f, ANSWER_MS);

	if (r < 0)
		return r;
	m = msg_unpack(&mosix__relay_attach__descriptor, f.body, f.len);
	return m && m->serial == c->serial;
}

/* Without a relay no packet flows, and the next relay learns the state before the device. */
int relay_connection_report_and_wait(struct relay_connection *c)
{
	int r = 0;

	relay_connection_report(c);
	while (c->chan && r == 0)
		r = receive_answer(c);
	if (c->chan)
		watch_relay(c, r == -ETIMEDOUT ? 0 : r);
	return r == -ETIMEDOUT ? r : 0;
}

static void on_relay(struct ev_loop *loop, ev_io *w, int revents)
{
	struct relay_connection *c = w->data;

	watch_relay(c, chan_process(c->chan));
}

static void on_redial(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct relay_connection *c = w->data;

	relay_connection_report(c);
}

struct relay_connection *relay_connection_new(const struct job_copy *copy,
					      const struct relay_report *report)
{
	struct relay_connection *c = malloc(sizeof(*c));

	if (!c)
		return NULL;
	*c = (struct relay_connection){.copy = copy, .report = report};
	ev_io_init(&c->io, on_relay, -1, 0);
	ev_timer_init(&c->redial, on_redial, 0.0, 0.0);
	c->io.data = c->redial.data = c;
	return c;
}
