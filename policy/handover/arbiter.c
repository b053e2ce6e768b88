/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state table of a move's arbiter, which runs in the daemon of the job's home. The protocol
 * presumes abort: only a COMMIT must be remembered, and it reaches the journal before any node
 * hears of it.
 */
#include "common/array.h"
#include "policy/handover/table.h"

static const struct handover_state states[ARBITER_STATES] = {
	[ARBITER_NONE] = {"NONE", "Home knows no such move and answers from the journal: the copy "
				  "that the journal names runs, and every other copy dies."},
	[ARBITER_DONE] = {"DONE", "The move is over; the daemon frees the machine."},
	[ARBITER_STARTING] =
		{"STARTING",
		 "Home is writing PREPARING to the journal. No other node knows of the move yet."},
	[ARBITER_PREPARING] =
		{"PREPARING",
		 "The destination prepares. The job runs undisturbed. The move may be aborted."},
	[ARBITER_MOVING] = {"MOVING", "The source dumps, the destination restores, and neither has "
				      "voted. The move may be aborted."},
	[ARBITER_DUMPED] = {"DUMPED",
			    "The source has voted. The destination has all it needs, so even the "
			    "source's death does not stop the move. The move may be aborted."},
	[ARBITER_READY] =
		{"READY",
		 "The destination has voted, the source has not. The move may be aborted."},
	[ARBITER_DECIDING] = {"DECIDING",
			      "Both have voted, and home is writing COMMIT. It sends nothing until "
			      "the record is known to be in the journal."},
	[ARBITER_UNLOCKING] = {"UNLOCKING",
			       "COMMIT is written and final, but only the source hears of it: the "
			       "locks of its copy would make the new one's next lock fail. Home "
			       "waits 10 s at most, or until the link goes down."},
	[ARBITER_COMMITTING] =
		{"COMMITTING",
		 "COMMIT is written and final; neither side has finished. Home repeats the "
		 "decision each second, when asked and when a link comes up."},
	[ARBITER_KILLING] = {"KILLING",
			     "Like COMMITTING, but the destination is done: the job runs there, "
			     "has ended or is lost. The source has yet to kill its copy."},
	[ARBITER_THAWING] = {"THAWING", "Like COMMITTING, but the source's copy is gone. The "
					"destination has yet to thaw its copy."},
	[ARBITER_ABORTING] =
		{"ABORTING",
		 "The move is aborted, but the source has not confirmed that the job continues. "
		 "Home repeats the decision each second, when asked and when the link comes up."},
};

/* The source has not voted in these states, so losing the source aborts the move. */
#define UNVOTED (IN(ARBITER_PREPARING) | IN(ARBITER_MOVING) | IN(ARBITER_READY))
#define UNFINISHED (IN(ARBITER_UNLOCKING) | IN(ARBITER_COMMITTING))
#define COMMITTED (IN(ARBITER_COMMITTING) | IN(ARBITER_KILLING) | IN(ARBITER_THAWING))

/* A repeated vote asks for the decision, just as a query does. */
#define ASKS_S (ON(DUMPED) | ON(QUERY_S))
#define ASKS_D (ON(READY) | ON(QUERY_D))

#define BREAKS (ON(FAILED_D) | ON(DOWN_D) | ON(TIMER) | ON(GIVE_UP))
#define SETTLES_S (ON(FINISHED_S) | ON(FAILED_S) | ON(DEAD_S) | ON(GONE_S))

