/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares a node's GuestList with home's journal; see reconcile.h. The journal is the authority:
 * it names one copy of each job, and every other copy must go. After a reboot of home there is no
 * journal, and the nodes' reports decide which copy is the job.
 */
#include "policy/reconcile.h"

static bool is_jobs_copy(const struct handover_job *job, uint32_t node,
			 const struct reconcile_copy *copy)
{
	return job->gen != 0 && job->job == copy->job && job->gen == copy->gen && job->node == node;
}

/* Judges a running copy. Its generation was committed, so (job, gen) identifies it. */
static enum reconcile_verdict judge_running_copy(const struct handover_job *job, uint32_t node,
						 const struct reconcile_copy *copy,
						 bool *impossible)
{
	if (is_jobs_copy(job, node, copy))
		return RECONCILE_KEEP;
	*impossible = job->gen != 0 && copy->gen >= job->gen;
	return RECONCILE_KILL;
}

/*
 * Judges a copy that is in a move: it gets the move's decision. Killing it by (job, gen) might hit
 * a later attempt with the same generation.
 */
static enum reconcile_verdict judge_moving_copy(const struct handover_job *job, uint32_t node,
						const struct reconcile_copy *copy, bool source)
{
	struct handover_ref ref = {
		.move = copy->move,
		.job = copy->job,
		.gen = source ? copy->gen + 1 : copy->gen,
	};
	bool runs = handover_is_current(job, &ref, node, source);

	return runs == source ? RECONCILE_ABORT : RECONCILE_COMMIT;
}

enum reconcile_verdict reconcile_copy(const struct handover_job *job, uint64_t arbiter,
				      uint32_t node, const struct reconcile_copy *copy,
				      bool *ret_impossible)
{
	enum reconcile_verdict verdict = RECONCILE_KEEP;
	bool impossible = false;
	bool arbitrated = arbiter != 0 && copy->move == arbiter;

	switch (copy->state) {
	case HANDOVER_COPY_STARTING:
	case HANDOVER_COPY_RUNNING:
		verdict = judge_running_copy(job, node, copy, &impossible);
		break;
	case HANDOVER_COPY_ENDED:
		verdict = is_jobs_copy(job, node, copy) ? RECONCILE_ENDED : RECONCILE_ACK;
		break;
	case HANDOVER_COPY_DUMPING:
		/*
		 * The source has not voted and may resume by itself, so a commit would not stop it.
		 */
		if (!arbitrated)
			verdict = is_jobs_copy(job, node, copy) ? RECONCILE_ABORT : RECONCILE_KILL;
		break;
	case HANDOVER_COPY_DUMPED:
		if (!arbitrated)
			verdict = judge_moving_copy(job, node, copy, true);
		break;
	case HANDOVER_COPY_RESTORING:
	case HANDOVER_COPY_READY:
		if (!arbitrated)
			verdict = judge_moving_copy(job, node, copy, false);
		break;
	case HANDOVER_COPY_UNKNOWN:
	case HANDOVER_COPY_ABSENT:
		break;
	}

	if (ret_impossible)
		*ret_impossible = impossible;
	return verdict;
}

/*
 * Returns true if @guest is the copy that @job names. The right generation is not enough if another
 * move made the copy, or if it has not voted yet: a commit needs the vote.
 */
static bool is_listed(const struct handover_job *job, const struct reconcile_copy *copy)
{
	if (copy->job != job->job || copy->gen != job->gen)
		return false;
	if (copy->state == HANDOVER_COPY_READY)
		return copy->move == job->move;
	return copy->state != HANDOVER_COPY_RESTORING;
}

bool reconcile_is_missing(const struct handover_job *job, uint32_t node,
			  const struct reconcile_copy *copies, size_t count)
{
	if (job->gen == 0 || job->node != node)
		return false;
	for (size_t i = 0; i < count; i++)
		if (is_listed(job, &copies[i]))
			return false;
	return true;
}

enum reconcile_start reconcile_start(struct reconcile_path sent, struct reconcile_path now)
{
	if (sent.epoch == now.epoch)
		return RECONCILE_START_UNDER_WAY;
	return sent.journal && sent.journal == now.journal ? RECONCILE_START_LOST
							   : RECONCILE_START_UNKNOWN;
}

/* ------------------------------------------------------------------ after a reboot of home */

/* Ranks how certainly @f is the true copy. Returns 0 if it is not, or if that is still unknown. */
static int found_copy_rank(const struct reconcile_found *f, bool all_told)
{
	switch (f->copy.state) {
	case HANDOVER_COPY_STARTING:
	case HANDOVER_COPY_RUNNING:
	case HANDOVER_COPY_DUMPING:
		return 4;
	case HANDOVER_COPY_ENDED:
		return f->exited ? 3 : all_told;
	case HANDOVER_COPY_DUMPED:
		/*
		 * The copy is frozen. Only its destination can have been told to run the job
		 * instead.
		 */
		return !f->committed && (f->other_told || all_told) ? 2 : 0;
	case HANDOVER_COPY_READY:
		/* The source is gone, but the job may have moved elsewhere after this attempt. */
		return all_told;
	case HANDOVER_COPY_RESTORING:
	case HANDOVER_COPY_UNKNOWN:
	case HANDOVER_COPY_ABSENT:
		break;
	}
	return 0;
}

static bool is_outdated(const struct handover_job *record, const struct reconcile_found *f)
{
	if (f->copy.gen != record->gen)
		return f->copy.gen < record->gen;
	return f->copy.state == HANDOVER_COPY_READY && f->copy.move != record->move;
}

int reconcile_find_true_copy(const struct handover_job *record, const struct reconcile_found *found,
			     size_t count, bool all_told)
{
	int best = -1, best_rank = 0;

	for (size_t i = 0; i < count; i++) {
		int rank =
			is_outdated(record, &found[i]) ? 0 : found_copy_rank(&found[i], all_told);

		if (rank > best_rank ||
		    (rank && rank == best_rank && found[i].copy.gen > found[best].copy.gen)) {
			best = (int)i;
			best_rank = rank;
		}
	}
	return best;
}
