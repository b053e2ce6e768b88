/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Defines the mutants (see mutants.h). Most prepend a wrong row to a state machine's table, so
 * that this row matches first.
 */
#include "test/sim/mutants.h"

#include <string.h>

#include "common/array.h"
#include "policy/handover/guest_table.h"
#include "policy/handover/table.h"

#define ROWS_MAX 96

struct mutant {
	const char *name;
	enum handover_role role;
	struct handover_row row;
};

#define ARB(s) IN(ARBITER_##s)
#define SRC(s) IN(SOURCE_##s)
#define DST(s) IN(DESTINATION_##s)

static const struct mutant mutants[] = {
	{"source thaws when the link breaks after its vote", HANDOVER_SOURCE,
	 ROW(SRC(DUMPED), ON(DOWN), NONE, SOURCE_GIVING_UP, OP_TIMER_CLEAR, OP_TELL_ABORT)},
	{"source thaws when nobody answers", HANDOVER_SOURCE,
	 ROW(SRC(DUMPED), ON(TIMER), NONE, SOURCE_GIVING_UP, OP_TELL_ABORT)},
	{"source votes after it has given up", HANDOVER_SOURCE,
	 ROW(SRC(GIVING_UP), ON(GUEST_DUMPED), NONE, SOURCE_DUMPED, OP_SEND_DUMPED,
	     OP_TIMER_RETRY)},
	{"source votes before the guest has", HANDOVER_SOURCE,
	 ROW(SRC(NONE), ON(BEGIN), RUNNING, SOURCE_DUMPING, OP_TELL_BEGIN, OP_TIMER_PROGRESS,
	     OP_SEND_DUMPED)},
	{"source thaws when its daemon is restarted", HANDOVER_SOURCE,
	 ROW(SRC(NONE), ON(RECOVER), DUMPED, SOURCE_GIVING_UP, OP_TELL_ABORT)},
	{"source goes on dumping when its daemon is restarted", HANDOVER_SOURCE,
	 ROW(SRC(NONE), ON(RECOVER), DUMPING, SOURCE_DUMPED, OP_SEND_DUMPED, OP_TIMER_RETRY)},
	{"source treats a commit as an abort", HANDOVER_SOURCE,
	 ROW(SRC(DUMPED), ON(COMMIT), NONE, SOURCE_THAWING, OP_TIMER_CLEAR, OP_TELL_ABORT)},
	{"source does not pass an abort on", HANDOVER_SOURCE,
	 ROW(SRC(DUMPED), ON(ABORT), NONE, SOURCE_DONE, OP_TIMER_CLEAR, OP_SEND_FINISHED)},
	{"destination runs when the link breaks after its vote", HANDOVER_DESTINATION,
	 ROW(DST(READY), ON(DOWN), NONE, DESTINATION_THAWING, OP_TIMER_CLEAR, OP_TELL_COMMIT)},
	{"destination drops the copy when the link breaks after its vote", HANDOVER_DESTINATION,
	 ROW(DST(READY), ON(DOWN), NONE, DESTINATION_GIVING_UP, OP_TIMER_CLEAR, OP_TELL_ABORT)},
	{"destination votes after it has given up", HANDOVER_DESTINATION,
	 ROW(DST(GIVING_UP), ON(GUEST_READY), NONE, DESTINATION_READY, OP_SEND_READY,
	     OP_TIMER_RETRY)},
	{"destination votes when it is only prepared", HANDOVER_DESTINATION,
	 ROW(DST(PREPARING), ON(GUEST_PREPARED), NONE, DESTINATION_RESTORING, OP_SEND_PREPARED,
	     OP_SEND_READY, OP_TIMER_PROGRESS)},
	{"destination drops the copy when its daemon is restarted", HANDOVER_DESTINATION,
	 ROW(DST(NONE), ON(RECOVER), READY, DESTINATION_GIVING_UP, OP_TELL_ABORT)},
	{"destination reports failure for an unknown copy", HANDOVER_DESTINATION,
	 ROW(DST(NONE), ON(COMMIT), NONE, DESTINATION_DONE, OP_SEND_FAILED)},
	{"destination answers an old MovePrepare with a failure", HANDOVER_DESTINATION,
	 ROW(DST(NONE), ON(PREPARE), HAS_RUN, DESTINATION_DONE, OP_SEND_FAILED)},
	{"destination thaws without waiting for the decision", HANDOVER_DESTINATION,
	 ROW(DST(RESTORING), ON(GUEST_READY), NONE, DESTINATION_THAWING, OP_SEND_READY,
	     OP_TIMER_CLEAR, OP_TELL_COMMIT)},
	{"arbiter commits with the source's vote alone", HANDOVER_ARBITER,
	 ROW(ARB(MOVING), ON(DUMPED), NONE, ARBITER_DECIDING, OP_TIMER_CLEAR, OP_PERSIST_COMMIT)},
	{"arbiter commits with the destination's vote alone", HANDOVER_ARBITER,
	 ROW(ARB(MOVING), ON(READY), NONE, ARBITER_DECIDING, OP_TIMER_CLEAR, OP_PERSIST_COMMIT)},
	{"arbiter sends the decision before it is written", HANDOVER_ARBITER,
	 ROW(ARB(DUMPED), ON(READY), NONE, ARBITER_DECIDING, OP_TIMER_CLEAR, OP_COMMIT_D,
	     OP_COMMIT_S, OP_PERSIST_COMMIT)},
	{"arbiter does not write the decision", HANDOVER_ARBITER,
	 ROW(ARB(DUMPED), ON(READY), NONE, ARBITER_COMMITTING, OP_COMMIT_D, OP_COMMIT_S,
	     OP_TIMER_RETRY)},
	{"arbiter commits though the journal write failed", HANDOVER_ARBITER,
	 ROW(ARB(DECIDING), ON(PERSIST_FAILED), NONE, ARBITER_COMMITTING, OP_COMMIT_D, OP_COMMIT_S,
	     OP_TIMER_RETRY)},
	{"arbiter aborts after its restart in spite of COMMIT", HANDOVER_ARBITER,
	 ROW(ARB(NONE), ON(RECOVER), COMMITTED, ARBITER_ABORTING, OP_ABORT_S, OP_TIMER_RETRY)},
	{"arbiter commits after its restart without COMMIT", HANDOVER_ARBITER,
	 ROW(ARB(NONE), ON(RECOVER), NONE, ARBITER_COMMITTING, OP_COMMIT_D, OP_COMMIT_S,
	     OP_TIMER_RETRY)},
	{"arbiter changes its mind when the destination is lost", HANDOVER_ARBITER,
	 ROW(ARB(COMMITTING), ON(DOWN_D), NONE, ARBITER_ABORTING, OP_ABORT_S, OP_ABORT_D,
	     OP_TIMER_RETRY)},
	{"arbiter tells a source that comes back late that it may run", HANDOVER_ARBITER,
	 ROW(ARB(COMMITTING) | ARB(KILLING), ON(UP_S), NONE, HANDOVER_SAME, OP_ABORT_S)},
	{"arbiter aborts for the source only", HANDOVER_ARBITER,
	 ROW(ARB(DUMPED), ON(TIMER), NONE, ARBITER_DONE, OP_ABORT_S, OP_COMMIT_D, OP_JOB_STAYS,
	     OP_NOTE_FAILED, OP_FORGET)},
	{"arbiter fails the move when the source dies after its vote", HANDOVER_ARBITER,
	 ROW(ARB(DUMPED), ON(FAILED_S) | ON(GONE_S), NONE, ARBITER_DONE, OP_ABORT_D, OP_TIMER_CLEAR,
	     OP_JOB_STAYS, OP_NOTE_FAILED, OP_FORGET)},
	{"arbiter does not see that an aborted source has finished", HANDOVER_ARBITER,
	 ROW(ARB(ABORTING), ON(FINISHED_S) | ON(FAILED_S), NONE, ARBITER_ABORTING, OP_END)},
	{"arbiter aborts whatever it has forgotten", HANDOVER_ARBITER,
	 ROW(ARB(NONE), ON(DUMPED) | ON(QUERY_S), NONE, ARBITER_NONE, OP_ABORT_S)},
	{"arbiter lets a source go on whose job is over", HANDOVER_ARBITER,
	 ROW(ARB(NONE), ON(RECOVER), OVER, ARBITER_ABORTING, OP_ABORT_S, OP_TIMER_RETRY)},
	{"arbiter lets a destination run whose job was given up", HANDOVER_ARBITER,
	 ROW(ARB(KILLING), ON(READY) | ON(QUERY_D), OVER, HANDOVER_SAME, OP_COMMIT_D)},
};

