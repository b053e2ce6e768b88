/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves relay.sock, which only root can use. The daemon connects to send the configuration, routes
 * and the connections of other relays. Each guest of a job with its own network connects to attach
 * its copy's device.
 */
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "proto/messages.h"
#include "relay/relay.h"

struct client {
	struct wire wire;
	struct copy *copy; /* of a guest */
};

/* Makes way for a new program, unless the next relay would miss held packets or closing flows. */
static void exit_for_upgrade(struct relay *r)
{
	Mosix__RelayUsage answer = MOSIX__RELAY_USAGE__INIT;
	const struct copy *c = r->copies;

	while (c && c->state == MOSIX__COPY_STATE__COPY_RUNNING && !c->awaits_source && !c->closing)
		c = c->next;
	if (!c)
		_exit(0);
	answer.has_postponed = answer.postponed = true;
	(void)wire_send_message(r->daemon, MOSIX__MSG_TYPE__MSG_RELAY_USAGE, &answer.base);
}

static int on_config(struct client *c, const Mosix__RelayConfig *m)
{
	struct relay *r = c->wire.relay;
	const struct pool pool = pool_of(m->pool, m->prefix);

	if (m->key.len != sizeof(r->key))
		return -EPROTO;
	r->daemon = &c->wire;
	if (m->upgrade)
		exit_for_upgrade(r);
	links_configure(r, m);
	routes_replace(r, m);
	if (pool.prefix)
		forward_open_gateway(r, pool);
	return 0;
}

static int on_attach(struct client *c, const Mosix__RelayAttach *m)
{
	Mosix__RelayAttach answer = MOSIX__RELAY_ATTACH__INIT;

	if (!c->copy)
		c->copy = copy_new(c->wire.relay, m);
	if (!c->copy)
		return -EPROTO;
	copy_update(c->copy, m, chan_take_fd(c->wire.chan));
	answer.has_serial = true;
	answer.serial = m->serial;
	(void)wire_send_message(&c->wire, MOSIX__MSG_TYPE__MSG_RELAY_ATTACHED, &answer.base);
	return 0;
}

static int client_on_frame(struct wire *w, const struct chan_frame *f)
{
	_cleanup_(msg_freep) void *m = NULL;
	struct client *c = (struct client *)w;

	if (message_check(CONN_TO_RELAY, PHASE_OPEN, f->type, f->len) < 0)
		return -EPROTO;
	if (f->type == MOSIX__MSG_TYPE__MSG_RELAY_ACCEPT) {
		links_accept(w->relay, chan_take_fd(w->chan));
		return 0;
	}
	m = msg_unpack(message_info(f->type)->descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	if (f->type == MOSIX__MSG_TYPE__MSG_RELAY_CONFIG)
		return on_config(c, m);
	if (f->type == MOSIX__MSG_TYPE__MSG_RELAY_ATTACH)
		return on_attach(c, m);
	route_update(w->relay, m);
	return 0;
}

static void client_on_closed(struct wire *w, int error)
{
	struct client *c = (struct client *)w;
	struct relay *r = w->relay;

	if (r->daemon == w)
		r->daemon = NULL;
	if (c->copy)
		copy_lose_guest(c->copy);
	wire_close(w);
	free(c);
	relay_exit_if_idle(r);
}

static void on_listener(struct ev_loop *loop, struct ev_io *io, int revents)
{
	_cleanup_free_ struct client *c = calloc(1, sizeof(*c));
	const int fd = c ? accept4(io->fd, NULL, NULL, SOCK_CLOEXEC) : -1;
	struct stream *s;

	if (fd < 0 || stream_new_plain(&s, fd) < 0 || wire_open(&c->wire, io->data, s) < 0)
		return;
	c->wire.frame = client_on_frame;
	c->wire.closed = client_on_closed;
	wire_start(&steal_ptr(c)->wire);
}

void local_listen(struct relay *r, int fd)
{
	ev_io_init(&r->listener, on_listener, fd, EV_READ);
	r->listener.data = r;
	ev_io_start(r->loop, &r->listener);
}
