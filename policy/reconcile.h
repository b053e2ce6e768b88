/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides what home does with a node's GuestList: which copies there may stay, which must go, and
 * which jobs are missing. Also finds a job's true copy after a reboot of home. The code is pure;
 * daemon/home/ calls it.
 */
#ifndef MOSIX_POLICY_RECONCILE_H
#define MOSIX_POLICY_RECONCILE_H

#include "policy/handover/handover.h"

enum reconcile_verdict {
	RECONCILE_KEEP,   /* the copy is right, or its arbiter will handle it */
	RECONCILE_ENDED,  /* pass its GuestExited to the arbiter; without one, end the job */
	RECONCILE_ACK,    /* GuestExitedAck: it has ended, and home does not wait for it */
	RECONCILE_KILL,   /* GuestKill: a running copy that is not the job's */
	RECONCILE_COMMIT, /* MoveDecision(commit) for its move, which has no arbiter */
	RECONCILE_ABORT,  /* MoveDecision(abort) for its move, which has no arbiter */
};

/* One row of GuestList. */
struct reconcile_copy {
	uint64_t job;
	uint32_t gen;
	uint64_t move; /* valid in the states of a move */
	enum handover_copy state;
};

/*
 * Returns what home must do about @copy on @node. @job is the journal's record of that job
 * (gen 0 if there is none). @arbiter is the number of the move that has an arbiter, or 0.
 * @ret_impossible, if not NULL, is set for a copy that only a lost journal can explain; the caller
 * should log that.
 */
enum reconcile_verdict reconcile_copy(const struct handover_job *job, uint64_t arbiter,
				      uint32_t node, const struct reconcile_copy *copy,
				      bool *ret_impossible);

/*
 * Returns true if the copy that @job names is missing from @node's list. The caller then passes
 * HANDOVER_COPY_GONE to its arbiter; without an arbiter the job is lost. Do not ask about a job
 * whose GuestStart went over this same link: the list may be older.
 */
bool reconcile_is_missing(const struct handover_job *job, uint32_t node,
			  const struct reconcile_copy *copies, size_t count);

/* How home reaches a node. */
struct reconcile_path {
	uint64_t epoch;   /* of the link; see node_epoch() */
	uint64_t journal; /* NodeInfo.journal; 0 = not known */
};

enum reconcile_start {
	RECONCILE_START_UNDER_WAY, /* the list may be older than the start */
	RECONCILE_START_LOST,      /* no copy has begun, and none can: home may start another */
	RECONCILE_START_UNKNOWN,   /* the node has forgotten its copies, so it may have run */
};

/*
 * Judges a start that went over @sent, whose copy is missing from a list that came over @now. A
 * node keeps each copy in its journal until home has acknowledged its end, and reads an old link
 * no more once it has sent its list. Home must have recorded @sent before the start left.
 */
enum reconcile_start reconcile_start(struct reconcile_path sent, struct reconcile_path now);

/*
 * A copy that a node has reported after a reboot of home. Home has lost its journal then, and its
 * on-disk record of a detached job may be older than the job's last move. The reports show where
 * the job is.
 */
struct reconcile_found {
	struct reconcile_copy copy;
	uint32_t node;
	bool exited;     /* HANDOVER_COPY_ENDED: the job ended by itself */
	bool committed;  /* HANDOVER_COPY_DUMPED: home committed and told it to die */
	bool other_told; /* the node at the other end of its move has reported */
};

/*
 * Returns the index in @found of the job's true copy, or -1 while more reports are needed. @record
 * is the record on disk. @all_told means that every node has reported or is dead for good.
 */
int reconcile_find_true_copy(const struct handover_job *record, const struct reconcile_found *found,
			     size_t count, bool all_told);

#endif