static const struct {
	const char *name;
	struct guest_row row;
} guest_mutants[] = {
	{"guest thaws when its worker dies after the vote",
	 GUEST_ROW(AT(DUMPED), GOT(WORKER_DIED), ANY, RUNNING, DO(RELEASE), DO(TIDY), DO(THAW),
		   DO(SEND_FAILED), DO(END))},
	{"guest thaws when its lease ends after the vote",
	 GUEST_ROW(AT(DUMPED), GOT(LEASE_LOST), ANY, RUNNING, DO(RELEASE), DO(THAW),
		   DO(SEND_FAILED), DO(END))},
	{"guest takes the end of mosixd for the end of its move",
	 GUEST_ROW(AT(DUMPED), GOT(CANCEL), ANY, RUNNING, DO(RELEASE), DO(THAW), DO(END))},
	{"guest runs the restored job without the decision",
	 GUEST_ROW(AT(RESTORING), GOT(RESTORED), ANY, READY, DO(RUN), DO(SEND_READY))},
	{"guest drops the restored job when mosixd ends",
	 GUEST_ROW(AT(READY), GOT(CANCEL), ANY, GONE, DO(DISCARD), DO(LEAVE_FAILED))},
	{"guest kills the job after a checkpoint",
	 GUEST_ROW(AT(SAVED), GOT(WORKER_ENDED), ANY, KILLING, DO(RELEASE), DO(KILL))},
	{"guest leaves the job paused when its move is aborted",
	 GUEST_ROW(AT(PAUSED), GOT(ABORT), ANY, RUNNING, DO(RELEASE), DO(SEND_FINISHED), DO(END))},
	{"guest leaves the job frozen when a checkpoint is cancelled",
	 GUEST_ROW(AT(SAVED), GOT(CANCEL), ANY, RUNNING, DO(RELEASE), DO(SEND_FAILED), DO(END))},
	{"guest waits for a dead worker to carry out the commit",
	 GUEST_ROW(AT(UNTIDY), GOT(COMMIT), ANY, KILLING, DO(NOTHING))},
	{"guest ignores SIGKILL during a checkpoint",
	 GUEST_ROW(AT(SAVED), GOT(SIGKILL), ANY, SAME, DO(NOTHING))},
	{"guest lets SIGKILL wait for the worker after an abort",
	 GUEST_ROW(AT(THAWING), GOT(SIGKILL), ANY, SAME, DO(NOTHING))},
	{"guest thaws before its worker is gone",
	 GUEST_ROW(AT(DUMPING), GOT(ABORT), ANY, RUNNING, DO(THAW), DO(SEND_FINISHED), DO(END))},
	{"guest forgets that its worker has died",
	 GUEST_ROW(AT(DUMPED), GOT(WORKER_DIED), ANY, ALONE, DO(RELEASE), DO(HOLD))},
	{"guest begins a move in the middle of a checkpoint",
	 GUEST_ROW(AT(DUMPING), GOT(BEGIN), VALID, SEARCHING, DO(BEGIN), DO(SEARCH))},
	{"guest begins a checkpoint in the middle of a move",
	 GUEST_ROW(AT(DUMPED), GOT(SAVE), ANY, SAME, DO(START_STORE))},
	{"guest forgets the answer to a checkpoint when a move begins",
	 GUEST_ROW(AT(STORING), GOT(BEGIN), VALID, SEARCHING, DO(BEGIN), DO(SEARCH))},
	{"guest waits for its family when mosixd has ended",
	 GUEST_ROW(AT(HELD), GOT(CANCEL), ANY, SAME, DO(NOTHING))},
	{"guest thaws a member of a family that criu still holds",
	 GUEST_ROW(AT(DUMP_HELD), GOT(SIGKILL), ANY, RUNNING, DO(THAW), DO(SEND_FAILED), DO(END))},
	{"guest reports a checkpoint before it is on disk",
	 GUEST_ROW(AT(SAVED), GOT(WORKER_ENDED), ANY, RUNNING, DO(RELEASE), DO(THAW), DO(END),
		   DO(SEND_SAVED))},
};

