/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The arbiter of a move, which runs in the daemon of the job's home. It checks and starts the move
 * and performs the actions of the arbiter's state machine: it writes the journal, updates the job
 * and replies to the requester. It also cancels and aborts moves, and resumes those that an earlier
 * daemon left unfinished.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/user_settings.h"
#include "daemon/home/ways.h"
#include "daemon/moves/move_priv.h"
#include "daemon/tunnels/forwarded_ports.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"
#include "job/container/private_mounts.h"

#define RETURN_MS 10000

/* ------------------------------------------------------------------ state machines */

static struct move *arbiter_new(struct mosixd *d, struct job *j, const struct handover_ref *ref,
				uint32_t source, uint32_t destination)
{
	struct handover_job recorded = {.job = ref->job};
	struct move *mv = move_new(d);

	if (!mv)
		return NULL;
	if (j && !job_has_ended(j))
		recorded = j->copy;
	handover_arbiter_init(&mv->machine, d->config.self, ref, &recorded, source, destination);
	mv->started_usec = clock_usec();
	steps_add(&mv->steps.home, "asked");
	return mv;
}

static void arbiter_bind(struct move *mv, struct job *j)
{
	mv->job = j;
	j->move.arbiter = mv;
	j->move.number = mv->machine.ref.move;
	move_register(mv);
	JOB_STEP(j, MOVE_BEGUN);
}

struct move *arbiter_for(struct mosixd *d, const struct handover_ref *ref)
{
	struct job *j = jobs_find(d, ref->job);

	/* After a reboot, home does not know the move's outcome until it has found the job. */
	if (j && job_is_sought(j))
		return NULL;
	if (j && j->move.arbiter && j->move.arbiter->machine.ref.move == ref->move)
		return j->move.arbiter;
	return arbiter_new(d, j, ref, 0, 0);
}

void arbiter_release_job(struct move *mv)
{
	struct job *j = mv->job;

	if (!j)
		return;
	j->move.arbiter = NULL;
	j->move.number = 0;
	JOB_STEP(j, MOVE_OVER);
	if (!job_has_ended(j))
		move_queue_start(j);
}

void arbiter_recover(struct job *j)
{
	struct handover_event ev = {.kind = HANDOVER_RECOVER, .phase = j->move.phase};
	struct move *mv;

	mv = arbiter_new(j->d, j, &j->move.ref, j->move.source, j->move.destination);
	if (!mv) {
		log_err("Out of memory");
		abort();
	}
	arbiter_bind(mv, j);
	move_step(mv, &ev);
}

void move_abort(struct job *j, enum cause cause, const char *why)
{
	const struct handover_event ev = {.kind = HANDOVER_ABORT, .cause = cause, .text = why};

	move_step(j->move.arbiter, &ev);
}

int move_cancel(struct job *j, struct err *e)
{
	const struct jobid_text id = jobid_str(j->id);

	if (j->move.queued && !move_queue_is_automatic(j)) {
		move_queue_fail(j, ECANCELED, CAUSE_OTHER, "The move was cancelled");
		return 0;
	}
	if (!job_is_moving(j) || move_is_automatic(j))
		return err_set(e, -ESRCH, "No user has requested a move of job %s", id.s);
	if (j->move.arbiter->frozen_usec)
		return err_set(
			e, -EBUSY,
			"Cannot cancel: job %s is already frozen, and its move is nearly over",
			id.s);
	move_abort(j, CAUSE_OTHER, "The move was cancelled");
	return 0;
}

void arbiter_on_copy_gone(struct job *j, uint32_t node, uint32_t gen, const Mosix__GuestExited *m)
{
	struct move *mv = j->move.arbiter;
	struct handover_event ev = {.kind = HANDOVER_COPY_GONE, .node = node};

	ev.ref.job = j->id;
	ev.ref.gen = gen;
	ev.text = m ? m->text : NULL;
	/* Only this step reads it. */
	mv->exit_report = m;
	move_step(mv, &ev);
}

/* ------------------------------------------------------------------ actions */

static void set_phase(struct job *j, const struct move *mv, enum handover_phase phase)
{
	j->move.phase = phase;
	j->move.ref = mv->machine.ref;
	j->move.source = mv->machine.source;
	j->move.destination = mv->machine.destination;
}

