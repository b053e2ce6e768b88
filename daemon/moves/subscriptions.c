/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which moves react (daemon/base/events.h). */
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/home/jobs.h"
#include "daemon/moves/move_priv.h"
#include "daemon/moves/split.h"

static void on_job_killed(struct job *j, const char *why)
{
	move_abort(j, CAUSE_ENDED, why);
}

static void on_job_locked(struct job *j)
{
	if (move_is_automatic(j))
		move_abort(j, CAUSE_OTHER, "it was locked to where it is");
}

/* These messages all carry a MoveRef, so their handler needs the type as well. */
#define MOVE_REF_HANDLER(name, TYPE)                                          \
	static int name(struct mosixd *d, uint32_t from, void *m)             \
	{                                                                     \
		return moves_on_ref(d, from, MOSIX__MSG_TYPE__MSG_##TYPE, m); \
	}
MOVE_REF_HANDLER(on_dumped, MOVE_DUMPED)
MOVE_REF_HANDLER(on_ready, MOVE_READY)
MOVE_REF_HANDLER(on_finished, MOVE_FINISHED)
MOVE_REF_HANDLER(on_query, MOVE_QUERY)

MESSAGE_HANDLER(moves_on_request)
MESSAGE_HANDLER(moves_on_pull)
MESSAGE_HANDLER(moves_on_prepare)
MESSAGE_HANDLER(moves_on_prepare_result)
MESSAGE_HANDLER(moves_on_begin)
MESSAGE_HANDLER(moves_on_failed)
MESSAGE_HANDLER(moves_on_decision)
MESSAGE_HANDLER(moves_on_progress)
MESSAGE_HANDLER(moves_on_signals)
MESSAGE_HANDLER(moves_on_signals_order)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_MOVE_REQUEST, call_moves_on_request},
	{MOSIX__MSG_TYPE__MSG_PULL_REQUEST, call_moves_on_pull},
	{MOSIX__MSG_TYPE__MSG_MOVE_PREPARE, call_moves_on_prepare},
	{MOSIX__MSG_TYPE__MSG_MOVE_PREPARE_RESULT, call_moves_on_prepare_result},
	{MOSIX__MSG_TYPE__MSG_MOVE_BEGIN, call_moves_on_begin},
	{MOSIX__MSG_TYPE__MSG_MOVE_DUMPED, on_dumped},
	{MOSIX__MSG_TYPE__MSG_MOVE_READY, on_ready},
	{MOSIX__MSG_TYPE__MSG_MOVE_FAILED, call_moves_on_failed},
	{MOSIX__MSG_TYPE__MSG_MOVE_DECISION, call_moves_on_decision},
	{MOSIX__MSG_TYPE__MSG_MOVE_FINISHED, on_finished},
	{MOSIX__MSG_TYPE__MSG_MOVE_QUERY, on_query},
	{MOSIX__MSG_TYPE__MSG_MOVE_PROGRESS, call_moves_on_progress},
	{MOSIX__MSG_TYPE__MSG_MOVE_SIGNALS, call_moves_on_signals},
	{MOSIX__MSG_TYPE__MSG_MOVE_SIGNALS_ORDER, call_moves_on_signals_order},
	{0},
};

const struct subscriptions moves_subscriptions = {
	.messages = messages,
	.link_up = moves_on_link_up,
	.link_ready = move_queue_on_link_ready,
	.link_down = moves_on_link_down,
	.link_failed = move_queue_on_link_failed,
	.node_given_up = moves_on_node_given_up,
	.split_requested = split_on_request,
	.copy_exited = participant_on_copy_exited,
	.guest_died = participant_on_guest_died,
	.guest_reconnected = participant_on_guest_reconnected,
	.guest_frame = participant_on_guest_frame,
	.describe_copy = participant_describe_copy,
	.job_dropped = move_queue_on_job_dropped,
	.moving_job_killed = on_job_killed,
	.moving_job_locked = on_job_locked,
	.moving_copy_gone = arbiter_on_copy_gone,
	.moving_job_abandoned = move_abandon,
	.moving_job_recovered = arbiter_recover,
};
