/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at a replica's ports; see serving.h. */
#include "job/guest/measure/serving.h"

#include <errno.h>
#include <stdlib.h>

#include "ckpt/sockets/live_sockets.h"
#include "common/cleanup.h"
#include "common/net/interface.h"
#include "job/guest/event_loop.h"
#include "job/guest/inspector.h"

#define LOOK_SECONDS 0.25
#define REPEAT_SECONDS 1.0 /* home forgets the report when it restarts */
#define ANSWER_SECONDS 10

struct ports {
	bool listens, busy;
};

struct serving {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct inspector inspector; /* keeps the job's network namespace open */
	ev_timer timer;
	struct ports reported;
	ev_tstamp reported_at;
};

static bool listens_at(const struct socket_row *row, const Mosix__PublishedPort *p)
{
	return ntohs(row->flow.local_port) == p->port && !row->flow.remote_port &&
	       !address_is_loopback(&row->flow.local) && (p->udp || row->state == TCP_LISTEN);
}

static bool is_client_at(const struct socket_row *row, const Mosix__PublishedPort *p)
{
	return ntohs(row->flow.local_port) == p->port && row->flow.remote_port && !p->udp &&
	       !flow_is_internal(&row->flow) && !socket_row_is_closing(row);
}

static int look_at_ports(const Mosix__JobNetwork *spec, bool udp, struct ports *m)
{
	_cleanup_(socket_table_done) struct socket_table t = {0};
	bool has_table = false;

	for (size_t i = 0; i < spec->n_ports; i++) {
		const Mosix__PublishedPort *p = spec->ports[i];
		bool listens = false;

		if (!!p->udp != udp)
			continue;
		if (!has_table && socket_table_read(&t, udp ? IPPROTO_UDP : IPPROTO_TCP) < 0)
			return -EIO;
		has_table = true;
		for (size_t k = 0; k < t.count; k++) {
			listens |= listens_at(&t.rows[k], p);
			m->busy |= is_client_at(&t.rows[k], p);
		}
		m->listens &= listens;
	}
	return 0;
}

/* Runs in the inspector. The question is the descriptor of the job's network namespace. */
static int look_at_all_ports(const struct job_copy *c, const void *question, void *answer)
{
	_cleanup_(netns_leave) int former = netns_enter(*(const int *)question);
	struct ports *ret = answer;
	int r;

	ret->listens = true;
	r = former < 0 ? former : look_at_ports(c->spec->network, false, ret);
	return r < 0 ? r : look_at_ports(c->spec->network, true, ret);
}

static void on_ports(void *arg, void *answer)
{
	Mosix__GuestServing m = MOSIX__GUEST_SERVING__INIT;
	struct serving *s = arg;
	const struct ports *p = answer;

	if (!p || job_copy_is_frozen(s->copy))
		return;
	m.has_job = m.has_gen = m.has_listens = m.has_busy = true;
	m.job = s->copy->job;
	m.gen = s->copy->gen;
	m.listens = p->listens;
	m.busy = p->busy;
	if (p->listens == s->reported.listens && p->busy == s->reported.busy &&
	    ev_now(event_loop) - s->reported_at < REPEAT_SECONDS)
		return;
	s->reported = *p;
	s->reported_at = ev_now(event_loop);
	daemon_send(s->daemon, MOSIX__MSG_TYPE__MSG_GUEST_SERVING, &m.base);
}

static void on_look(struct ev_loop *loop, ev_timer *w, int revents)
{
	static const struct inspection kind = {"mosix-ports", look_at_all_ports, sizeof(int),
					       sizeof(struct ports), INSPECTOR_READS_NETWORK};
	struct serving *s = w->data;

	if (!job_copy_is_frozen(s->copy) && !inspector_is_busy(&s->inspector))
		inspector_ask(&s->inspector, &kind, &s->inspector.kept_fd, ANSWER_SECONDS,
			      on_ports);
}

void serving_start(struct serving *s, int ns)
{
	s->inspector.kept_fd = ns;
	if (s->copy->spec->network->service)
		ev_timer_start(event_loop, &s->timer);
}

struct serving *serving_new(const struct job_copy *copy, struct daemon_connection *daemon)
{
	struct serving *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct serving){.copy = copy, .daemon = daemon};
	s->inspector = (struct inspector){.copy = copy, .arg = s};
	ev_timer_init(&s->timer, on_look, LOOK_SECONDS, LOOK_SECONDS);
	s->timer.data = s;
	return s;
}