static int arbiter_commit(struct move *mv)
{
	struct job *j = mv->job;
	struct handover_job before = j->copy;
	const struct node *n = nodes_find(mv->d, mv->machine.destination);
	enum handover_phase phase = j->move.phase;
	int r;

	r = job_note_cpu(j, n ? node_info(n) : NULL);
	if (r < 0)
		return r;
	/* Drop the job link to the source. Any data that it has not delivered is in the images. */
	job_link_down(j);
	set_phase(j, mv, HANDOVER_PHASE_COMMIT);
	j->copy.gen = mv->machine.ref.gen;
	j->copy.node = mv->machine.destination;
	j->copy.move = mv->machine.ref.move;
	j->move.count++;
	j->usage.earlier_cpu_usec += j->usage.cpu_usec;
	j->usage.earlier_net_bytes += j->usage.net_bytes;
	r = job_write_record(j);
	if (r < 0) {
		j->copy = before;
		j->move.phase = phase;
		j->move.count--;
		j->usage.earlier_cpu_usec -= j->usage.cpu_usec;
		j->usage.earlier_net_bytes -= j->usage.net_bytes;
		job_link_update(j);
		return r;
	}
	j->usage.cpu_usec = j->usage.net_bytes = j->usage.net_rate = 0;
	j->start.epoch = UINT64_MAX;
	steps_add(&mv->steps.home, "decided");
	FAIL_POINT("daemon/move/commit-persisted");
	return 0;
}

int arbiter_persist(struct move *mv, enum handover_phase phase)
{
	struct job *j = mv->job;
	int r;

	if (phase == HANDOVER_PHASE_COMMIT) {
		r = arbiter_commit(mv);
	} else {
		set_phase(j, mv, phase);
		r = job_write_record(j);
		if (r < 0)
			j->move.phase = HANDOVER_PHASE_NONE;
	}
	if (r < 0)
		log_err("%s: cannot write the journal: %s", move_title(mv), strerror(-r));
	return r;
}

void arbiter_forget(struct move *mv)
{
	struct job *j = mv->job;

	if (!j)
		return;
	j->move.phase = HANDOVER_PHASE_NONE;
	if (job_write_record(j) < 0)
		log_err("%s: cannot record its end in the journal", move_title(mv));
}

static void tell_harm(const struct move *mv)
{
	struct job *told = mv->job;
	struct err e;

	if (!mv->harm[0])
		return;
	err_set(&e, 0, "the job has moved to %s.%s", node_title(mv->d, mv->job->copy.node),
		mv->harm);
	/* A split process has no deputy yet. Only with this option can a split risk its data. */
	if (!told->client && told->spec->split && told->spec->renumber_files)
		told = jobs_find(mv->d, told->spec->parent);
	deputy_send_notice(told ? told : mv->job, e.text);
}

void arbiter_apply_fate(struct move *mv, const struct handover_action *a)
{
	struct job *j = mv->job;

	switch (a->fate) {
	case HANDOVER_RUNS:
		deputy_send_moved(j);
		tell_harm(mv);
		JOB_STEP(j, MOVE_SETTLED);
		forwarded_ports_update(j);
		break;
	case HANDOVER_STAYS:
		JOB_STEP(j, MOVE_SETTLED);
		break;
	case HANDOVER_ENDED:
		job_end(j, mv->exit_report, "It has disappeared from its node");
		break;
	case HANDOVER_LOST:
		job_end(j, NULL, a->text ? a->text : "It was lost in a move");
		break;
	}
}

static uint64_t downtime_usec_of(const struct move *mv, int64_t now)
{
	int64_t since = mv->frozen_usec ? mv->frozen_usec : mv->dumped_usec;

	return since ? (uint64_t)(now - since) : 0;
}

/* Stores why the last move failed, for mosixctl explain. NULL clears the text. */
static void set_move_problem(struct job *j, enum cause cause, const char *text)
{
	if (!j)
		return;
	free(j->move.problem);
	j->move.problem = text ? strdup(text) : NULL;
	j->move.cause = cause;
}

static void count_move(struct counters *c, bool by_user, const Mosix__Reply *m)
{
	c->moves[by_user][true]++;
	c->move_bytes += m->bytes;
	histogram_add(&c->move_duration, (double)m->total_usec / 1e6);
	histogram_add(&c->move_downtime, (double)m->downtime_usec / 1e6);
}

static enum way_cause cause_of(const struct move *mv)
{
	if (mv->who.client_serial || mv->who.node)
		return WAY_REQUEST;
	if (!mv->who.by_daemon)
		return WAY_UNKNOWN;
	if (mv->who.pulls)
		return WAY_PULL;
	if (mv->who.brings_home)
		return WAY_BRING;
	return mv->job->move.request ? WAY_BALANCE : WAY_SPLIT;
}

