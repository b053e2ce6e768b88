/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends answers to a local client or to the node that has forwarded the request (requester.h). */
#include "daemon/cluster/requester.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"

void request_answer(struct mosixd *d, const struct requester *who, Mosix__Reply *m)
{
	struct client *c;

	if (who->node) {
		m->has_req = true;
		m->req = who->req;
		if (node_send(d, who->node, MOSIX__MSG_TYPE__MSG_FORWARD_REPLY, &m->base) ==
		    -EMSGSIZE)
			request_fail(d, who, EMSGSIZE,
				     "The answer of %s is too long to be sent: ask there",
				     node_title(d, d->config.self));
		return;
	}
	if (!who->client_serial)
		return;
	c = clients_find(d, who->client_serial);
	if (!c)
		return;
	m->has_req = false;
	if (!m->more && c->pending_requests)
		c->pending_requests--;
	conn_send(c->conn, MOSIX__MSG_TYPE__MSG_REPLY, &m->base, -1);
}

void request_fail(struct mosixd *d, const struct requester *who, int error, const char *fmt, ...)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;
	char text[ERR_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	m.has_error = true;
	m.error = (uint32_t)error;
	m.text = text;
	request_answer(d, who, &m);
}

void request_fail_not_root(struct mosixd *d, const struct requester *who)
{
	request_fail(d, who, EPERM, "Only root may do that");
}

void request_done(struct mosixd *d, const struct requester *who, const char *text)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;

	m.text = (char *)text;
	request_answer(d, who, &m);
}
