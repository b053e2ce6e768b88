/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Validates the move messages of other nodes and turns each into an event for the right state
 * machine. subscriptions.c registers the handlers. Also relays a move's progress to the user who
 * requested it.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/fail_point.h"
#include "common/job_id.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/jobs.h"
#include "daemon/moves/move_priv.h"
#include "daemon/tunnels/forwarded_ports.h"

/* Makes the event of kind @what for any move message @m of node @from. */
#define MESSAGE_EVENT(from, what, m)                                     \
	{                                                                \
		.kind = HANDOVER_MESSAGE, .node = (from), .msg = (what), \
		.ref = {.move = (m)->move,                               \
			.job = (m)->job,                                 \
			.gen = (m)->gen }                                \
	}

/* Returns true if the move and generation of @ev are valid, and the job's home is @home. */
static bool is_valid_event(const struct handover_event *ev, uint32_t home)
{
	return ev->ref.move && ev->ref.gen > 1 && jobid_home(ev->ref.job) == home;
}

/* ------------------------------------------------------------------ to source, destination */

void move_prepare(struct mosixd *d, Mosix__MovePrepare *m)
{
	const struct handover_event ev = MESSAGE_EVENT(jobid_home(m->job), HANDOVER_MSG_PREPARE, m);
	struct move *mv = participant_for(d, HANDOVER_DESTINATION, &ev.ref);

	if (!mv || (handover_meets_leftover(&mv->machine) && move_delay(mv, m)))
		return;
	mv->prepare = m;
	move_step(mv, &ev);
}

int moves_on_prepare(struct mosixd *d, uint32_t from, Mosix__MovePrepare *m)
{
	const struct handover_event ev = MESSAGE_EVENT(from, HANDOVER_MSG_PREPARE, m);

	if (!is_valid_event(&ev, from) || !m->spec)
		return -EPROTO;
	if (copies_await_admission(d, from, m->spec->uid))
		return CONN_FRAME_LATER;
	move_prepare(d, m);
	return 0;
}

int moves_on_begin(struct mosixd *d, uint32_t from, Mosix__MoveBegin *m)
{
	struct handover_event ev = MESSAGE_EVENT(from, HANDOVER_MSG_BEGIN, m);
	struct move *mv;

	if (!is_valid_event(&ev, from) || m->token.len != PREAMBLE_TOKEN || m->key.len != KEY_SIZE)
		return -EPROTO;
	mv = participant_for(d, HANDOVER_SOURCE, &ev.ref);
	if (!mv)
		return 0;
	mv->begin = m;
	move_step(mv, &ev);
	return 0;
}

int moves_on_decision(struct mosixd *d, uint32_t from, Mosix__MoveDecision *m)
{
	struct handover_event ev = MESSAGE_EVENT(from, HANDOVER_MSG_DECISION, m);
	struct move *mv;

	if (!is_valid_event(&ev, from))
		return -EPROTO;
	mv = participant_for(d, m->source ? HANDOVER_SOURCE : HANDOVER_DESTINATION, &ev.ref);
	if (!mv)
		return 0;
	/* Home may be repeating a decision that the guest failed to carry out the first time. */
	participant_repeat_decision(mv, m->commit);
	ev.commit = m->commit;
	move_step(mv, &ev);
	return 0;
}

int moves_on_signals_order(struct mosixd *d, uint32_t from, Mosix__MoveSignals *m)
{
	struct copy *c = copies_find(d, m->job, m->signals.len ? m->gen : m->gen - 1);

	if (jobid_home(m->job) != from)
		return -EPROTO;
	if (c)
		(void)copy_send(c, MOSIX__MSG_TYPE__MSG_MOVE_SIGNALS_ORDER, &m->base);
	return 0;
}

/* ------------------------------------------------------------------ to the arbiter */

int moves_on_prepare_result(struct mosixd *d, uint32_t from, Mosix__MovePrepareResult *m)
{
	struct handover_event ev = MESSAGE_EVENT(from, HANDOVER_MSG_PREPARED, m);
	struct move *mv;

	if (!is_valid_event(&ev, d->config.self) || m->token.len != PREAMBLE_TOKEN ||
	    m->key.len != KEY_SIZE)
		return -EPROTO;
	mv = arbiter_for(d, &ev.ref);
	if (!mv)
		return 0;
	if (from == mv->machine.destination) {
		memcpy(mv->token, m->token.data, sizeof(mv->token));
		memcpy(mv->key, m->key.data, sizeof(mv->key));
		steps_add(&mv->steps.home, "the other node is ready");
	}
	move_step(mv, &ev);
	return 0;
}

/* Records when the dump ended, for the downtime, and passes the message's fail point. */
static void note_arrival(struct move *mv, uint16_t type)
{
	if (type == MOSIX__MSG_TYPE__MSG_MOVE_DUMPED && !mv->dumped_usec) {
		mv->dumped_usec = clock_usec();
		FAIL_POINT("daemon/move/dumped");
	} else if (type == MOSIX__MSG_TYPE__MSG_MOVE_READY) {
		FAIL_POINT("daemon/move/ready");
	} else if (type == MOSIX__MSG_TYPE__MSG_MOVE_FINISHED) {
		FAIL_POINT("daemon/move/finished");
	}
}