static void add_to_way(const struct move *mv, int64_t now)
{
	struct way_move move = {
		.cause = cause_of(mv),
		.from = mv->machine.source,
		.to = mv->machine.destination,
	};

	if (move.cause == WAY_BALANCE)
		move.balance_reason = mv->job->move.request->decision.reason;
	if (move.cause != WAY_UNKNOWN) {
		move.downtime_usec = downtime_usec_of(mv, now);
		move.total_usec = (uint64_t)(now - mv->started_usec);
		move.bytes = mv->bytes;
	}
	ways_add(mv->job, move);
}

void arbiter_report_result(struct move *mv, const struct handover_action *a)
{
	bool by_user = mv->who.client_serial || mv->who.node;
	Mosix__Reply m = MOSIX__REPLY__INIT;
	struct move_steps_reply steps;
	int64_t now = clock_usec();
	struct err why;

	err_because(&why, 0, a->cause, "%s", a->text ? a->text : "The move failed");
	if (a->ok && mv->job)
		add_to_way(mv, now);
	if (mv->who.by_daemon)
		automatic_move_ended(mv, a->ok, &why, (uint64_t)(now - mv->started_usec));
	set_move_problem(mv->job, a->cause, a->ok ? NULL : a->text);
	if (!a->ok) {
		mv->d->counters.moves[by_user][false]++;
		log_warn("%s failed: %s", move_title(mv), why.text);
		request_fail(mv->d, &mv->who, EIO, "%s", why.text);
		return;
	}
	m.has_downtime_usec = m.has_total_usec = m.has_bytes = true;
	m.downtime_usec = downtime_usec_of(mv, now);
	m.total_usec = (uint64_t)(now - mv->started_usec);
	m.bytes = mv->bytes;
	count_move(&mv->d->counters, by_user, &m);
	/* The balancer has already learned from the moves that it asked for itself. */
	if (!mv->who.by_daemon || mv->machine.source != mv->d->config.self)
		PUBLISH(mv->d, move_measured, mv->d, m.total_usec, m.bytes);
	log_info("%s: done, it was stopped for %.1f ms of %.1f ms, %.1f KiB", move_title(mv),
		 (double)m.downtime_usec / 1000, (double)m.total_usec / 1000,
		 (double)m.bytes / 1024);
	steps_add_at(&mv->steps.home, "runs there", now);
	move_steps_reply(mv, &steps, &m);
	request_answer(mv->d, &mv->who, &m);
}

/* ------------------------------------------------------------------ starting */

bool move_is_automatic(const struct job *j)
{
	return j->move.arbiter && j->move.arbiter->who.by_daemon;
}

/*
 * Returns true if @who may displace the job's current and queued moves: a user's request takes
 * precedence over automatic moves, and waits for the end of one that has failed.
 */
static bool can_displace(const struct job *j, const struct requester *who)
{
	return !who->by_daemon &&
	       (!job_is_moving(j) || move_is_automatic(j) ||
		j->move.arbiter->machine.state == ARBITER_ABORTING) &&
	       (!j->move.queued || move_queue_is_automatic(j));
}

static int check_job(const struct job *j, const struct node *target, const struct requester *who,
		     struct err *e)
{
	struct jobid_text id = jobid_str(j->id);
	struct err why;

	if (job_is_sought(j))
		return job_search_error(j, e);
	if (!job_is_under_way(j) || j->life.is_killed || job_awaits_recovery(j) ||
	    job_looks_unstarted(j))
		return err_set(e, -EAGAIN, "Job %s is not running", id.s);
	if (job_is_parked(j) || job_is_parking(j))
		return err_set(e, -EBUSY, "Job %s is parked, or about to be", id.s);
	if ((job_is_moving(j) || j->move.queued) && !can_displace(j, who))
		return err_set(e, -EBUSY, "Job %s is being moved already", id.s);
	if (j->spec->resident)
		return err_set(e, -EPERM, "Job %s " JOB_IS_RESIDENT, id.s);
	if (j->spec->lock)
		return err_set(e, -EPERM, "Job %s is locked to its node (see mosixctl unlock)",
			       id.s);
	if (j->spec->spread && target->number != j->d->config.self)
		return err_set(e, -EPERM,
			       "Job %s stays at home; with --spread only its children move (see "
			       "mosixctl ps --tree)",
			       id.s);
	if (descriptor_spec_first_real(j->spec) >= 0 && target->number != j->d->config.self)
		return err_set(
			e, -EPERM,
			"Job %s stays at home, because it has inherited descriptor %d, which "
			"cannot travel (see DESCRIPTORS in mosix-run(1))",
			id.s, descriptor_spec_first_real(j->spec));
	if (j->spec->private_mount && target->number != j->d->config.self)
		return err_set(e, -EPERM, "Job %s was bound to its home at its start: %s", id.s,
			       j->spec->private_mount);
	/* The user may have made such a mount since the job's start. */
	if (who->by_daemon && j->copy.node == j->d->config.self &&
	    private_mounts_find(j->spec, &why))
		return err_set(e, -EPERM, "Job %s stays at home, because %s", id.s, why.text);
	if (j->spec->home_only && target->number != j->d->config.self)
		return err_set(e, -EPERM, "Job %s was started to stay at home", id.s);
	if (!job_spec_tolerates(j->spec, target->number))
		return err_set(e, -EPERM, "Job %s is not allowed to run on %s (mosix-run --on)",
			       id.s, node_title(j->d, target->number));
	return 0;
}

