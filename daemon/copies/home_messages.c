/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles the messages that a home sends to the copies of its jobs on this node: start, signal,
 * kill, check and the job link. Refuses a new copy if the node is drained, blocked or full, or if
 * balancing does not admit it. Sends each home the list of its copies (GuestList) when a link comes
 * up.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/mfs/job_marks.h"
#include "daemon/base/admission.h"
#include "daemon/base/closer.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/peer.h"
#include "daemon/cluster/peer_clocks.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/sample/sample.h"
#include "job/link/link.h"

/* Looks up a copy; *@ret is NULL if there is none. Fails if @from is not the job's home. */
static int find_copy_of_home(struct mosixd *d, uint32_t from, uint64_t job, uint32_t gen,
			     struct copy **ret)
{
	if (jobid_home(job) != from)
		return -EPROTO;
	*ret = copies_find(d, job, gen);
	return 0;
}

/* Home admits its own jobs before it orders them, and always takes a running one back. */
bool copies_await_admission(struct mosixd *d, uint32_t home, uint32_t uid)
{
	return home != d->config.self && admission_is_pending(d, uid);
}

bool copies_drain_refuses(struct mosixd *d, uint32_t home, const Mosix__JobSpec *s, uint32_t source)
{
	const struct node *from = nodes_find(d, source);
	const bool holds_up_drain = s->parent || (from && from->load.flags & NODE_DRAINING);

	return d->admin.drain && !(home == d->config.self && holds_up_drain);
}

int copies_check_room(struct mosixd *d, uint32_t home, const Mosix__JobSpec *s, uint32_t source,
		      struct err *e)
{
	uint32_t max = d->config.conf.guests_max;

	if (copies_drain_refuses(d, home, s, source))
		return err_set(e, -EAGAIN, "%s is being drained (mosixctl undrain)",
			       node_title(d, d->config.self));
	if (home == d->config.self)
		return 0;
	if (d->admin.block)
		return err_set(e, -EPERM, "%s takes no jobs of other nodes (mosixctl block)",
			       node_title(d, d->config.self));
	if (max == 0)
		return err_set(e, -EPERM, "%s takes no jobs of other nodes ([guests] max is 0)",
			       node_title(d, d->config.self));
	if (copies_count_foreign(d) >= max)
		return err_set(e, -EAGAIN,
			       "%s has reached its limit for jobs of other nodes ([guests] max is "
			       "%u)",
			       node_title(d, d->config.self), max);
	return admission_check(d, s->uid, false, e);
}

static void refuse_start(struct mosixd *d, uint32_t home, const Mosix__GuestStart *m, int r,
			 struct err *e)
{
	Mosix__GuestStartResult a = MOSIX__GUEST_START_RESULT__INIT;
	Mosix__Load load = MOSIX__LOAD__INIT;

	a.has_job = a.has_gen = a.has_error = true;
	a.job = m->job;
	a.gen = m->gen;
	a.error = -r;
	a.text = e->text;
	a.has_cause = true;
	a.cause = e->cause;
	/* The job certainly does not run here, so home may place it elsewhere. */
	a.has_refused = true;
	a.refused = true;
	advertised_load_fill(d, home, &load);
	a.load = &load;
	(void)node_send(d, home, MOSIX__MSG_TYPE__MSG_GUEST_START_RESULT, &a.base);
}

static int check_admission(struct mosixd *d, uint32_t home, const Mosix__GuestStart *m,
			   struct err *e)
{
	struct job_facts j = {.job = m->job, .home = home, .demand = 1000};

	j.mem_hint = mib(m->spec->memory_hint);
	j.job_class = m->spec->job_class <= JOB_CLASS_MAX ? (uint8_t)m->spec->job_class : 0;
	return ASK(d, admit_job, d, &j, m->claimed_load, e);
}

static int resolve_clocks(struct mosixd *d, uint32_t home, Mosix__StartClocks *m)
{
	const struct node *n = nodes_find(d, home);

	if (home == d->config.self)
		return start_clocks_resolve(m, NULL);
	return n && n->peer ? start_clocks_resolve(m, peer_clocks(n->peer)) : -ENOTCONN;
}

