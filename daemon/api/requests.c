/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks who may make a request, and routes the request to its handler or to another node, whose
 * reply it relays (requests.h). Also holds the handlers of migrate, cancel, kill, lock, freeze and
 * explain, which call home/ and moves/.
 */
#include "daemon/api/requests.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/array.h"
#include "common/job_id.h"
#include "daemon/accounts/accounts.h"
#include "daemon/api/check_request.h"
#include "daemon/api/control_socket.h"
#include "daemon/api/end_user.h"
#include "daemon/api/explain.h"
#include "daemon/api/job_output.h"
#include "daemon/api/metrics.h"
#include "daemon/api/report.h"
#include "daemon/api/verify_request.h"
#include "daemon/balance/admin_commands.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/forget.h"
#include "daemon/cluster/invite.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/pending_requests.h"
#include "daemon/copies/copies.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/end_waiters.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/ended/survivors.h"
#include "daemon/home/family.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/signals.h"
#include "daemon/home/user_settings.h"
#include "daemon/home/ways.h"
#include "daemon/mfs/mfs.h"
#include "daemon/moves/move.h"
#include "daemon/queue/arrays.h"
#include "daemon/queue/commands.h"
#include "daemon/queue/holdings.h"

#define CHECK_SECONDS 20.0

/* ------------------------------------------------------------------ replies */

/* Replies with the error in @e if @r is negative, and with success otherwise. */
static void reply_result(struct mosixd *d, const struct requester *who, int r, const struct err *e)
{
	if (r < 0)
		request_fail(d, who, -r, "%s", e->text);
	else
		request_done(d, who, NULL);
}

void requests_client_gone(struct mosixd *d, uint64_t client)
{
	verify_client_gone(client);
	job_waiters_client_gone(d, client);
	pending_requests_client_gone(d, client);
}

/* ------------------------------------------------------------------ about one job, at its home */

static void do_migrate(struct job *j, const struct requester *who, const Mosix__Request *m)
{
	struct mosixd *d = j->d;
	struct requester mover;
	struct node *target;
	struct err e;
	int r;

	if (!m->node || !m->node[0]) {
		request_fail(d, who, EINVAL, "No node was given");
		return;
	}
	if (!strcasecmp(m->node, "home"))
		target = nodes_find(d, d->config.self);
	else
		target = nodes_find_text(d, m->node);
	if (!target) {
		request_fail(d, who, ENOENT, "There is no node %.128s in this cluster", m->node);
		return;
	}
	if (job_is_parked(j)) {
		job_resume_for_user(j, target, who);
		return;
	}
	if (target->number == j->copy.node && !j->move.arbiter) {
		char text[160];

		snprintf(text, sizeof(text), "It is on %s already", node_title(d, target->number));
		request_done(d, who, text);
		return;
	}
	mover = *who;
	if (m->has_live)
		mover.move_mode = m->live ? MOVE_LIVE : MOVE_STOP;
	r = move_start(j, target, &mover, &e);
	if (r < 0)
		request_fail(d, who, -r, "%s", e.text);
}

static void do_cancel(struct job *j, const struct requester *who, const char *path)
{
	struct mosixd *d = j->d;
	struct err e;
	int r = 0;

	/* A checkpoint that is over by now has its answer already. */
	if (path)
		(void)checkpoint_cancel(j, path);
	else if (job_is_moving(j) || !checkpoint_cancel(j, NULL))
		r = move_cancel(j, &e);
	reply_result(d, who, r, &e);
}

static void do_kill(struct job *j, const struct requester *who, const Mosix__Request *m)
{
	struct mosixd *d = j->d;
	struct err e;
	int r;

	/* Thaw the job first: a frozen job takes no signal until it continues. */
	if (m->signal == SIGKILL && job_is_frozen(j, LIFE_FROZEN_BY_USER))
		(void)job_freeze(j, false, &e);
	r = job_signal(j, m->signal, &e);
	reply_result(d, who, r, &e);
}