static int check_reachable(const struct job *j, const struct node *target, struct err *e)
{
	if (!node_is_reachable(nodes_find(j->d, j->copy.node)))
		return err_set(e, -EHOSTUNREACH, "%s, where job %s runs, cannot be reached",
			       node_title(j->d, j->copy.node), jobid_str(j->id).s);
	if (!node_is_reachable(target))
		return err_set(e, -EHOSTUNREACH, "%s cannot be reached%s%s",
			       node_title(j->d, target->number),
			       target->link_problem[0] ? ": " : "", target->link_problem);
	return 0;
}

static int arbiter_start(struct job *j, struct node *target, const struct requester *who,
			 struct err *e)
{
	struct handover_event ev = {.kind = HANDOVER_START};
	struct handover_ref ref = {.job = j->id, .gen = j->copy.gen + 1};
	struct move *mv;
	int r;

	/* Give that node the time to send the late changes of the job's lost copy. */
	if ((!target->alive_since_ms || clock_ms() < target->alive_since_ms + RETURN_MS) &&
	    lost_copy_exists(target->number, jobid_seq(j->id)))
		return err_set(e, -EAGAIN, "%s has only just returned; try again in a few seconds",
			       node_title(j->d, target->number));
	lost_copy_remove(target->number, jobid_seq(j->id));
	r = jobs_next_move(j->d, &ref.move);
	if (r < 0)
		return err_sys(e, r, "Cannot number the move (see /var/lib/mosix)");
	mv = arbiter_new(j->d, j, &ref, j->copy.node, target->number);
	if (!mv)
		return err_sys(e, -ENOMEM, "Cannot start the move");
	mv->who = *who;
	arbiter_bind(mv, j);
	log_info("%s: from %s to %s", move_title(mv), node_title(j->d, j->copy.node),
		 node_title(j->d, target->number));
	move_step(mv, &ev);
	return 0;
}

/*
 * Returns the target or the job's current node if it has no link, or NULL if both have one. The
 * move must wait for the link, because the facts about an unlinked node may be stale.
 */
static struct node *find_unlinked_node(const struct job *j, struct node *target)
{
	struct node *at = nodes_find(j->d, j->copy.node);

	return !node_is_linked(target) ? target : !node_is_linked(at) ? at : NULL;
}

int move_start(struct job *j, struct node *target, const struct requester *who, struct err *e)
{
	struct node *n;
	int r;

	r = check_job(j, target, who, e);
	if (r == 0)
		r = check_reachable(j, target, e);
	if (r < 0)
		return r;
	if (j->move.queued)
		move_queue_fail(j, EBUSY, CAUSE_OVERTAKEN, "A user's move has taken precedence");
	n = find_unlinked_node(j, target);
	if (n)
		return move_queue_add(j, target, who, n, e);
	if (job_note_changed_registers(j) < 0)
		return err_sys(e, -ENOMEM, "Cannot move the job");
	r = compatibility_check(nodes_find(j->d, j->copy.node), target, &j->cpu_features, e);
	if (r == 0)
		r = job_spec_check_node(j->spec, target, e);
	if (r == 0 && j->spec->checkpoint_every)
		r = checkpoint_check_node(target, e);
	if (r < 0)
		return r;
	if (!j->move.arbiter)
		return arbiter_start(j, target, who, e);
	r = move_queue_add(j, target, who, NULL, e);
	if (r == 0 && job_is_moving(j))
		move_abort(j, CAUSE_OVERTAKEN, "a user's move has taken precedence");
	return r;
}
