/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds and sends the messages of a move to other nodes, for the HANDOVER_SEND action. Decides
 * whether the move is live, and holds MovePrepare until the destination can see all earlier changes
 * to this node's files.
 */
#include "common/fail_point.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/orders.h"
#include "daemon/mfs/barrier.h"
#include "daemon/mfs/sealed_trees.h"
#include "daemon/moves/move_priv.h"
#include "daemon/tunnels/forwarded_ports.h"
#include "job/cpus/seen_cpus.h"

/* Such a job may crowd another node for a while, or a full queue would never let it go. */
static bool must_leave(const Mosix__Decision *why)
{
	return why->reason == BALANCE_DRAIN || why->reason == BALANCE_OWNER ||
	       why->reason == BALANCE_MEMORY;
}

static void send_prepare_now(struct move *mv, uint32_t node)
{
	Mosix__MovePrepare m = MOSIX__MOVE_PREPARE__INIT;

	PUT_REF(m, mv);
	m.has_source = true;
	m.spec = mv->job->spec;
	sealed_trees_update(mv->d, m.spec);
	seen_cpus_update(m.spec, false);
	m.spec->has_user_placed = true;
	m.spec->user_placed = !m.spec->automatic && (!mv->who.by_daemon || m.spec->n_allowed);
	m.source = mv->machine.source;
	m.has_deputy = node == mv->d->config.self;
	m.deputy = mv->job->deputy.pid;
	if (mv->job->move.request) {
		m.has_automatic = m.has_claimed_load = m.has_demand = m.has_memory = true;
		m.automatic = true;
		m.claimed_load = mv->job->move.request->decision.load_there;
		m.demand = mv->job->move.request->demand;
		m.memory = mv->job->move.request->memory;
		m.has_needs_room = m.needs_room =
			m.spec->queue && !must_leave(&mv->job->move.request->decision);
	}
	if (mv->who.pulls && pull_needs_room(mv->job))
		m.has_needs_room = m.needs_room = true;
	FAIL_POINT("daemon/move/prepare");
	(void)node_send(mv->d, node, MOSIX__MSG_TYPE__MSG_MOVE_PREPARE, &m.base);
}

static void on_barrier_passed(struct mosixd *d, uint64_t move, uint64_t node)
{
	struct move *mv = move_find(d, HANDOVER_ARBITER, d->config.self, move);

	if (mv && mv->job && mv->machine.state == ARBITER_PREPARING)
		send_prepare_now(mv, (uint32_t)node);
}

/* Sends MovePrepare once @node can see all earlier changes to our files (daemon/mfs/barrier.h). */
static void send_prepare(struct move *mv, uint32_t node)
{
	if (node == mv->d->config.self ||
	    !mfs_barrier_polling(mv->d, on_barrier_passed, mv->machine.ref.move, node))
		send_prepare_now(mv, node);
}

/*
 * Returns true if the job may run while its memory is copied. A job that its user has frozen is
 * thawed for the move, but must not keep running.
 */
static bool is_live(const struct move *mv)
{
	if (job_is_frozen(mv->job, LIFE_FROZEN_BY_USER))
		return false;
	return mv->who.move_mode == MOVE_AS_CONFIGURED ? mv->d->config.conf.live_moves
						       : mv->who.move_mode == MOVE_LIVE;
}

static void send_begin(struct move *mv, uint32_t node)
{
	Mosix__MoveBegin m = MOSIX__MOVE_BEGIN__INIT;

	PUT_REF(m, mv);
	m.has_destination = m.has_token = m.has_key = true;
	m.destination = mv->machine.destination;
	m.token.data = mv->token;
	m.token.len = sizeof(mv->token);
	m.key.data = mv->key;
	m.key.len = sizeof(mv->key);
	m.has_is_live = m.is_live = is_live(mv);
	m.has_forwards_ports = true;
	m.forwards_ports = forwarded_ports_can_follow(mv->job, m.destination);
	FAIL_POINT("daemon/move/begin");
	job_thaw_to_move(mv->job);
	(void)node_send(mv->d, node, MOSIX__MSG_TYPE__MSG_MOVE_BEGIN, &m.base);
}

static void send_decision(struct move *mv, uint32_t node, const struct handover_action *a)
{
	Mosix__MoveDecision m = MOSIX__MOVE_DECISION__INIT;

	PUT_REF(m, mv);
	m.has_commit = m.has_source = true;
	m.commit = a->commit;
	m.source = a->source;
	(void)node_send(mv->d, node, MOSIX__MSG_TYPE__MSG_MOVE_DECISION, &m.base);
	if (a->commit)
		FAIL_POINT("daemon/move/commit-sent");
}

static void send_failed(struct move *mv, uint32_t node, const struct handover_action *a)
{
	Mosix__MoveFailed m = MOSIX__MOVE_FAILED__INIT;

	PUT_REF(m, mv);
	m.has_refused = m.has_cause = true;
	m.refused = a->refused;
	m.cause = a->cause;
	m.text = (char *)a->text;
	(void)node_send(mv->d, node, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &m.base);
}

static void send_ref(struct move *mv, uint32_t node, const struct handover_action *a)
{
	Mosix__MoveRef m = MOSIX__MOVE_REF__INIT;

	PUT_REF(m, mv);
	m.has_source = true;
	m.source = a->source;
	(void)node_send(mv->d, node, (uint16_t)a->msg, &m.base);
}

/* Forwards the guest's frame unchanged. */
static void forward_guest_frame(struct move *mv, uint32_t node)
{
	if (mv->frame)
		(void)node_send_raw(mv->d, node, mv->frame->type, mv->frame->body, mv->frame->len);
}

void move_send(struct move *mv, const struct handover_action *a)
{
	switch (a->msg) {
	case HANDOVER_MSG_PREPARE:
		send_prepare(mv, a->node);
		break;
	case HANDOVER_MSG_BEGIN:
		send_begin(mv, a->node);
		break;
	case HANDOVER_MSG_DECISION:
		send_decision(mv, a->node, a);
		break;
	case HANDOVER_MSG_PREPARED:
	case HANDOVER_MSG_PROGRESS:
		forward_guest_frame(mv, a->node);
		break;
	case HANDOVER_MSG_FAILED:
		send_failed(mv, a->node, a);
		break;
	case HANDOVER_MSG_DUMPED:
		FAIL_POINT("daemon/source/dumped");
		send_ref(mv, a->node, a);
		break;
	case HANDOVER_MSG_READY:
		FAIL_POINT("daemon/destination/ready");
		send_ref(mv, a->node, a);
		break;
	case HANDOVER_MSG_FINISHED:
	case HANDOVER_MSG_QUERY:
		send_ref(mv, a->node, a);
		break;
	}
}
