/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends requests to mosixd over its control socket and waits for replies; see daemon_client.h. */
#include "cli/base/daemon_client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/protocol.h"
#include "common/version.h"
#include "job/init/init.h"

#define RELEASE_WAIT_MS 1000

static const char *control_socket_path(void)
{
	const char *path = secure_getenv("MOSIX_CONTROL");

	return path && *path ? path : CONF_CONTROL_SOCK;
}

static int connect_error(int r, struct err *e)
{
	if (r == -ENOENT && access(INIT_STATE_FILE, F_OK) == 0)
		return err_set(e, r,
			       "this command runs inside a job, which cannot reach the cluster "
			       "from this node; start that job with 'mosix-run -h', and without "
			       "--spread");
	if (r == -ENOENT || r == -ECONNREFUSED)
		return err_set(e, r,
			       "mosixd does not run on this node (nothing listens on %s): start it "
			       "with 'systemctl start mosixd'",
			       control_socket_path());
	return err_sys(e, r, "cannot connect to mosixd on %s", control_socket_path());
}

static int connect_socket(struct chan **ret, struct err *e)
{
	struct stream *s = NULL;
	int fd, r;

	fd = unix_connect(control_socket_path());
	if (fd < 0)
		return connect_error(fd, e);
	r = stream_new_plain(&s, fd);
	if (r >= 0)
		r = chan_new(ret, s, CHAN_FRAME_MAX, CLIENT_QUEUE_MAX);
	return r < 0 ? err_sys(e, r, "cannot talk to mosixd") : 0;
}

int client_connect(struct chan **ret, struct err *e)
{
	Mosix__NodeInfo info = MOSIX__NODE_INFO__INIT;
	Mosix__Hello hello = MOSIX__HELLO__INIT;
	_cleanup_(chan_freep) struct chan *c = NULL;
	int r = connect_socket(&c, e);

	if (r < 0)
		return r;
	info.version = (char *)MOSIX_VERSION;
	hello.info = &info;
	hello.has_protocol = true;
	hello.protocol = MOSIX_PROTOCOL;
	r = msg_send(c, MOSIX__MSG_TYPE__MSG_HELLO, &hello.base, -1);
	if (r < 0)
		return err_sys(e, r, "cannot talk to mosixd");
	*ret = steal_ptr(c);
	return 0;
}

struct pollfd client_pollfd(const struct chan *c)
{
	if (!c)
		return (struct pollfd){.fd = -1};
	return (struct pollfd){.fd = chan_fd(c), .events = chan_events(c)};
}

Mosix__Request client_request(Mosix__RequestOp op)
{
	Mosix__Request q = MOSIX__REQUEST__INIT;

	q.has_op = true;
	q.op = op;
	return q;
}

/* Only a mosixd of protocol 1 hangs up at a Hello, and only that serves a request without one. */
int client_check_release(struct err *e)
{
	const Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_STATUS);
	_cleanup_(chan_freep) struct chan *c = NULL;
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	struct chan_frame f;

	if (connect_socket(&c, NULL) == 0 &&
	    msg_send(c, MOSIX__MSG_TYPE__MSG_REQUEST, &q.base, -1) >= 0 &&
	    chan_recv(c, &f, RELEASE_WAIT_MS) > 0)
		m = msg_unpack(&mosix__reply__descriptor, f.body, f.len);
	if (!m || m->error || !m->version)
		return 0;
	return err_set(
		e, -EPROTO,
		"this command is of MOSIX %s, which cannot work with the running mosixd %.31s; %s",
		MOSIX_VERSION, m->version, PROTOCOL_REMEDY);
}

static int connection_lost_error(int r, struct err *e)
{
	if (client_check_release(e) < 0)
		return -EPROTO;
	return err_sys(e, r == -EPIPE ? -ECONNRESET : r, "mosixd went away before it answered");
}

static int next_reply(struct chan *c, Mosix__Reply **ret, struct err *e)
{
	struct chan_frame f;
	Mosix__Reply *m;
	int r;

	do {
		r = chan_recv(c, &f, -1);
		if (r < 0)
			return connection_lost_error(r, e);
	} while (f.type != MOSIX__MSG_TYPE__MSG_REPLY);

	m = msg_unpack(&mosix__reply__descriptor, f.body, f.len);
	if (!m)
		return err_set(e, -EPROTO, "mosixd sent a malformed reply");
	*ret = m;
	return 0;
}

int client_error(const Mosix__Reply *m, struct err *e)
{
	/* The error must be an errno; a larger value might not fit a negative int. */
	int r = m->error < 4096 ? -(int)m->error : -EPROTO;

	if (!m->error)
		return 0;
	if (m->text && *m->text)
		return err_set(e, r, "%s", m->text);
	return err_sys(e, r, "mosixd refused the request");
}

int client_ask(struct chan *c, const Mosix__Request *q, client_progress_fn *progress, void *data,
	       Mosix__Reply **ret, struct err *e)
{
	int r;

	r = msg_send(c, MOSIX__MSG_TYPE__MSG_REQUEST, &q->base, -1);
	if (r >= 0)
		r = chan_flush(c, -1);
	if (r < 0)
		return connection_lost_error(r, e);

	for (;;) {
		_cleanup_(msg_freep) Mosix__Reply *m = NULL;

		r = next_reply(c, &m, e);
		if (r < 0)
			return r;
		if (m->more && (!progress || progress(m, data)))
			continue;
		r = client_error(m, e);
		if (r < 0)
			return r;
		*ret = steal_ptr(m);
		return 0;
	}
}

int client_ask_once(const Mosix__Request *q, Mosix__Reply **ret, struct err *e)
{
	_cleanup_(chan_freep) struct chan *c = NULL;
	const int r = client_connect(&c, e);

	return r < 0 ? r : client_ask(c, q, NULL, NULL, ret, e);
}

int client_ask_nodes(Mosix__Reply **ret, struct err *e)
{
	const Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_NODES);

	return client_ask_once(&q, ret, e);
}

const char *client_node_name(const Mosix__Reply *nodes, uint32_t node, char *buf, size_t size)
{
	for (size_t i = 0; nodes && i < nodes->n_nodes; i++)
		if (nodes->nodes[i]->node == node && nodes->nodes[i]->name &&
		    *nodes->nodes[i]->name)
			return nodes->nodes[i]->name;
	snprintf(buf, size, "%u", node);
	return buf;
}