int copies_on_start(struct mosixd *d, uint32_t from, Mosix__GuestStart *m)
{
	int bundle = -1;
	struct copy *c;
	struct err e;
	int r;

	r = find_copy_of_home(d, from, m->job, m->gen, &c);
	if (r < 0 || !m->spec || !m->gen)
		return -EPROTO;
	if (copies_await_admission(d, from, m->spec->uid))
		return CONN_FRAME_LATER;
	/* The destination of an aborted move has the generation that a resume uses next. */
	if (c && m->restore && m->restore->parking && (c->discarded || c->move_number))
		refuse_start(d, from, m, err_set(&e, -EBUSY, "an earlier copy is still there"), &e);
	if (c || FAIL_POINT("daemon/start/arrived") < 0)
		return 0;
	m->spec->cards = 0;
	if (m->clocks && (r = resolve_clocks(d, from, m->clocks)) < 0)
		return r;
	if (m->grant || (m->spec->queue && m->spec->queue->gpus))
		r = ASK(d, take_room, d, from, m->spec, m->grant, &e);
	if (r == 0)
		r = copies_check_room(d, from, m->spec, 0, &e);
	if (r == 0 && m->placed)
		r = check_admission(d, from, m, &e);
	if (r == 0)
		r = copy_start(d, m->spec, m->job, m->gen, MOSIX__GUEST_STATE__GUEST_STARTING, &c,
			       &e);
	if (r < 0) {
		refuse_start(d, from, m, r, &e);
		return 0;
	}
	c->resume_mib = m->restore ? c->need.memory_mib : 0;
	job_mark_set(m->job, JOB_MARK_UNSTARTED, NULL);
	FAIL_POINT("daemon/start/recorded");
	PUBLISH(d, take_bundle, d, m->job, &bundle);
	conn_send(c->conn, MOSIX__MSG_TYPE__MSG_GUEST_START, &m->base, bundle);
	closer_take(bundle, m->spec->uid);
	return 0;
}

int copies_on_exited_ack(struct mosixd *d, uint32_t from, Mosix__GuestRef *m)
{
	struct copy *c;

	if (find_copy_of_home(d, from, m->job, m->gen, &c) < 0)
		return -EPROTO;
	if (!c || c->state != MOSIX__GUEST_STATE__GUEST_ENDED)
		return 0;
	copy_send(c, MOSIX__MSG_TYPE__MSG_GUEST_EXITED_ACK, &m->base);
	copy_leave(c);
	return 0;
}

int copies_on_signal(struct mosixd *d, uint32_t from, Mosix__GuestSignal *m)
{
	struct copy *c;

	if (find_copy_of_home(d, from, m->job, m->gen, &c) < 0 || m->signal < 1 || m->signal > 64)
		return -EPROTO;
	if (!c)
		return 0;
	if (m->signal == SIGKILL && !m->pid)
		copy_on_sigkill(c);
	/* Home repeats a signal that a disconnected guest misses. */
	(void)copy_send(c, MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL, &m->base);
	return 0;
}

/* Tells @home that this node has no such copy. */
static void report_missing(struct mosixd *d, uint32_t home, uint64_t job, uint32_t gen)
{
	Mosix__GuestExited x = MOSIX__GUEST_EXITED__INIT;

	x.has_job = x.has_gen = x.has_lost = true;
	x.job = job;
	x.gen = gen;
	x.lost = true;
	x.text = (char *)"The job is no longer on its node";
	(void)node_send(d, home, MOSIX__MSG_TYPE__MSG_GUEST_EXITED, &x.base);
}

static void fill_hello(Mosix__GuestHello *m, struct copy *c)
{
	mosix__guest_hello__init(m);
	m->has_job = m->has_gen = m->has_state = m->has_move = m->has_init_pid = m->has_home = true;
	m->job = c->key.job;
	m->gen = (uint32_t)c->key.gen;
	m->state = c->state;
	m->move = c->move_number;
	m->init_pid = c->init_pid;
	m->home = jobid_home(c->key.job);
	m->exited = c->exit_report;
	PUBLISH(c->d, describe_copy, c, m);
}