static const struct handover_row rows[] = {
	ROW(IN(ARBITER_NONE), ON(START), SAME_NODE, ARBITER_DONE, OP_NOTE_FAILED),
	ROW(IN(ARBITER_NONE), ON(START), NONE, ARBITER_STARTING, OP_PERSIST_PREPARING),
	ROW(IN(ARBITER_NONE), ON(RECOVER), COMMITTED_OVER, ARBITER_KILLING, OP_COMMIT_S,
	    OP_TIMER_RETRY),
	ROW(IN(ARBITER_NONE), ON(RECOVER), COMMITTED, ARBITER_COMMITTING, OP_COMMIT_D, OP_COMMIT_S,
	    OP_TIMER_RETRY),
	/* The job is over, so an abort must not resume its copy. State NONE will have it killed. */
	ROW(IN(ARBITER_NONE), ON(RECOVER), OVER, ARBITER_DONE, OP_FORGET),
	ROW(IN(ARBITER_NONE), ON(RECOVER), NONE, ARBITER_ABORTING, OP_ABORT_S, OP_TIMER_RETRY),
	ROW(IN(ARBITER_NONE), ASKS_S, CURRENT_S, ARBITER_NONE, OP_ABORT_S),
	ROW(IN(ARBITER_NONE), ASKS_S, NONE, ARBITER_NONE, OP_COMMIT_S),
	ROW(IN(ARBITER_NONE), ASKS_D, CURRENT_D, ARBITER_NONE, OP_COMMIT_D),
	ROW(IN(ARBITER_NONE), ASKS_D | ON(PREPARED), NONE, ARBITER_NONE, OP_ABORT_D),

	ROW(IN(ARBITER_STARTING), ON(PERSISTED), NONE, ARBITER_PREPARING, OP_PREPARE_D,
	    OP_TIMER_PREPARE),
	ROW(IN(ARBITER_STARTING), ON(PERSIST_FAILED), NONE, ARBITER_DONE, OP_NOTE_FAILED),

	ROW(IN(ARBITER_PREPARING), ON(PREPARED), NONE, ARBITER_MOVING, OP_BEGIN_S,
	    OP_TIMER_PROGRESS),
	ROW(IN(ARBITER_MOVING) | IN(ARBITER_DUMPED) | IN(ARBITER_READY), ON(PROGRESS), NONE,
	    HANDOVER_SAME, OP_TIMER_PROGRESS),
	ROW(IN(ARBITER_MOVING), ON(DUMPED), NONE, ARBITER_DUMPED, OP_TIMER_PROGRESS),
	ROW(IN(ARBITER_MOVING), ON(READY), NONE, ARBITER_READY, OP_TIMER_PROGRESS),
	ROW(IN(ARBITER_DUMPED), ON(READY), NONE, ARBITER_DECIDING, OP_TIMER_CLEAR,
	    OP_PERSIST_COMMIT),
	ROW(IN(ARBITER_READY), ON(DUMPED), NONE, ARBITER_DECIDING, OP_TIMER_CLEAR,
	    OP_PERSIST_COMMIT),

	ROW(UNVOTED, ON(FAILED_S), NONE, ARBITER_DONE, OP_ABORT_D, OP_TIMER_CLEAR, OP_JOB_STAYS,
	    OP_NOTE_FAILED, OP_FORGET),
	ROW(UNVOTED, ON(GONE_S), NONE, ARBITER_DONE, OP_ABORT_D, OP_TIMER_CLEAR, OP_JOB_ENDED,
	    OP_NOTE_FAILED, OP_FORGET),
	ROW(IN(ARBITER_DUMPED), ON(FAILED_S) | ON(GONE_S) | ON(DEAD_S), NONE, HANDOVER_SAME,
	    OP_SOURCE_GONE),
	ROW(IN(ARBITER_DUMPED), BREAKS, SOURCE_GONE, ARBITER_DONE, OP_ABORT_D, OP_TIMER_CLEAR,
	    OP_JOB_LOST, OP_NOTE_FAILED, OP_FORGET),
	ROW(UNVOTED, BREAKS | ON(DOWN_S), NONE, ARBITER_ABORTING, OP_ABORT_S, OP_ABORT_D,
	    OP_TIMER_RETRY, OP_NOTE_FAILED),
	ROW(IN(ARBITER_DUMPED), BREAKS, NONE, ARBITER_ABORTING, OP_ABORT_S, OP_ABORT_D,
	    OP_TIMER_RETRY, OP_NOTE_FAILED),

	ROW(IN(ARBITER_DECIDING), ON(PERSISTED), SOURCE_GONE, ARBITER_THAWING, OP_COMMIT_D,
	    OP_TIMER_RETRY),
	ROW(IN(ARBITER_DECIDING), ON(PERSISTED), HAS_LOCKS, ARBITER_UNLOCKING, OP_COMMIT_S,
	    OP_TIMER_PREPARE),
	ROW(IN(ARBITER_DECIDING), ON(PERSISTED), NONE, ARBITER_COMMITTING, OP_COMMIT_D, OP_COMMIT_S,
	    OP_TIMER_RETRY),
	ROW(IN(ARBITER_DECIDING), ON(PERSIST_FAILED), SOURCE_GONE, ARBITER_DONE, OP_ABORT_D,
	    OP_JOB_LOST, OP_NOTE_FAILED, OP_FORGET),
	ROW(IN(ARBITER_DECIDING), ON(PERSIST_FAILED), NONE, ARBITER_ABORTING, OP_ABORT_S,
	    OP_ABORT_D, OP_TIMER_RETRY, OP_NOTE_FAILED),

	ROW(IN(ARBITER_UNLOCKING), SETTLES_S, NONE, ARBITER_THAWING, OP_COMMIT_D, OP_TIMER_RETRY),
	ROW(IN(ARBITER_UNLOCKING), ON(TIMER) | ON(DOWN_S), NONE, ARBITER_COMMITTING, OP_COMMIT_D,
	    OP_COMMIT_S, OP_TIMER_RETRY),
	ROW(IN(ARBITER_UNLOCKING), ASKS_S, NONE, HANDOVER_SAME, OP_COMMIT_S),

	ROW(IN(ARBITER_COMMITTING), ON(FINISHED_D), NONE, ARBITER_KILLING, OP_JOB_RUNS, OP_NOTE_OK),
	ROW(UNFINISHED, ON(FAILED_D) | ON(DEAD_D), NONE, ARBITER_KILLING, OP_JOB_LOST,
	    OP_NOTE_FAILED),
	ROW(UNFINISHED, ON(GONE_D), NONE, ARBITER_KILLING, OP_JOB_ENDED, OP_NOTE_OK),
	ROW(IN(ARBITER_COMMITTING), SETTLES_S, NONE, ARBITER_THAWING, OP_END),
	ROW(IN(ARBITER_THAWING), ON(FINISHED_D), NONE, ARBITER_DONE, OP_TIMER_CLEAR, OP_JOB_RUNS,
	    OP_NOTE_OK, OP_FORGET),
	ROW(IN(ARBITER_THAWING), ON(FAILED_D) | ON(DEAD_D), NONE, ARBITER_DONE, OP_TIMER_CLEAR,
	    OP_JOB_LOST, OP_NOTE_FAILED, OP_FORGET),
	ROW(IN(ARBITER_THAWING), ON(GONE_D), NONE, ARBITER_DONE, OP_TIMER_CLEAR, OP_JOB_ENDED,
	    OP_NOTE_OK, OP_FORGET),
	ROW(IN(ARBITER_KILLING), SETTLES_S, NONE, ARBITER_DONE, OP_TIMER_CLEAR, OP_FORGET),
	/* The job already runs at the destination and may end there like any other job. */
	ROW(IN(ARBITER_KILLING), ON(GONE_D), NONE, HANDOVER_SAME, OP_JOB_ENDED),
	ROW(IN(ARBITER_KILLING), ON(DEAD_D), NONE, HANDOVER_SAME, OP_JOB_LOST),

	ROW(IN(ARBITER_COMMITTING), ON(TIMER), NONE, HANDOVER_SAME, OP_COMMIT_D, OP_COMMIT_S,
	    OP_TIMER_RETRY),
	ROW(IN(ARBITER_KILLING), ON(TIMER), NONE, HANDOVER_SAME, OP_COMMIT_S, OP_TIMER_RETRY),
	ROW(IN(ARBITER_THAWING), ON(TIMER), NONE, HANDOVER_SAME, OP_COMMIT_D, OP_TIMER_RETRY),
	ROW(IN(ARBITER_COMMITTING) | IN(ARBITER_KILLING), ON(UP_S), NONE, HANDOVER_SAME,
	    OP_COMMIT_S),
	ROW(IN(ARBITER_COMMITTING) | IN(ARBITER_THAWING), ON(UP_D), NONE, HANDOVER_SAME,
	    OP_COMMIT_D),
	ROW(COMMITTED, ASKS_S, NONE, HANDOVER_SAME, OP_COMMIT_S),
	/*
	 * The destination was declared dead and is back. The job was given up and must not resume.
	 */
	ROW(IN(ARBITER_KILLING), ASKS_D, OVER, HANDOVER_SAME, OP_ABORT_D),
	ROW(COMMITTED, ASKS_D, NONE, HANDOVER_SAME, OP_COMMIT_D),

	ROW(IN(ARBITER_ABORTING), ON(FINISHED_S) | ON(FAILED_S), NONE, ARBITER_DONE, OP_TIMER_CLEAR,
	    OP_JOB_STAYS, OP_FORGET),
	ROW(IN(ARBITER_ABORTING), ON(GONE_S), NONE, ARBITER_DONE, OP_TIMER_CLEAR, OP_JOB_ENDED,
	    OP_FORGET),
	ROW(IN(ARBITER_ABORTING), ON(DEAD_S), NONE, ARBITER_DONE, OP_TIMER_CLEAR, OP_JOB_LOST,
	    OP_FORGET),
	ROW(IN(ARBITER_ABORTING), ON(TIMER), NONE, HANDOVER_SAME, OP_ABORT_S, OP_TIMER_RETRY),
	ROW(IN(ARBITER_ABORTING), ON(UP_S) | ASKS_S, NONE, HANDOVER_SAME, OP_ABORT_S),
	ROW(IN(ARBITER_ABORTING), ASKS_D | ON(PREPARED), NONE, HANDOVER_SAME, OP_ABORT_D),
};

const struct handover_table handover_arbiter_table = {
	.name = "arbiter",
	.states = states,
	.state_count = ARBITER_STATES,
	.rows = rows,
	.row_count = ARRAY_SIZE(rows),
};