static void do_lock(struct job *j, const struct requester *who, bool on)
{
	struct mosixd *d = j->d;
	struct err e;
	int r = job_lock(j, on, &e);

	reply_result(d, who, r, &e);
}

static void do_freeze(struct job *j, const struct requester *who, bool on)
{
	const bool was_held = job_is_frozen(j, JOB_HELD_BY_USER) || job_is_parked(j);
	struct err e;
	int r = job_freeze(j, on, &e);

	j->checkpoints.awaits_user &= on;
	if (!on && !was_held && r == 0)
		survivor_accept(j);
	reply_result(j->d, who, r, &e);
}

/* Its last node may be dead. */
static void explain_lost(struct job *j, const struct requester *who)
{
	Mosix__GuestCheckResult m = MOSIX__GUEST_CHECK_RESULT__INIT;
	char *reasons[] = {
		(char *)"It has been lost, and waits for its recovery.",
		j->end.reason,
		(char *)"Mend those files and use mosixctl continue, or give the option to "
			"mosixctl update. Before you restore it by hand, end it with "
			"mosixctl kill -KILL.",
	};

	m.job = j->id;
	m.n_reasons = j->checkpoints.awaits_user ? ARRAY_SIZE(reasons) : 1;
	m.reasons = reasons;
	explain_answer(j->d, j, who, &m);
}

static void do_explain(struct job *j, const struct requester *who)
{
	Mosix__GuestCheckRequest m = MOSIX__GUEST_CHECK_REQUEST__INIT;
	struct pending_request *p = pending_request_new(j->d, who, j->copy.node, CHECK_SECONDS);

	if (!p)
		return;
	m.has_req = m.has_job = m.has_gen = true;
	m.req = pending_request_number(p);
	m.job = j->id;
	m.gen = j->copy.gen;
	pending_request_send(p, MOSIX__MSG_TYPE__MSG_GUEST_CHECK_REQUEST, &m.base);
}

int requests_on_guest_check_result(struct mosixd *d, uint32_t from, Mosix__GuestCheckResult *m)
{
	struct pending_request *p =
		pending_request_find(d, from, m->req, MOSIX__MSG_TYPE__MSG_GUEST_CHECK_REQUEST);
	struct job *j = jobs_find(d, m->job);

	if (!p)
		return 0;
	explain_answer(d, j, pending_request_requester(p), m);
	pending_request_free(p);
	return 0;
}

static bool is_stopped_by_root(const struct job *j)
{
	return j && j->spec->frozen_by_root &&
	       (job_is_frozen(j, LIFE_FROZEN_BY_USER) || job_is_parking(j));
}

/* Notes who freezes or parks @j. Returns false, after an answer, if @op would undo root's order. */
static bool respects_root(struct job *j, const struct requester *who, Mosix__RequestOp op)
{
	const bool is_roots =
		is_stopped_by_root(j) || is_stopped_by_root(jobs_find(j->d, j->spec->parent));
	struct err e;

	if (op == MOSIX__REQUEST_OP__OP_FREEZE || op == MOSIX__REQUEST_OP__OP_PARK)
		j->spec->has_frozen_by_root = j->spec->frozen_by_root = is_roots || !who->uid;
	if (op != MOSIX__REQUEST_OP__OP_CONTINUE && op != MOSIX__REQUEST_OP__OP_CANCEL &&
	    op != MOSIX__REQUEST_OP__OP_MIGRATE)
		return true;
	if (job_root_forbids(j->d, who->uid, is_roots, "stopped the job", &e)) {
		request_fail(j->d, who, EPERM, "%s", e.text);
		return false;
	}
	if (op == MOSIX__REQUEST_OP__OP_CONTINUE && !job_is_parking(j))
		j->spec->frozen_by_root = false;
	return true;
}

