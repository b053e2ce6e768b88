/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state table of a guest. Until its vote (MoveDumped, MoveReady) a guest gives up at the first
 * trouble. After the vote only the decision may thaw or kill its copy, however long that takes.
 */
#include "policy/handover/guest_table.h"

#include "common/array.h"

#define STATE(name, copy, frozen, about) \
	[GUEST_##name] = {#name, HANDOVER_COPY_##copy, frozen, about}

static const struct guest_state_info states[GUEST_STATES] = {
	STATE(STARTING, STARTING, false, "The guest waits for a job, or starts its program."),
	STATE(RUNNING, RUNNING, false, "The job runs, and is in no move or checkpoint."),
	STATE(ENDED, ENDED, false, "The job has ended; home has yet to acknowledge that."),
	STATE(GONE, UNKNOWN, true, "The copy is killed; the guest sends its last message."),

	STATE(SEARCHING, DUMPING, false, "An inspector searches for obstacles to a move."),
	STATE(COPYING, DUMPING, false, "The worker starts, and copies the running job's memory."),
	STATE(PAUSED, DUMPING, false, "The job is paused for a moment, as the worker has asked."),
	STATE(WAITING, DUMPING, false, "The memory is copied; the job runs until a good moment."),
	STATE(FROZEN, DUMPING, true, "An inspector finds out whether this is a good moment."),
	STATE(DUMPING, DUMPING, true, "The worker dumps and sends the job."),

	STATE(DUMPED, DUMPED, true, "The source has voted; the worker waits for the decision."),
	STATE(ALONE, DUMPED, true, "Like DUMPED, but the worker has ended."),
	STATE(UNTIDY, DUMPED, true, "Like DUMPED, but the worker has died and left its files."),
	STATE(THAWING, DUMPED, true, "The move is aborted; the worker takes the dump back."),
	STATE(KILLING, DUMPED, true, "The move is committed; the worker kills the copy."),

	STATE(SAVED, DUMPED, true, "mosix-store has the images; the worker takes the dump back."),
	STATE(STORING, RUNNING, false, "The job runs again; mosix-store completes the file."),
	STATE(ENDED_STORING, ENDED, false, "Like STORING, but the job has ended."),

	STATE(RESTORING, RESTORING, true, "The worker receives the job and restores it frozen."),
	STATE(READY, READY, true, "The destination has voted, and has no worker any more."),
	STATE(LOADING, STARTING, true, "The worker restores the job from a checkpoint."),

	STATE(HELD, DUMPING, true, "Like FROZEN; it waits until its whole family stands still."),
	STATE(DUMP_HELD, DUMPING, true, "Like DUMPING; it waits until all are dumped."),
	STATE(LOADED, STARTING, true, "Like LOADING; it waits until all are restored."),
};

#define ROW GUEST_ROW

#define STILL_RUNS (AT(SEARCHING) | AT(COPYING) | AT(WAITING))
#define STANDS (AT(FROZEN) | AT(HELD))
#define DUMPS (AT(DUMPING) | AT(DUMP_HELD))
#define UNVOTED (STILL_RUNS | AT(PAUSED) | STANDS | DUMPS)
#define STORES (AT(STORING) | AT(ENDED_STORING))

#define DECISION (GOT(COMMIT) | GOT(ABORT))
#define BREAKS (GOT(FAILED) | GOT(WORKER_ENDED) | GOT(WORKER_DIED))
#define GIVES_UP (GOT(CANCEL) | GOT(SIGKILL) | GOT(LEASE_LOST))
#define FAILS (BREAKS | GIVES_UP | GOT(INIT_GONE))

static const struct guest_row rows[] = {
	/* The job starts and ends. */
	ROW(AT(STARTING), GOT(STARTED), ANY, RUNNING, DO(SEND_STARTED)),
	ROW(AT(RUNNING), GOT(EXITED), ANY, ENDED, DO(SEND_EXITED)),
	ROW(AT(STORING), GOT(EXITED), ANY, ENDED_STORING, DO(SEND_EXITED)),

	/* Requests. A move goes before a checkpoint. */
	ROW(ANYWHERE, GOT(BEGIN), MOVING, SAME, DO(COMPLAIN)),
	ROW(UNVOTED | AT(SAVED) | STORES, GOT(BEGIN), ANY, SAME, DO(YIELD)),
	ROW(AT(RUNNING), GOT(BEGIN), VALID, SEARCHING, DO(BEGIN), DO(SEARCH)),
	ROW(ANYWHERE, GOT(BEGIN), ANY, SAME, DO(REFUSE_MOVE)),
	ROW(AT(RUNNING) | AT(STORING), GOT(SAVE), ANY, SAME, DO(START_STORE)),
	ROW(AT(RUNNING), GOT(STORE_STARTED), ANY, SEARCHING, DO(BEGIN), DO(SEARCH)),
	ROW(ANYWHERE, GOT(SAVE), ANY, SAME, DO(REFUSE_SAVE)),

	/* Events that come late. The first MoveFinished may have gone to a daemon that has died. */
	ROW(ANYWHERE, DECISION, REPEATED, SAME, DO(SEND_FINISHED)),
	ROW(ANYWHERE, DECISION, OTHER_MOVE, SAME, DO(NOTHING)),
	ROW(UNVOTED | AT(RESTORING), GOT(COMMIT), ANY, SAME, DO(COMPLAIN)),
	ROW(UNVOTED, GOT(CANCEL), MOVING, SAME, DO(NOTHING)),

	/* The source, up to the dump. */
	ROW(AT(SEARCHING), GOT(TIMER), ANY, SAME, DO(SEARCH)),
	ROW(AT(SEARCHING), GOT(MOVABLE), ANY, COPYING, DO(START_WORKER)),
	ROW(AT(COPYING), GOT(WORKER_READY), ANY, SAME, DO(COPY)),
	ROW(AT(COPYING), GOT(PAUSE), ANY, PAUSED, DO(PAUSE)),
	ROW(AT(PAUSED), GOT(GO_ON), ANY, COPYING, DO(UNPAUSE)),
	ROW(AT(COPYING), GOT(COPIED), ANY, WAITING, DO(SEARCH_AGAIN)),
	ROW(AT(WAITING), GOT(MOVABLE) | GOT(TIMER), ANY, FROZEN, DO(FREEZE)),
	ROW(AT(FROZEN), GOT(BAD_MOMENT), ANY, WAITING, DO(THAW), DO(RETRY)),
	ROW(AT(FROZEN), GOT(PACKED), ANY, DUMPING, DO(DUMP)),
	ROW(AT(DUMPING), GOT(DUMPED), MOVING, DUMPED, DO(SEND_DUMPED)),
	ROW(AT(DUMPING), GOT(DUMPED), ANY, SAVED, DO(TELL_ABORT)),
	ROW(AT(DUMPING), GOT(PARKED), ANY, ENDED, DO(END), DO(PARK)),

	/* It fails. Once criu may hold the job, the worker must be gone before the thaw. */
	ROW(STILL_RUNS, FAILS, ANY, RUNNING, DO(DISMISS), DO(SEND_FAILED), DO(END)),
	ROW(AT(PAUSED), FAILS, ANY, RUNNING, DO(UNPAUSE), DO(DISMISS), DO(SEND_FAILED), DO(END)),
	ROW(STANDS, GOT(WORKER_DIED), ANY, RUNNING, DO(TIDY), DO(THAW), DO(DISMISS),
	    DO(SEND_FAILED), DO(END)),
	ROW(STANDS, FAILS, ANY, RUNNING, DO(THAW), DO(DISMISS), DO(SEND_FAILED), DO(END)),
	ROW(DUMPS, GOT(WORKER_DIED), ANY, RUNNING, DO(RELEASE), DO(TIDY), DO(THAW), DO(SEND_FAILED),
	    DO(END)),
	ROW(DUMPS, FAILS, ANY, RUNNING, DO(RELEASE), DO(THAW), DO(SEND_FAILED), DO(END)),

	/* It has voted. The destination may need the dead worker's files, so they stay for now. */
	ROW(AT(DUMPED), GOT(WORKER_DIED), ANY, UNTIDY, DO(RELEASE), DO(HOLD)),
	ROW(AT(DUMPED), BREAKS, ANY, ALONE, DO(RELEASE), DO(HOLD)),

	/* The move is committed. The source confirms only when nothing can run. */
	ROW(AT(DUMPED), GOT(COMMIT), ANY, KILLING, DO(PASS_PACKETS), DO(TELL_COMMIT)),
	ROW(AT(ALONE) | AT(UNTIDY), GOT(COMMIT), ANY, KILLING, DO(PASS_PACKETS), DO(KILL)),
	ROW(AT(KILLING), BREAKS, ANY, SAME, DO(RELEASE), DO(KILL)),
	ROW(AT(KILLING), GOT(KILLED), ANY, GONE, DO(LEAVE)),
	ROW(AT(KILLING), GOT(SURVIVED), ANY, ALONE, DO(NOTHING)),

	/* The move is aborted. SIGKILL does not wait for a worker, which may hang. */
	ROW(STILL_RUNS, GOT(ABORT), ANY, RUNNING, DO(RELEASE), DO(SEND_FINISHED), DO(END)),
	ROW(AT(PAUSED), GOT(ABORT), ANY, RUNNING, DO(RELEASE), DO(UNPAUSE), DO(SEND_FINISHED),
	    DO(END)),
	ROW(AT(FROZEN) | AT(DUMPING) | AT(ALONE), GOT(ABORT), ANY, RUNNING, DO(RELEASE), DO(THAW),
	    DO(SEND_FINISHED), DO(END)),
	ROW(AT(UNTIDY), GOT(ABORT), ANY, RUNNING, DO(TIDY), DO(THAW), DO(SEND_FINISHED), DO(END)),
	ROW(AT(DUMPED), GOT(ABORT), ANY, THAWING, DO(TELL_ABORT)),
	ROW(AT(THAWING), GOT(WORKER_DIED), ANY, RUNNING, DO(RELEASE), DO(TIDY), DO(THAW),
	    DO(SEND_FINISHED), DO(END)),
	ROW(AT(THAWING), BREAKS | GOT(SIGKILL), ANY, RUNNING, DO(RELEASE), DO(THAW),
	    DO(SEND_FINISHED), DO(END)),

	/* A checkpoint has succeeded when the job runs again and the file is on disk. */
	ROW(AT(SAVED), GOT(WORKER_DIED), ANY, STORING, DO(RELEASE), DO(TIDY), DO(THAW), DO(END),
	    DO(AWAIT_STORE)),
	ROW(AT(SAVED), BREAKS, ANY, STORING, DO(RELEASE), DO(THAW), DO(END), DO(AWAIT_STORE)),
	ROW(AT(SAVED), GIVES_UP, ANY, RUNNING, DO(RELEASE), DO(THAW), DO(SEND_FAILED), DO(END)),
	ROW(AT(STORING), GOT(STORED), ANY, RUNNING, DO(SEND_SAVED)),
	ROW(AT(STORING), GOT(CANCEL), ANY, RUNNING, DO(SEND_FAILED)),
	ROW(AT(ENDED_STORING), GOT(STORED), ANY, ENDED, DO(SEND_SAVED)),
	ROW(AT(ENDED_STORING), GOT(CANCEL), ANY, ENDED, DO(SEND_FAILED)),

	/* The members of a family are saved and restored in step. */
	ROW(AT(FROZEN), GOT(FAMILY_STEP), ANY, HELD, DO(REPORT_STEP)),
	ROW(AT(HELD), GOT(FAMILY_ORDER), ANY, FROZEN, DO(TAKE_STEP)),
	ROW(AT(DUMPING), GOT(FAMILY_STEP), ANY, DUMP_HELD, DO(REPORT_STEP)),
	ROW(AT(DUMP_HELD), GOT(FAMILY_ORDER), ANY, DUMPING, DO(TAKE_STEP)),
	ROW(AT(LOADING), GOT(FAMILY_STEP), ANY, LOADED, DO(REPORT_STEP)),
	ROW(AT(LOADED), GOT(FAMILY_ORDER), ANY, LOADING, DO(TAKE_STEP)),

	/* The destination of a move, and the start from a checkpoint. */
	ROW(AT(STARTING), GOT(PREPARE), ANY, RESTORING, DO(PREPARE)),
	ROW(AT(RESTORING), GOT(WORKER_READY), ANY, SAME, DO(SEND_PREPARED)),
	ROW(AT(RESTORING), GOT(RESTORED), ANY, READY, DO(SEND_READY)),
	ROW(AT(READY), GOT(COMMIT), ANY, RUNNING, DO(RUN), DO(SEND_FINISHED), DO(END), DO(SETTLE)),
	ROW(AT(RESTORING) | AT(READY), GOT(ABORT), ANY, GONE, DO(RELEASE), DO(DISCARD), DO(LEAVE)),
	ROW(AT(STARTING), GOT(LOAD), ANY, LOADING, DO(PREPARE)),
	ROW(AT(LOADING), GOT(WORKER_READY), ANY, SAME, DO(READ_STORE)),
	ROW(AT(LOADING), GOT(RESTORED), ANY, RUNNING, DO(RUN), DO(SEND_STARTED), DO(END),
	    DO(SETTLE)),
	ROW(AT(RESTORING) | AT(LOADING) | AT(LOADED), BREAKS, ANY, GONE, DO(RELEASE), DO(DISCARD),
	    DO(LEAVE_FAILED)),
};

const struct guest_table *guest_table(void)
{
	static const struct guest_table table = {states, rows, ARRAY_SIZE(rows)};

	return &table;
}
