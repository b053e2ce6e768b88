/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drives the hand-over state machines: feeds each an event and performs the resulting actions in
 * order. Events that arise during a step are queued. A journal write happens at once, and its
 * outcome is the machine's next event. Also keeps the list of this node's moves and their timers,
 * and tells them when a link comes up or goes down, or a node is given up.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/reconcile.h"
#include "daemon/moves/move_priv.h"

constexpr double DELAY_SECONDS = 0.01;

const char *move_title(const struct move *mv)
{
	static char text[96];

	snprintf(text, sizeof(text), "Move %u:%" PRIu64 " of job %s (%s)", mv->machine.home,
		 mv->machine.ref.move, jobid_str(mv->machine.ref.job).s,
		 handover_role_name(mv->machine.role));
	return text;
}

static void move_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	const struct handover_event ev = {.kind = HANDOVER_TIMER};

	move_step(w->data, &ev);
}

struct move *move_new(struct mosixd *d)
{
	struct move *mv = calloc(1, sizeof(*mv));

	if (!mv)
		return NULL;
	mv->d = d;
	timer_init(&mv->timer, move_on_timer, mv);
	return mv;
}

void move_register(struct move *mv)
{
	DL_APPEND(mv->d->moves, mv);
	mv->listed = true;
}

static void move_free(struct move *mv)
{
	struct move_event *q, *tmp;

	ev_timer_stop(mv->d->loop, &mv->timer);
	LL_FOREACH_SAFE (mv->events, q, tmp)
		free(q);
	if (mv->listed)
		DL_DELETE(mv->d->moves, mv);
	if (mv->machine.role == HANDOVER_ARBITER)
		arbiter_release_job(mv);
	explicit_bzero(mv->key, sizeof(mv->key));
	msg_free(mv->delayed);
	free(mv);
}

static void on_delay_over(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct move *mv = w->data;
	_cleanup_(msg_freep) Mosix__MovePrepare *m = steal_ptr(mv->delayed);
	struct mosixd *d = mv->d;

	move_free(mv);
	move_prepare(d, m);
}

bool move_delay(struct move *mv, const Mosix__MovePrepare *m)
{
	if (!mv->delayed)
		mv->delayed = msg_copy(&m->base);
	if (!mv->delayed)
		return false;
	ev_set_cb(&mv->timer, on_delay_over);
	timer_restart(mv->d->loop, &mv->timer, DELAY_SECONDS, 0.0);
	return true;
}

void moves_free(struct mosixd *d)
{
	struct move *mv, *tmp;

	DL_FOREACH_SAFE (d->moves, mv, tmp) {
		ev_timer_stop(d->loop, &mv->timer);
		explicit_bzero(mv->key, sizeof(mv->key));
		msg_free(mv->delayed);
		free(mv);
	}
	d->moves = NULL;
}

struct move *move_find(struct mosixd *d, enum handover_role role, uint32_t home, uint64_t move)
{
	struct move *mv;

	DL_FOREACH (d->moves, mv)
		if (mv->machine.role == role && mv->machine.home == home &&
		    mv->machine.ref.move == move)
			return mv;
	return NULL;
}

/* Performs @a, except for a journal write: for that it returns true, and the caller writes. */
static bool perform_action(struct move *mv, const struct handover_action *a)
{
	switch (a->kind) {
	case HANDOVER_PERSIST:
		return true;
	case HANDOVER_FORGET:
		arbiter_forget(mv);
		break;
	case HANDOVER_SEND:
		move_send(mv, a);
		break;
	case HANDOVER_TELL:
		participant_command_guest(mv, a->command);
		break;
	case HANDOVER_TIMER_SET:
		timer_restart(mv->d->loop, &mv->timer, (double)a->ms / 1000.0, 0.0);
		break;
	case HANDOVER_TIMER_CLEAR:
		ev_timer_stop(mv->d->loop, &mv->timer);
		break;
	case HANDOVER_JOB:
		arbiter_apply_fate(mv, a);
		break;
	case HANDOVER_NOTE:
		arbiter_report_result(mv, a);
		break;
	}
	return false;
}