int moves_on_ref(struct mosixd *d, uint32_t from, uint16_t type, Mosix__MoveRef *m)
{
	struct handover_event ev = MESSAGE_EVENT(from, (enum handover_msg)type, m);
	struct move *mv;

	if (!is_valid_event(&ev, d->config.self))
		return -EPROTO;
	mv = arbiter_for(d, &ev.ref);
	if (!mv)
		return 0;
	note_arrival(mv, type);
	ev.source = m->source;
	move_step(mv, &ev);
	return 0;
}

int moves_on_failed(struct mosixd *d, uint32_t from, Mosix__MoveFailed *m)
{
	struct handover_event ev = MESSAGE_EVENT(from, HANDOVER_MSG_FAILED, m);
	struct move *mv;

	if (!is_valid_event(&ev, d->config.self))
		return -EPROTO;
	ev.refused = m->refused;
	ev.text = m->text;
	ev.cause = m->cause;
	mv = arbiter_for(d, &ev.ref);
	if (!mv)
		return 0;
	if (from == mv->machine.destination)
		mv->refused = m->refused;
	move_step(mv, &ev);
	return 0;
}

/* Whatever the source claims, the freeze cannot have begun before the move. */
static void note_freeze(struct move *mv, uint32_t stopped_usec)
{
	const int64_t since = clock_usec() - stopped_usec;

	mv->frozen_usec = since > mv->started_usec ? since : mv->started_usec;
}

/*
 * A user who waits gets each warning directly. The source warns of lost clients, but a pull takes a
 * job towards them.
 */
static void note_harm(struct move *mv, uint32_t from, const char *warning)
{
	const size_t len = strlen(mv->harm);

	if (mv->who.by_daemon && (!mv->who.pulls || from == mv->machine.destination))
		snprintf(mv->harm + len, sizeof(mv->harm) - len, " %s", warning);
}

static void relay_progress(struct move *mv, uint32_t from, const Mosix__MoveProgress *m)
{
	Mosix__Reply a = MOSIX__REPLY__INIT;

	if (m->bytes > mv->bytes)
		mv->bytes = m->bytes;
	if (m->phase && !strcmp(m->phase, "frozen"))
		note_freeze(mv, m->stopped_usec);
	if (m->harms && m->warning)
		note_harm(mv, from, m->warning);
	a.has_more = a.has_bytes = true;
	a.more = true;
	a.bytes = m->bytes;
	a.text = m->phase;
	a.warning = m->warning;
	a.has_left_bytes = a.has_round = m->has_round;
	a.left_bytes = m->left;
	a.round = m->round;
	request_answer(mv->d, &mv->who, &a);
}

int moves_on_progress(struct mosixd *d, uint32_t from, Mosix__MoveProgress *m)
{
	struct handover_event ev = {
		.kind = HANDOVER_MESSAGE, .node = from, .msg = HANDOVER_MSG_PROGRESS};
	struct move *mv;

	if (!m->move || jobid_home(m->job) != d->config.self)
		return -EPROTO;
	mv = move_find(d, HANDOVER_ARBITER, d->config.self, m->move);
	if (!mv || mv->machine.ref.job != m->job)
		return 0;
	if (from == mv->machine.source || from == mv->machine.destination)
		move_steps_record(mv, from, m);
	if (from == mv->machine.source || (from == mv->machine.destination && m->warning))
		relay_progress(mv, from, m);
	if (m->listens_on_tcp && from == d->config.self && mv->job && mv->job->copy.node == from)
		forwarded_ports_collect(mv->job);
	ev.ref = mv->machine.ref;
	ev.has_locks = m->has_locks;
	move_step(mv, &ev);
	return 0;
}

/* Relays the source's signals and the destination's answer. Answers for a copy that is gone. */
int moves_on_signals(struct mosixd *d, uint32_t from, Mosix__MoveSignals *m)
{
	const struct move *mv = move_find(d, HANDOVER_ARBITER, d->config.self, m->move);
	const struct job *j = mv && mv->machine.ref.job == m->job ? mv->job : NULL;
	uint32_t to = from;

	if (jobid_home(m->job) != d->config.self)
		return -EPROTO;
	if (!m->signals.len) {
		if (!j || from != mv->machine.destination)
			return 0;
		to = mv->machine.source;
	} else if (j && from == mv->machine.source && !job_has_ended(j) &&
		   j->copy.move == m->move && j->copy.gen == m->gen) {
		to = mv->machine.destination;
	} else {
		m->has_signals = false;
	}
	(void)node_send(d, to, MOSIX__MSG_TYPE__MSG_MOVE_SIGNALS_ORDER, &m->base);
	return 0;
}