static const char *const split_mutants[SPLIT_FLAWS] = {
	[FLAW_STAYS_IN_MOVE] = "home lets the process stay while its move goes on",
	[FLAW_STAYS_WITHOUT_GUEST] = "home lets the process stay when its guest dies",
	[FLAW_STAYS_AFTER_END] = "home lets the process stay if its job has ended elsewhere",
	[FLAW_STAYS_WITH_JOB] = "home lets the process stay without ending its job",
	[FLAW_LEFT_WITHOUT_GUEST] = "home takes the end of the first guest for a commit",
	[FLAW_LEFT_AT_COMMIT] = "home does not wait until criu has let the process go",
	[FLAW_LEFT_IF_UNKNOWN] = "home says that an unknown process has left",
	[FLAW_WAITS_FOR_TARGET] = "home waits for a target that it has lost",
	[FLAW_GIVES_UP_LEAVER] = "home gives a split up after its commit",
	[FLAW_FORGETS_LEAVER] = "home forgets the job before the root has the result",
	[FLAW_GUEST_THAWS] = "the end of its guest thaws the borrowed process",
	[FLAW_GUEST_KILLS] = "the end of its guest kills the borrowed process",
	[FLAW_ROOT_ONLY_THAWS] = "root thaws a process that it has not converted",
	[FLAW_ROOT_IS_IMPATIENT] = "root thaws the process when mosixd ends",
	[FLAW_TAKES_EARLY_REPORT] = "source takes MoveFinished before it knows the decision",
};