static void log_step(const struct move *mv, unsigned int before)
{
	if (before != mv->machine.state)
		log_debug("%s: %s -> %s", move_title(mv),
			  handover_state_name(mv->machine.role, before),
			  handover_state_name(mv->machine.role, mv->machine.state));
}

static void step_once(struct move *mv, const struct handover_event *ev)
{
	struct handover_event outcome = {.kind = HANDOVER_PERSISTED};
	struct handover_actions actions;
	unsigned int before = mv->machine.state;
	bool persist = false;

	if (handover_step(&mv->machine, ev, &actions) == HANDOVER_E_IGNORED)
		return;
	log_step(mv, before);
	for (size_t i = 0; i < actions.count; i++)
		persist = perform_action(mv, &actions.list[i]);
	if (!persist)
		return;
	if (arbiter_persist(mv, actions.list[actions.count - 1].phase) < 0)
		outcome.kind = HANDOVER_PERSIST_FAILED;
	step_once(mv, &outcome);
}

static void defer_event(struct move *mv, const struct handover_event *ev)
{
	struct move_event *q = calloc(1, sizeof(*q));

	if (!q) {
		/* The machine must not miss an event. A restarted daemon recovers by asking. */
		log_err("Out of memory");
		abort();
	}
	q->ev = *ev;
	if (ev->text) {
		snprintf(q->text, sizeof(q->text), "%s", ev->text);
		q->ev.text = q->text;
	}
	LL_APPEND(mv->events, q);
}

void move_step(struct move *mv, const struct handover_event *ev)
{
	struct move_event *q;

	if (mv->handling_events) {
		defer_event(mv, ev);
		return;
	}
	mv->handling_events = true;
	step_once(mv, ev);
	while ((q = mv->events)) {
		LL_DELETE(mv->events, q);
		step_once(mv, &q->ev);
		free(q);
	}
	mv->handling_events = false;
	/* These pointers were valid only for the event. */
	mv->exit_report = NULL;
	mv->begin = NULL;
	mv->prepare = NULL;
	mv->frame = NULL;
	if (mv->machine.state == HANDOVER_NONE || mv->machine.state == HANDOVER_DONE)
		move_free(mv);
}

static bool depends_on_node(const struct move *mv, const struct node *n)
{
	return mv->machine.role == HANDOVER_ARBITER || mv->machine.home == n->number;
}

static void step_link_event(struct node *n, enum handover_event_kind kind)
{
	const struct handover_event ev = {.kind = kind, .node = n->number};
	struct move *mv, *tmp;

	/* A step can free only its own move. */
	DL_FOREACH_SAFE (n->d->moves, mv, tmp)
		if (depends_on_node(mv, n))
			move_step(mv, &ev);
}

void moves_on_link_up(struct node *n)
{
	step_link_event(n, HANDOVER_LINK_UP);
}

void moves_on_link_down(struct node *n)
{
	step_link_event(n, HANDOVER_LINK_DOWN);
}

static bool has_waiting_job(const struct move *mv, const struct node *n)
{
	return mv->machine.role == HANDOVER_ARBITER && mv->job && job_waits_for_node(mv->job) &&
	       mv->job->copy.node == n->number;
}

void moves_on_node_given_up(struct node *n, bool detached)
{
	const struct handover_event ev = {.kind = HANDOVER_NODE_DEAD, .node = n->number};
	struct move *mv, *tmp;

	DL_FOREACH_SAFE (n->d->moves, mv, tmp)
		if (depends_on_node(mv, n) && has_waiting_job(mv, n) == detached)
			move_step(mv, &ev);
}

void move_abandon(struct job *j)
{
	const struct handover_event ev = {.kind = HANDOVER_NODE_DEAD, .node = j->copy.node};

	move_step(j->move.arbiter, &ev);
}