/* Handles a request about a job of this home. Only the job's owner and root may make one. */
static void handle_job_request(struct mosixd *d, const struct requester *who, uint64_t id,
			       const Mosix__Request *m)
{
	struct job *j = jobs_find(d, id);

	if (m->op == MOSIX__REQUEST_OP__OP_WAIT) {
		job_wait(d, who, id);
		return;
	}
	if (m->op == MOSIX__REQUEST_OP__OP_EXPLAIN && m->only_output &&
	    job_output_answer(d, who, id))
		return;
	queue_pass_to_tasks(d, who, id, m, handle_job_request);
	if (queue_answer(d, who, id, m))
		return;
	if (m->op == MOSIX__REQUEST_OP__OP_EXPLAIN && ended_jobs_explain(d, who, id))
		return;
	if (!j || job_has_result(j) || (who->uid != 0 && who->uid != j->spec->uid)) {
		request_fail(d, who, ESRCH, "There is no job %s", jobid_str(id).s);
		return;
	}
	if (job_has_ended(j) && m->op != MOSIX__REQUEST_OP__OP_KILL) {
		request_fail(d, who, EAGAIN,
			     "job %s has ended, but its mosix-run is still writing the output",
			     jobid_str(id).s);
		return;
	}
	if (!respects_root(j, who, m->op))
		return;
	switch ((int)m->op) {
	case MOSIX__REQUEST_OP__OP_MIGRATE:
		do_migrate(j, who, m);
		break;
	case MOSIX__REQUEST_OP__OP_CHECKPOINT:
		checkpoint_request(j, who, m->path);
		break;
	case MOSIX__REQUEST_OP__OP_PARK:
		job_park_for_user(j, who);
		break;
	case MOSIX__REQUEST_OP__OP_CANCEL:
		do_cancel(j, who, m->path);
		break;
	case MOSIX__REQUEST_OP__OP_KILL:
		do_kill(j, who, m);
		break;
	case MOSIX__REQUEST_OP__OP_LOCK:
	case MOSIX__REQUEST_OP__OP_UNLOCK:
		do_lock(j, who, m->op == MOSIX__REQUEST_OP__OP_LOCK);
		break;
	case MOSIX__REQUEST_OP__OP_FREEZE:
	case MOSIX__REQUEST_OP__OP_CONTINUE:
		do_freeze(j, who, m->op == MOSIX__REQUEST_OP__OP_FREEZE);
		break;
	default:
		if (job_awaits_recovery(j))
			explain_lost(j, who);
		else
			do_explain(j, who);
	}
}

/* The same for a request that may name a task by its index. */
static void handle_named_job(struct mosixd *d, const struct requester *who, uint64_t id,
			     const Mosix__Request *m)
{
	const uint64_t job =
		m->has_task_index ? arrays_find_task(d, id, m->task_index, who->uid) : id;

	if (job)
		handle_job_request(d, who, job, m);
	else
		request_fail(d, who, ESRCH, "There is no job %s_%u", jobid_str(id).s,
			     m->task_index);
}

static bool is_about_job(Mosix__RequestOp op)
{
	return op >= MOSIX__REQUEST_OP__OP_MIGRATE && op <= MOSIX__REQUEST_OP__OP_PARK;
}

/* ------------------------------------------------------------------ routing */

static void forward_request(struct mosixd *d, const struct requester *who, uint32_t node,
			    Mosix__Request *m)
{
	Mosix__Forward f = MOSIX__FORWARD__INIT;
	/* No timeout, because the reply may take as long as a move. A lost link ends the wait. */
	struct pending_request *p = pending_request_new(d, who, node, 0);

	if (!p)
		return;
	f.has_req = f.has_uid = true;
	f.req = pending_request_number(p);
	f.uid = who->uid;
	f.request = m;
	pending_request_send(p, MOSIX__MSG_TYPE__MSG_FORWARD, &f.base);
}