/*
 * Returns false for the destination of an uncommitted move. The next move reuses the generation of
 * an aborted one, so until the commit only the move's number identifies such a copy, and only a
 * decision on that move may end it.
 */
static bool may_be_killed(struct copy *c)
{
	Mosix__GuestHello report;

	fill_hello(&report, c);
	return report.state != MOSIX__GUEST_STATE__GUEST_RESTORING &&
	       report.state != MOSIX__GUEST_STATE__GUEST_READY;
}

int copies_on_kill(struct mosixd *d, uint32_t from, Mosix__GuestRef *m)
{
	struct copy *c;

	if (find_copy_of_home(d, from, m->job, m->gen, &c) < 0)
		return -EPROTO;
	if (!c)
		report_missing(d, from, m->job, m->gen);
	else if (c->state == MOSIX__GUEST_STATE__GUEST_ENDED)
		copy_report_exited(c);
	else if (may_be_killed(c))
		copy_kill(c);
	return 0;
}

int copies_on_check_request(struct mosixd *d, uint32_t from, Mosix__GuestCheckRequest *m)
{
	Mosix__GuestCheckResult a = MOSIX__GUEST_CHECK_RESULT__INIT;
	char *reason = (char *)"The job's guest process does not answer; try again";
	struct copy *c;

	if (find_copy_of_home(d, from, m->job, m->gen, &c) < 0)
		return -EPROTO;
	if (c && copy_send(c, MOSIX__MSG_TYPE__MSG_GUEST_CHECK_REQUEST, &m->base) == 0)
		return 0;
	a.has_req = a.has_job = a.has_gen = a.has_movable = true;
	a.req = m->req;
	a.job = m->job;
	a.gen = m->gen;
	a.n_reasons = 1;
	a.reasons = &reason;
	(void)node_send(d, from, MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT, &a.base);
	return 0;
}

/* Drops the reply rather than overflow the connection: the guest repeats its request. */
static int pass_reply(struct mosixd *d, uint32_t from, uint64_t job, uint32_t gen, uint16_t type,
		      const ProtobufCMessage *m)
{
	struct copy *c;

	if (find_copy_of_home(d, from, job, gen, &c) < 0)
		return -EPROTO;
	if (c && c->conn && chan_queued(c->conn->chan) < CONN_HIGH_WATER)
		(void)copy_send(c, type, m);
	return 0;
}

int copies_on_name_reply(struct mosixd *d, uint32_t from, Mosix__NameLookup *m)
{
	return pass_reply(d, from, m->job, m->gen, MOSIX__MSG_TYPE__MSG_NAME_REPLY, &m->base);
}

int copies_on_pull_declined(struct mosixd *d, uint32_t from, Mosix__Pull *m)
{
	return pass_reply(d, from, m->job, m->gen, MOSIX__MSG_TYPE__MSG_PULL_DECLINED, &m->base);
}

int copies_on_kill_order(struct mosixd *d, uint32_t from, Mosix__Kill *m)
{
	return pass_reply(d, from, m->job, m->gen, MOSIX__MSG_TYPE__MSG_KILL_ORDER, &m->base);
}

int copies_on_kill_answer(struct mosixd *d, uint32_t from, Mosix__Kill *m)
{
	return pass_reply(d, from, m->job, m->gen, MOSIX__MSG_TYPE__MSG_KILL_ANSWER, &m->base);
}

int copies_on_list_request(struct mosixd *d, uint32_t from, Mosix__ProcessList *m)
{
	return pass_reply(d, from, m->job, m->gen, MOSIX__MSG_TYPE__MSG_PROCESS_LIST_REQUEST,
			  &m->base);
}