#define TABLE_MUTANTS (ARRAY_SIZE(guest_mutants) + ARRAY_SIZE(mutants))

const size_t guest_mutant_count = ARRAY_SIZE(guest_mutants);
const size_t mutant_count = TABLE_MUTANTS + SPLIT_FLAWS;

static size_t active = MUTANT_NONE;
static const struct mutant *chosen; /* NULL unless the mutant is one of a daemon's machine */
static struct handover_row rows[ROWS_MAX];
static struct handover_table table;
static struct guest_row guest_rows[ROWS_MAX];
static struct guest_table broken_guest; /* has no rows unless the mutant is one of the guest */

const struct handover_table *__real_handover_table(enum handover_role role);
const struct handover_table *__wrap_handover_table(enum handover_role role);
const struct guest_table *__real_guest_table(void);
const struct guest_table *__wrap_guest_table(void);

const struct handover_table *__wrap_handover_table(enum handover_role role)
{
	return chosen && chosen->role == role ? &table : __real_handover_table(role);
}

const struct guest_table *__wrap_guest_table(void)
{
	return broken_guest.rows ? &broken_guest : __real_guest_table();
}

void mutant_choose(size_t mutant)
{
	active = mutant;
	chosen = NULL;
	broken_guest.rows = NULL;
	if (mutant < guest_mutant_count) {
		broken_guest = *__real_guest_table();
		guest_rows[0] = guest_mutants[mutant].row;
		memcpy(guest_rows + 1, broken_guest.rows,
		       broken_guest.row_count * sizeof(guest_rows[0]));
		broken_guest.rows = guest_rows;
		broken_guest.row_count++;
	} else if (mutant < TABLE_MUTANTS) {
		chosen = &mutants[mutant - guest_mutant_count];
		table = *__real_handover_table(chosen->role);
		rows[0] = chosen->row;
		memcpy(rows + 1, table.rows, table.row_count * sizeof(rows[0]));
		table.rows = rows;
		table.row_count++;
	}
}

bool mutant_has(enum split_flaw flaw)
{
	return active == TABLE_MUTANTS + flaw;
}

enum split_step mutant_split_step(struct split_facts f)
{
	const enum split_step step = split_next_step(f);
	const struct {
		bool applies;
		enum split_step step;
	} wrong[SPLIT_FLAWS] = {
		[FLAW_STAYS_IN_MOVE] = {f.is_moving && !f.has_moved, SPLIT_STAYS},
		[FLAW_STAYS_WITHOUT_GUEST] = {!f.is_borrowed && !f.has_moved, SPLIT_STAYS},
		[FLAW_STAYS_AFTER_END] = {f.has_ended, SPLIT_STAYS},
		[FLAW_STAYS_WITH_JOB] = {step == SPLIT_GIVE_UP, SPLIT_STAYS},
		[FLAW_LEFT_WITHOUT_GUEST] = {f.is_moving && !f.is_borrowed, SPLIT_LEFT},
		[FLAW_LEFT_AT_COMMIT] = {f.has_moved, SPLIT_LEFT},
		[FLAW_LEFT_IF_UNKNOWN] = {!f.is_recorded, SPLIT_LEFT},
		[FLAW_WAITS_FOR_TARGET] = {step == SPLIT_GIVE_UP, SPLIT_WAIT},
		[FLAW_GIVES_UP_LEAVER] = {f.has_moved && !f.is_moving && !f.has_ended,
					  SPLIT_GIVE_UP},
	};

	for (unsigned int i = 0; i < SPLIT_FLAWS; i++)
		if (mutant_has(i) && wrong[i].applies)
			return wrong[i].step;
	return step;
}

const char *mutant_name(size_t mutant)
{
	if (mutant >= TABLE_MUTANTS)
		return split_mutants[mutant - TABLE_MUTANTS];
	return mutant < guest_mutant_count ? guest_mutants[mutant].name
					   : mutants[mutant - guest_mutant_count].name;
}
