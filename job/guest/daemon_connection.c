/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the guest connected to mosixd; see daemon_connection.h. */
#include "job/guest/daemon_connection.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "job/guest/event_loop.h"

#define REDIAL_SECONDS 0.2
#define QUEUE_MAX (16u << 20)
#define KEPT_NOTICES 4

struct daemon_connection {
	const struct job_copy *copy;
	const struct daemon_handlers *handlers;
	void *arg;
	struct chan *chan; /* NULL while there is no daemon */
	ev_io io;
	ev_timer redial;
	uint16_t farewell_type; /* 0 = none */
	uint8_t *farewell_body;
	size_t farewell_len;
	bool farewell_sent, quit;
	char notices[KEPT_NOTICES][ERR_MAX], *notice_list[KEPT_NOTICES]; /* a ring */
	size_t notice_count;
};

static int open_chan(struct daemon_connection *d, int fd)
{
	struct stream *s;
	const int r = stream_new_plain(&s, fd);

	return r < 0 ? r : chan_new(&d->chan, s, CHAN_FRAME_MAX, QUEUE_MAX);
}

struct chan *daemon_chan(const struct daemon_connection *d)
{
	return d->chan;
}

void daemon_send(struct daemon_connection *d, uint16_t type, const ProtobufCMessage *m)
{
	if (d->chan && msg_send(d->chan, type, m, -1) < 0)
		log_warn("Job %s: cannot send a message of type %u to mosixd",
			 jobid_str(d->copy->job).s, type);
}

void daemon_keep_notice(struct daemon_connection *d, const char *text)
{
	const size_t i = d->notice_count++ % KEPT_NOTICES;

	snprintf(d->notices[i], ERR_MAX, "%s", text);
	d->notice_list[i] = d->notices[i];
}

size_t daemon_kept_notices(struct daemon_connection *d, char ***ret_texts)
{
	*ret_texts = d->notice_list;
	return MIN(d->notice_count, KEPT_NOTICES);
}

void daemon_ask_names(struct daemon_connection *d, Mosix__LookupKind kind, uint64_t serial,
		      const void *data, size_t len)
{
	Mosix__NameLookup m = MOSIX__NAME_LOOKUP__INIT;

	m.has_job = m.has_gen = m.has_serial = m.has_data = m.has_kind = true;
	m.job = d->copy->job;
	m.gen = d->copy->gen;
	m.serial = serial;
	m.kind = kind;
	m.data = (ProtobufCBinaryData){len, (uint8_t *)data};
	daemon_send(d, MOSIX__MSG_TYPE__MSG_NAME_REQUEST, &m.base);
}

void daemon_tell_user(struct daemon_connection *d, const char *fmt, ...)
{
	Mosix__JobNotice m = MOSIX__JOB_NOTICE__INIT;
	char text[ERR_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	m.has_job = true;
	m.job = d->copy->job;
	m.text = text;
	daemon_keep_notice(d, text);
	daemon_send(d, MOSIX__MSG_TYPE__MSG_GUEST_NOTICE, &m.base);
	if (d->chan)
		chan_write(d->chan); /* the guest may be about to end */
}

/* Leaves messages that arrive meanwhile for the event loop to dispatch. */
void daemon_flush(struct daemon_connection *d)
{
	if (!d->chan)
		return;
	chan_process(d->chan);
	ev_feed_event(event_loop, &d->io, EV_READ);
}

static void send_farewell(struct daemon_connection *d)
{
	if (d->farewell_type && d->chan)
		d->farewell_sent = chan_send(d->chan, d->farewell_type, d->farewell_body,
					     d->farewell_len, -1) >= 0;
}

void daemon_farewell(struct daemon_connection *d, uint16_t type, const ProtobufCMessage *m)
{
	if (d->farewell_type)
		return;
	if (msg_pack(m, &d->farewell_body, &d->farewell_len) < 0) {
		d->quit = true;
		return;
	}
	d->farewell_type = type;
	send_farewell(d);
}

void daemon_quit(struct daemon_connection *d)
{
	d->quit = true;
}

static void on_redial_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct daemon_connection *d = w->data;
	int fd = unix_connect(CONF_GUEST_SOCK);

	if (fd < 0 || open_chan(d, fd) < 0)
		return;
	ev_timer_stop(loop, w);
	d->handlers->on_back(d->arg);
	send_farewell(d);
}

static void on_readable(struct ev_loop *loop, ev_io *w, int revents)
{
	struct daemon_connection *d = w->data;
	struct chan_frame f;
	int r = chan_process(d->chan);

	while (r >= 0 && !d->quit && (r = chan_next(d->chan, &f)) > 0)
		d->handlers->on_frame(d->arg, &f);
	if (r >= 0)
		return;
	ev_io_stop(loop, w);
	d->chan = chan_free(d->chan);
	d->farewell_sent = false;
	d->handlers->on_lost(d->arg);
	ev_timer_start(loop, &d->redial);
}

bool daemon_before_wait(struct daemon_connection *d)
{
	if (d->chan && d->farewell_sent && !chan_queued(d->chan) && !chan_has_lost_output(d->chan))
		d->quit = true;
	else if (d->chan)
		watch_poll(&d->io, chan_fd(d->chan), chan_events(d->chan));
	return !d->quit;
}

int daemon_new(struct daemon_connection **ret, int fd, const struct job_copy *copy,
	       const struct daemon_handlers *handlers, void *arg)
{
	_cleanup_free_ struct daemon_connection *d = malloc(sizeof(*d));
	int r;

	if (!d)
		return -ENOMEM;
	*d = (struct daemon_connection){.copy = copy, .handlers = handlers, .arg = arg};
	ev_io_init(&d->io, on_readable, -1, 0);
	ev_timer_init(&d->redial, on_redial_timer, REDIAL_SECONDS, REDIAL_SECONDS);
	d->io.data = d->redial.data = d;
	fd_set_cloexec(fd, true);
	r = open_chan(d, fd);
	if (r < 0)
		return r;
	*ret = steal_ptr(d);
	return 0;
}