/* Returns the job that local process @pid belongs to, or 0 if there is none that @who may see. */
static uint64_t job_of_pid(struct mosixd *d, const struct requester *who, pid_t pid)
{
	const struct client *asker = clients_find(d, who->client_serial);
	const uint64_t inside = asker ? asker->inside : 0;
	struct job *j = inside ? family_find_pid(d, inside, pid) : jobs_find_deputy(d, pid);
	struct copy *c;

	if (j)
		return who->uid && who->uid != j->spec->uid ? 0 : j->id;
	c = inside ? NULL : copies_find_pid(d, pid);
	if (!c)
		return queue_job_of_pid(asker, who, pid);
	return who->uid && who->uid != c->uid ? 0 : c->key.job;
}

static void route_job_request(struct mosixd *d, const struct requester *who, Mosix__Request *m)
{
	uint64_t id = m->job;

	if (!id && m->pid > 0)
		id = job_of_pid(d, who, m->pid);
	if (!id && m->pid > 0)
		request_fail(d, who, ESRCH, "Process %d belongs to no job", m->pid);
	else if (!id)
		request_fail(d, who, EINVAL, "No job was given");
	else if (jobid_home(id) == d->config.self)
		handle_named_job(d, who, id, m);
	else if (!nodes_find(d, jobid_home(id)))
		request_fail(d, who, ESRCH, "There is no job %s", jobid_str(id).s);
	else {
		m->has_job = true;
		m->job = id;
		m->has_pid = false;
		forward_request(d, who, jobid_home(id), m);
	}
}

/* Answers "ps" with the running jobs, the waiting or the ended ones. */
static void answer_ps(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	const bool all = m->all && who->uid == 0;

	if (m->ended && m->has_jobs_until)
		ended_jobs_report_statuses(d, who, m->jobs_from, m->jobs_until);
	else if (m->ended)
		ended_jobs_report(d, who, all, m->jobs_from);
	else if (m->has_waiting_from)
		queue_list(d, who, all, m->waiting_from);
	else
		report_jobs(d, who, all, m->tree, m->jobs_from);
}

static bool is_about_node(Mosix__RequestOp op)
{
	return admin_is_request(op) || op == MOSIX__REQUEST_OP__OP_CHECK ||
	       op == MOSIX__REQUEST_OP__OP_FORGET || op == MOSIX__REQUEST_OP__OP_PS ||
	       op == MOSIX__REQUEST_OP__OP_USAGE || op == MOSIX__REQUEST_OP__OP_MOVES ||
	       op == MOSIX__REQUEST_OP__OP_SIGNAL_WAITING || op == MOSIX__REQUEST_OP__OP_END_USER;
}

static bool needs_root(Mosix__RequestOp op)
{
	return op != MOSIX__REQUEST_OP__OP_BRING && op != MOSIX__REQUEST_OP__OP_PS &&
	       op != MOSIX__REQUEST_OP__OP_USAGE && op != MOSIX__REQUEST_OP__OP_MOVES &&
	       op != MOSIX__REQUEST_OP__OP_SIGNAL_WAITING;
}

/* Handles a request about this node. */
static void handle_node_request(struct mosixd *d, const struct requester *who,
				const Mosix__Request *m)
{
	if (m->op == MOSIX__REQUEST_OP__OP_CHECK)
		check_request(d, who);
	else if (m->op == MOSIX__REQUEST_OP__OP_FORGET)
		forget_request(d, who, m);
	else if (m->op == MOSIX__REQUEST_OP__OP_PS)
		answer_ps(d, who, m);
	else if (m->op == MOSIX__REQUEST_OP__OP_USAGE && m->usage && m->usage->now)
		holdings_report(d, who);
	else if (m->op == MOSIX__REQUEST_OP__OP_USAGE)
		accounts_report(d, who, m->usage);
	else if (m->op == MOSIX__REQUEST_OP__OP_MOVES)
		ways_report(d, who, m);
	else if (m->op == MOSIX__REQUEST_OP__OP_SIGNAL_WAITING)
		queue_signal_waiting(d, who, m);
	else if (m->op == MOSIX__REQUEST_OP__OP_END_USER)
		end_user_request(d, who, m);
	else
		admin_request(d, who, m);
}

