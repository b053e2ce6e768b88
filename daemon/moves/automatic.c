/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles automatic moves at the job's home. The balancer of the job's node sends MoveRequest; home
 * checks that the job may move, starts the move as its arbiter and reports the result in
 * MoveResult.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/decision.h"
#include "daemon/home/jobs.h"
#include "daemon/home/start/spec.h"
#include "daemon/moves/move_priv.h"

static void send_move_result(struct mosixd *d, uint32_t node, Mosix__MoveResult *m)
{
	m->has_job = m->has_gen = m->has_to = true;
	m->has_moved = m->has_refused = m->has_cause = true;
	/* If the link is down, the asking node has already stopped waiting for the reply. */
	(void)node_send(d, node, MOSIX__MSG_TYPE__MSG_MOVE_RESULT, &m->base);
}

/* Returns true if @error is the fault of the target node rather than of the job. */
static bool is_refusal(int error)
{
	return error == EHOSTUNREACH || error == ENOTSUP;
}

static void reject_move_request(struct mosixd *d, uint32_t node, const Mosix__MoveRequest *request,
				int r, const struct err *why)
{
	Mosix__MoveResult m = MOSIX__MOVE_RESULT__INIT;

	m.job = request->job;
	m.gen = request->gen;
	m.to = request->decision->to;
	m.refused = is_refusal(-r);
	m.text = (char *)why->text;
	m.cause = why->cause;
	send_move_result(d, node, &m);
}

/* Returns true if the job has to leave its node, and would not merely run better elsewhere. */
static bool must_leave(const Mosix__MoveRequest *m)
{
	return m->decision->reason == BALANCE_DRAIN || m->decision->reason == BALANCE_OWNER;
}

static int check_move_request(const struct job *j, uint32_t from, const Mosix__MoveRequest *m,
			      struct err *e)
{
	if (j->copy.node != from || j->copy.gen != m->gen)
		return err_set(e, -ESTALE, "The job has already left that node");
	if (j->move.arbiter || j->move.queued)
		return err_set(e, -EBUSY, "Its previous move has not finished yet");
	if (!job_spec_allows(j->spec, m->decision->to))
		return err_set(e, -EPERM, "It is not allowed to run there (mosix-run --on)");
	if (compatibility_lacks_consent(j->spec, &j->cpu_features,
					nodes_find(j->d, m->decision->to)))
		return err_because(e, -ENOTSUP, CAUSE_OTHER_CPU,
				   "its results could change on the CPU of %s: allow that with "
				   "mosixctl migrate or mosix-run --on, or " CPU_OWN_KIND,
				   node_title(j->d, m->decision->to));
	if (must_leave(m))
		return 0;
	if (ASK(j->d, is_wanted_home, j))
		return err_set(e, -EBUSY, "Its user is bringing it home");
	if (job_is_frozen(j, LIFE_FROZEN_BY_USER) && m->decision->reason != BALANCE_MEMORY)
		return err_set(e, -EPERM, "It is frozen");
	if (j->d->admin.stay)
		return err_set(e, -EPERM,
			       "Its home does not let jobs move automatically (mosixctl stay)");
	return 0;
}

static int start_requested_move(struct job *j, uint32_t from, const Mosix__MoveRequest *m,
				struct err *e)
{
	const struct requester who = {.by_daemon = true};
	struct node *target = nodes_find(j->d, m->decision->to);
	struct move_request *a;
	int r;

	if (!target)
		return err_set(e, -EHOSTUNREACH, "Its home does not know node %u", m->decision->to);
	a = calloc(1, sizeof(*a));
	if (!a)
		return err_sys(e, -ENOMEM, "Cannot start the move");
	a->from = from;
	a->demand = m->demand;
	a->memory = m->memory;
	decision_copy(&a->decision, m->decision);
	a->decision.from = from;
	free(j->move.request);
	j->move.request = a;
	/* The asking node has logged the decision, but home's log should show it too. */
	if (from != j->d->config.self)
		decision_log(j->d, j->id, &a->decision, "is to move");
	r = move_start(j, target, &who, e);
	if (r < 0)
		free(steal_ptr(j->move.request));
	return r;
}

int moves_on_request(struct mosixd *d, uint32_t from, Mosix__MoveRequest *m)
{
	struct job *j = jobs_find(d, m->job);
	struct err e;
	int r;

	if (jobid_home(m->job) != d->config.self || !m->decision)
		return -EPROTO;
	if (!j)
		r = err_set(&e, -ESTALE, "There is no such job");
	else
		r = check_move_request(j, from, m, &e);
	if (r == 0)
		r = start_requested_move(j, from, m, &e);
	if (r < 0)
		reject_move_request(d, from, m, r, &e);
	return 0;
}

/* ------------------------------------------------------------------ reporting the result */

/* Records how the job's requested move has ended, and sends @m to the node that asked for it. */
static void finish_request(struct job *j, Mosix__MoveResult *m)
{
	_cleanup_free_ struct move_request *a = steal_ptr(j->move.request);
	const char *sentence = balance_reason_sentence(a->decision.reason);
	char all[ERR_MAX * 2];

	if (m->moved)
		snprintf(all, sizeof(all), "%s: moved to %s", sentence,
			 node_title(j->d, a->decision.to));
	else
		snprintf(all, sizeof(all), "%s, but it did not move: %s", sentence, m->text);
	decision_keep(j, &a->decision, all);
	m->job = j->id;
	send_move_result(j->d, a->from, m);
}

void automatic_move_ended(struct move *mv, bool ok, const struct err *why, uint64_t total_usec)
{
	Mosix__MoveResult m = MOSIX__MOVE_RESULT__INIT;
	struct job *j = mv->job;

	if (mv->who.pulls)
		pull_ended(j, ok, why);
	if (mv->who.brings_home) {
		snprintf(j->move.bring_problem, sizeof(j->move.bring_problem), "%.159s",
			 ok ? "" : why->text);
		PUBLISH(j->d, bring_ended, j->d);
	}
	if (!j->move.request)
		return;
	m.gen = mv->machine.ref.gen - 1;
	m.to = mv->machine.destination;
	m.moved = ok;
	m.refused = mv->refused;
	m.text = ok ? NULL : (char *)why->text;
	m.cause = ok ? CAUSE_OTHER : why->cause;
	m.has_total_usec = m.has_bytes = ok;
	m.total_usec = total_usec;
	m.bytes = mv->bytes;
	finish_request(j, &m);
}

void automatic_move_refused(struct job *j, const struct requester *who, int error,
			    const struct err *why)
{
	Mosix__MoveResult m = MOSIX__MOVE_RESULT__INIT;

	if (who->pulls)
		pull_ended(j, false, why);
	if (who->brings_home) {
		snprintf(j->move.bring_problem, sizeof(j->move.bring_problem), "%.150s", why->text);
		PUBLISH(j->d, bring_ended, j->d);
	}
	if (!j->move.request)
		return;
	m.gen = j->copy.gen;
	m.to = j->move.request->decision.to;
	m.refused = is_refusal(error);
	m.text = (char *)why->text;
	m.cause = why->cause;
	finish_request(j, &m);
}
