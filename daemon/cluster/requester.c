/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends answers to a local client or to the node that has forwarded the request (requester.h). */
#include "daemon/cluster/requester.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/fail_point.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/link_room.h"
#include "daemon/cluster/nodes.h"

/* Both leave room in their message for one more row. */
#define PAGE_BYTES (3900u << 10)
#define FORWARDED_PAGE_BYTES (900u << 10)
#define ROW_HEADER_BYTES 4

void request_answer(struct mosixd *d, const struct requester *who, Mosix__Reply *m)
{
	struct client *c;

	if (who->node && !m->more && link_room_is_short(d, who->node, &m->base)) {
		request_fail(d, who, EAGAIN,
			     "the link to %s is too busy for this answer; try again",
			     node_title(d, d->config.self));
		return;
	}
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

static int compare_jobs(const void *a, const void *b)
{
	const uint64_t x = (*(Mosix__JobRow *const *)a)->job, y = (*(Mosix__JobRow *const *)b)->job;

	return (x > y) - (x < y);
}

void request_answer_jobs(struct mosixd *d, const struct requester *who, Mosix__Reply *m,
			 uint64_t from)
{
	const size_t max =
		TEST_NUMBER("control/page-bytes", who->node ? FORWARDED_PAGE_BYTES : PAGE_BYTES);
	size_t count = 0, bytes = 0;

	if (!m->n_jobs || (!from && mosix__reply__get_packed_size(m) <= max)) {
		request_answer(d, who, m);
		return;
	}
	qsort(m->jobs, m->n_jobs, sizeof(*m->jobs), compare_jobs);
	for (size_t i = 0; i < m->n_jobs && !m->has_jobs_from; i++) {
		if (bytes >= max) {
			m->has_jobs_from = true;
			m->jobs_from = m->jobs[i]->job;
		} else if (m->jobs[i]->job >= from) {
			bytes += mosix__job_row__get_packed_size(m->jobs[i]) + ROW_HEADER_BYTES;
			m->jobs[count++] = m->jobs[i];
		}
	}
	m->n_jobs = count;
	request_answer(d, who, m);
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