/*
 * Routes a request to the node that it names, by default this one. That node checks the permission,
 * but requests that need root are refused here for other users, to spare it the traffic.
 */
static void route_node_request(struct mosixd *d, const struct requester *who, Mosix__Request *m)
{
	struct node *n = nodes_find(d, d->config.self);

	if (m->node && m->node[0])
		n = nodes_find_text(d, m->node);
	if (!n)
		request_fail(d, who, ENOENT, "There is no node %.128s in this cluster", m->node);
	else if (n->self || (who->uid != 0 && needs_root(m->op)))
		handle_node_request(d, who, m);
	else
		forward_request(d, who, n->number, m);
}

static void answer_mfs(struct mosixd *d, const struct requester *who)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;

	mfs_fill_reply(d, &m);
	request_answer(d, who, &m);
}

/* A job of root lacks the capabilities with which root runs a node. */
static bool is_for_administrator(Mosix__RequestOp op)
{
	return op == MOSIX__REQUEST_OP__OP_INVITE || (is_about_node(op) && needs_root(op));
}

void request_from_client(struct client *c, Mosix__Request *m)
{
	struct requester who = {.client_serial = c->serial, .uid = c->uid};
	struct mosixd *d = c->d;

	c->pending_requests++;
	if (c->inside && is_for_administrator(m->op)) {
		request_fail(d, &who, EPERM, "Only root may do this, and not inside a job");
		return;
	}
	if (is_about_job(m->op)) {
		route_job_request(d, &who, m);
		return;
	}
	if (is_about_node(m->op)) {
		route_node_request(d, &who, m);
		return;
	}
	switch ((int)m->op) {
	case MOSIX__REQUEST_OP__OP_STATUS:
		report_status(d, &who);
		break;
	case MOSIX__REQUEST_OP__OP_NODES:
		report_nodes(d, &who, m->history);
		break;
	case MOSIX__REQUEST_OP__OP_METRICS:
		metrics_answer(d, &who, m->openmetrics ? METRICS_OPEN : METRICS_PROMETHEUS);
		break;
	case MOSIX__REQUEST_OP__OP_MFS:
		answer_mfs(d, &who);
		break;
	case MOSIX__REQUEST_OP__OP_VERIFY:
		verify_request(c, m->verify);
		break;
	case MOSIX__REQUEST_OP__OP_INVITE:
		invite_request(d, &who, m);
		break;
	default:
		request_fail(d, &who, ENOTSUP, "This mosixd does not know the request");
	}
}

/* ------------------------------------------------------------------ between daemons */

int requests_on_forward(struct mosixd *d, uint32_t from, Mosix__Forward *m)
{
	struct requester who = {.node = from, .req = m->req, .uid = m->uid};

	if (!m->request || !m->has_uid)
		return -EPROTO;
	if (is_about_job(m->request->op)) {
		if (jobid_home(m->request->job) != d->config.self)
			return -EPROTO;
		handle_named_job(d, &who, m->request->job, m->request);
	} else if (is_about_node(m->request->op)) {
		handle_node_request(d, &who, m->request);
	} else if (m->request->op == MOSIX__REQUEST_OP__OP_ABANDON) {
		jobs_on_abandon(d, from, m->request, m->uid);
	} else {
		request_fail(d, &who, ENOTSUP, "This mosixd does not know the request");
	}
	return 0;
}

int requests_on_reply(struct mosixd *d, uint32_t from, Mosix__Reply *m)
{
	struct pending_request *p =
		pending_request_find(d, from, m->req, MOSIX__MSG_TYPE__MSG_FORWARD);

	if (!p)
		return 0;
	request_answer(d, pending_request_requester(p), m);
	if (!m->more)
		pending_request_free(p);
	return 0;
}
