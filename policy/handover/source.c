/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state table of a move's source. Until it votes (MoveDumped), the source may resume the job by
 * itself, and does so as soon as it cannot reach home. After the vote the copy stays frozen until
 * home has decided.
 */
#include "common/array.h"
#include "policy/handover/table.h"

static const struct handover_state states[SOURCE_STATES] = {
	[SOURCE_NONE] = {"NONE", "The copy, if there is one, is not in this move."},
	[SOURCE_DONE] = {"DONE", "The move is over; the daemon frees the machine."},
	[SOURCE_DUMPING] = {"DUMPING",
			    "The guest freezes, dumps and sends the job. The source has not voted: "
			    "it may give up by itself, and must if it cannot reach home."},
	[SOURCE_GIVING_UP] = {"GIVING_UP", "The source will never vote, even if the guest still "
					   "reports DUMPED. The guest is thawing the job."},
	[SOURCE_DUMPED] = {"DUMPED",
			   "The source has voted. The copy stays frozen until home decides, "
			   "however long that takes. The source asks each second."},
	[SOURCE_KILLING] = {"KILLING",
			    "The move is committed; the guest is killing the frozen tree."},
	[SOURCE_THAWING] = {"THAWING", "The move is aborted; the guest is thawing the job."},
};

#define ENDS (ON(GUEST_ENDED) | ON(GUEST_DIED))

static const struct handover_row rows[] = {
	ROW(IN(SOURCE_NONE), ON(BEGIN), RUNNING, SOURCE_DUMPING, OP_TELL_BEGIN, OP_TIMER_PROGRESS),
	ROW(IN(SOURCE_NONE), ON(BEGIN), KNOWN, SOURCE_DONE, OP_SEND_FAILED),
	ROW(IN(SOURCE_NONE), ON(COMMIT) | ON(ABORT), KNOWN, SOURCE_DONE, OP_SEND_FINISHED),
	ROW(IN(SOURCE_NONE), ON(RECOVER), DUMPED, SOURCE_DUMPED, OP_SEND_DUMPED, OP_TIMER_RETRY),
	ROW(IN(SOURCE_NONE), ON(RECOVER), DUMPING, SOURCE_GIVING_UP, OP_TELL_ABORT),

	ROW(IN(SOURCE_DUMPING), ON(GUEST_PROGRESS), NONE, HANDOVER_SAME, OP_SEND_PROGRESS,
	    OP_TIMER_PROGRESS),
	ROW(IN(SOURCE_DUMPING), ON(GUEST_DUMPED), NONE, SOURCE_DUMPED, OP_SEND_DUMPED,
	    OP_TIMER_RETRY),
	ROW(IN(SOURCE_DUMPING), ON(GUEST_FAILED) | ENDS, NONE, SOURCE_DONE, OP_TIMER_CLEAR,
	    OP_SEND_FAILED),
	ROW(IN(SOURCE_DUMPING), ON(TIMER) | ON(DOWN), NONE, SOURCE_GIVING_UP, OP_TIMER_CLEAR,
	    OP_TELL_ABORT),
	ROW(IN(SOURCE_DUMPING), ON(ABORT), NONE, SOURCE_THAWING, OP_TIMER_CLEAR, OP_TELL_ABORT),

	ROW(IN(SOURCE_GIVING_UP), ON(GUEST_FINISHED) | ON(GUEST_FAILED) | ENDS, NONE, SOURCE_DONE,
	    OP_SEND_FAILED),

	ROW(IN(SOURCE_DUMPED), ON(TIMER), NONE, HANDOVER_SAME, OP_SEND_QUERY, OP_TIMER_RETRY),
	ROW(IN(SOURCE_DUMPED), ON(UP), NONE, HANDOVER_SAME, OP_SEND_DUMPED),
	ROW(IN(SOURCE_DUMPED), ON(COMMIT), NONE, SOURCE_KILLING, OP_TIMER_CLEAR, OP_TELL_COMMIT),
	ROW(IN(SOURCE_DUMPED), ON(ABORT), NONE, SOURCE_THAWING, OP_TIMER_CLEAR, OP_TELL_ABORT),
	ROW(IN(SOURCE_DUMPED), ENDS, NONE, SOURCE_DONE, OP_TIMER_CLEAR, OP_SEND_FAILED),

	ROW(IN(SOURCE_KILLING) | IN(SOURCE_THAWING), ON(GUEST_FINISHED) | ON(GUEST_FAILED) | ENDS,
	    NONE, SOURCE_DONE, OP_SEND_FINISHED),
};

const struct handover_table handover_source_table = {
	.name = "source",
	.states = states,
	.state_count = SOURCE_STATES,
	.rows = rows,
	.row_count = ARRAY_SIZE(rows),
};