int copies_on_link_up(struct mosixd *d, uint32_t from, Mosix__LinkUp *m)
{
	struct copy *c;

	if (find_copy_of_home(d, from, m->job, m->gen, &c) < 0 || m->direct)
		return -EPROTO;
	/* A disconnected guest asks for a new path when it reconnects. */
	if (!c || !c->conn)
		return 0;
	c->job_link_up = true;
	copy_send(c, MOSIX__MSG_TYPE__MSG_LINK_UP, &m->base);
	return 0;
}

int copies_on_link_down(struct mosixd *d, uint32_t from, Mosix__GuestRef *m)
{
	struct copy *c;

	if (jobid_home(m->job) == d->config.self)
		return MESSAGE_NOT_MINE;
	if (find_copy_of_home(d, from, m->job, m->gen, &c) < 0)
		return -EPROTO;
	if (c && c->job_link_up) {
		c->job_link_up = false;
		copy_send(c, MOSIX__MSG_TYPE__MSG_LINK_DOWN, &m->base);
	}
	return 0;
}

int copies_on_link(struct mosixd *d, uint32_t from, const struct raw_message *m)
{
	struct link_frame frame;
	struct copy *c;
	uint64_t job;
	uint32_t gen;

	if (link_frame_unpack(m->body, m->len, &job, &gen, &frame) < 0)
		return -EPROTO;
	if (jobid_home(job) == d->config.self)
		return MESSAGE_NOT_MINE;
	if (find_copy_of_home(d, from, job, gen, &c) < 0)
		return -EPROTO;
	if (!c || !c->job_link_up)
		return 0;
	conn_send_raw(c->conn, MOSIX__MSG_TYPE__MSG_LINK, m->body, m->len);
	return 0;
}

void copy_request_link(struct copy *c)
{
	Mosix__GuestRef m = MOSIX__GUEST_REF__INIT;
	uint32_t home = jobid_home(c->key.job);

	c->job_link_up = false;
	m.has_job = m.has_gen = true;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	(void)node_send(c->d, home, MOSIX__MSG_TYPE__MSG_LINK_DOWN, &m.base);
}

void copies_send_list(struct mosixd *d, uint32_t home)
{
	unsigned int max = HASH_COUNT(d->copies->table), n = 0;
	_cleanup_free_ Mosix__GuestHello *rows = calloc(max ? max : 1, sizeof(*rows));
	_cleanup_free_ Mosix__GuestHello **list = calloc(max ? max : 1, sizeof(*list));
	Mosix__GuestList m = MOSIX__GUEST_LIST__INIT;

	if (!rows || !list)
		return;
	for (struct copy *c = d->copies->table; c; c = c->hh.next) {
		if (jobid_home(c->key.job) != home || c->discarded)
			continue;
		fill_hello(&rows[n], c);
		list[n] = &rows[n];
		n++;
	}
	m.n_guests = n;
	m.guests = list;
	if (node_send(d, home, MOSIX__MSG_TYPE__MSG_GUEST_LIST, &m.base) != -EMSGSIZE)
		return;
	/* Thousands of copies have ended with a text. The list always fits without those. */
	for (unsigned int i = 0; i < n; i++)
		if (rows[i].exited)
			free(steal_ptr(rows[i].exited->text));
	(void)node_send(d, home, MOSIX__MSG_TYPE__MSG_GUEST_LIST, &m.base);
}

void copies_node_up(struct node *n)
{
	if (n->d->copies->all_known)
		copies_send_list(n->d, n->number);
}

void copies_node_down(struct node *n)
{
	struct copy *c, *tmp;

	HASH_ITER (hh, n->d->copies->table, c, tmp) {
		if (jobid_home(c->key.job) != n->number)
			continue;
		copy_cancel_save(c);
		if (!c->job_link_up)
			continue;
		c->job_link_up = false;
		copy_send_ref(c, MOSIX__MSG_TYPE__MSG_LINK_DOWN);
	}
}

void copies_mark_links(struct mosixd *d)
{
	if (!d->copies) /* the daemon is starting */
		return;
	for (struct copy *c = d->copies->table; c; c = c->hh.next)
		links_mark(d, jobid_home(c->key.job));
}
