/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state table of a move's destination. Until it votes (MoveReady), the destination may drop its
 * copy by itself, and does so as soon as it cannot reach home. After the vote the copy stays frozen
 * until home has decided.
 */
#include "common/array.h"
#include "policy/handover/table.h"

static const struct handover_state states[DESTINATION_STATES] = {
	[DESTINATION_NONE] = {"NONE", "No copy from this move is waiting here."},
	[DESTINATION_DONE] = {"DONE", "The move is over; the daemon frees the machine."},
	[DESTINATION_PREPARING] = {"PREPARING",
				   "The new guest builds its container. The destination may give "
				   "up by itself, and must if it cannot reach home."},
	[DESTINATION_RESTORING] =
		{"RESTORING",
		 "The guest receives the job and restores it frozen. The destination has not "
		 "voted: it may give up by itself, and must if it cannot reach home."},
	[DESTINATION_GIVING_UP] = {"GIVING_UP",
				   "The destination will never vote, even if the guest still "
				   "reports READY. The guest is killing its copy."},
	[DESTINATION_READY] =
		{"READY", "The destination has voted. The copy stays frozen until home decides, "
			  "however long that takes. The destination asks each second."},
	[DESTINATION_KILLING] = {"KILLING",
				 "The move is aborted; the guest is killing the restored copy."},
	[DESTINATION_THAWING] = {"THAWING", "The move is committed; the guest is thawing the job."},
};

#define UNVOTED (IN(DESTINATION_PREPARING) | IN(DESTINATION_RESTORING))
#define FAILS (ON(GUEST_FAILED) | ON(GUEST_DIED))

static const struct handover_row rows[] = {
	ROW(IN(DESTINATION_NONE), ON(PREPARE), ABSENT, DESTINATION_PREPARING, OP_TELL_BEGIN,
	    OP_TIMER_PREPARE),
	/*
	 * The copy is left over from another attempt. A running copy gets no reply: its generation
	 * is committed, so this message is stale, and home would take "failed" for the death of the
	 * job.
	 */
	ROW(IN(DESTINATION_NONE), ON(PREPARE), RESTORED, DESTINATION_DONE, OP_SEND_FAILED),
	ROW(IN(DESTINATION_NONE), ON(ABORT), KNOWN, DESTINATION_DONE, OP_SEND_FINISHED),
	ROW(IN(DESTINATION_NONE), ON(COMMIT), HAS_RUN, DESTINATION_DONE, OP_SEND_FINISHED),
	ROW(IN(DESTINATION_NONE), ON(COMMIT), KNOWN, DESTINATION_DONE, OP_SEND_FAILED),
	ROW(IN(DESTINATION_NONE), ON(RECOVER), READY, DESTINATION_READY, OP_SEND_READY,
	    OP_TIMER_RETRY),
	ROW(IN(DESTINATION_NONE), ON(RECOVER), RESTORING, DESTINATION_GIVING_UP, OP_TELL_ABORT),

	ROW(IN(DESTINATION_PREPARING), ON(GUEST_PREPARED), NONE, DESTINATION_RESTORING,
	    OP_SEND_PREPARED, OP_TIMER_PROGRESS),
	ROW(IN(DESTINATION_RESTORING), ON(GUEST_PROGRESS), NONE, HANDOVER_SAME, OP_SEND_PROGRESS,
	    OP_TIMER_PROGRESS),
	ROW(IN(DESTINATION_RESTORING), ON(GUEST_READY), NONE, DESTINATION_READY, OP_SEND_READY,
	    OP_TIMER_RETRY),
	ROW(UNVOTED, FAILS, NONE, DESTINATION_DONE, OP_TIMER_CLEAR, OP_SEND_FAILED),
	ROW(UNVOTED, ON(TIMER) | ON(DOWN), NONE, DESTINATION_GIVING_UP, OP_TIMER_CLEAR,
	    OP_TELL_ABORT),
	ROW(UNVOTED | IN(DESTINATION_READY), ON(ABORT), NONE, DESTINATION_KILLING, OP_TIMER_CLEAR,
	    OP_TELL_ABORT),

	ROW(IN(DESTINATION_GIVING_UP), ON(GUEST_FINISHED) | FAILS, NONE, DESTINATION_DONE,
	    OP_SEND_FAILED),

	ROW(IN(DESTINATION_READY), ON(TIMER), NONE, HANDOVER_SAME, OP_SEND_QUERY, OP_TIMER_RETRY),
	ROW(IN(DESTINATION_READY), ON(UP), NONE, HANDOVER_SAME, OP_SEND_READY),
	ROW(IN(DESTINATION_READY), ON(COMMIT), NONE, DESTINATION_THAWING, OP_TIMER_CLEAR,
	    OP_TELL_COMMIT),
	ROW(IN(DESTINATION_READY), FAILS, NONE, DESTINATION_DONE, OP_TIMER_CLEAR, OP_SEND_FAILED),

	ROW(IN(DESTINATION_KILLING), ON(GUEST_FINISHED) | FAILS, NONE, DESTINATION_DONE,
	    OP_SEND_FINISHED),
	ROW(IN(DESTINATION_THAWING), ON(GUEST_FINISHED) | ON(GUEST_ENDED), NONE, DESTINATION_DONE,
	    OP_SEND_FINISHED),
	ROW(IN(DESTINATION_THAWING), FAILS, NONE, DESTINATION_DONE, OP_SEND_FAILED),
};

const struct handover_table handover_destination_table = {
	.name = "destination",
	.states = states,
	.state_count = DESTINATION_STATES,
	.rows = rows,
	.row_count = ARRAY_SIZE(rows),
};
