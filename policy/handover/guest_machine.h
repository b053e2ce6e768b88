/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's side of moves and checkpoints, as a pure state machine: one for each copy, from its
 * start to its end. Events go in and actions come out; there is no I/O, clock or allocation.
 * job/guest/move/ drives it, and so does the checker in test/sim/, together with the machines of
 * handover.h. The table is in guest_table.c, and handover.md draws it.
 *
 * A checkpoint takes the steps of a move that the source then aborts, and a start from a checkpoint
 * those of a destination that need not vote. Neither has a move number.
 *
 * The guest follows these rules:
 *
 * - It gives the machine every event, in any state. The machine ignores what does not apply.
 * - It performs the actions in order. The machine is in its new state by then.
 * - Only the last action of a step may lead to an outcome, which is a further event. The guest may
 *   give it at once or later, but never after GUEST_DO_RELEASE, GUEST_DO_DISMISS or GUEST_DO_END.
 * - When it loses its daemon, it gives GUEST_ON_CANCEL before it says hello to the next one, which
 *   knows of no checkpoint.
 * - It exits if it loses its daemon in GUEST_LOADED, because the next one would never let it run.
 * - It passes no I/O and no signal to the job while guest_machine_is_frozen() is true.
 */
#ifndef MOSIX_POLICY_HANDOVER_GUEST_MACHINE_H
#define MOSIX_POLICY_HANDOVER_GUEST_MACHINE_H

#include "policy/handover/handover.h"

/* guest_table.c describes each state. */
enum guest_state {
	GUEST_STARTING,
	GUEST_RUNNING,
	GUEST_ENDED,
	GUEST_GONE,
	/* source of a move or checkpoint, before the dump is complete */
	GUEST_SEARCHING,
	GUEST_COPYING,
	GUEST_PAUSED,
	GUEST_WAITING,
	GUEST_FROZEN,
	GUEST_DUMPING,
	/* source of a move, after its vote */
	GUEST_DUMPED,
	GUEST_ALONE,
	GUEST_UNTIDY,
	GUEST_THAWING,
	GUEST_KILLING,
	/* checkpoint, after the dump */
	GUEST_SAVED,
	GUEST_STORING,
	GUEST_ENDED_STORING,
	/* destination */
	GUEST_RESTORING,
	GUEST_READY,
	GUEST_LOADING,
	/* a member of a family, which waits for home's order to take its next step */
	GUEST_HELD,
	GUEST_DUMP_HELD,
	GUEST_LOADED,
	GUEST_STATES,
};

enum guest_event_kind {
	/* These four name a move. */
	GUEST_ON_PREPARE, /* only as the first event */
	GUEST_ON_BEGIN,
	GUEST_ON_COMMIT,
	GUEST_ON_ABORT,

	GUEST_ON_LOAD,    /* start from a checkpoint; only as the first event */
	GUEST_ON_SAVE,    /* home asks for a checkpoint */
	GUEST_ON_CANCEL,  /* of a checkpoint: home asks for it, mosix-store fails, or mosixd ends */
	GUEST_ON_STORED,  /* mosix-store has succeeded */
	GUEST_ON_SIGKILL, /* home wants to send it to the job */
	GUEST_ON_LEASE_LOST, /* see job/guest/lease.h */
	GUEST_ON_INIT_GONE,
	GUEST_ON_FAMILY_ORDER, /* all members have taken the step for which this one waits */
	/* the worker's events: see enum engine_event_kind */
	GUEST_ON_WORKER_READY,
	GUEST_ON_PAUSE,
	GUEST_ON_GO_ON,
	GUEST_ON_COPIED,
	GUEST_ON_DUMPED,
	GUEST_ON_WORKER_ENDED, /* it has finished or failed, and has cleaned up */
	GUEST_ON_WORKER_DIED,

	/* From here on the events are outcomes of the guest's own work. */
	GUEST_ON_FAILED,
	GUEST_ON_STARTED, /* the program of a new job runs */
	GUEST_ON_EXITED,  /* the job has ended, and its output is delivered */
	GUEST_ON_STORE_STARTED,
	GUEST_ON_MOVABLE,    /* the search has found no obstacle */
	GUEST_ON_BAD_MOMENT, /* it has found a short-lived one in the frozen job */
	GUEST_ON_TIMER,      /* it is time for the next try */
	GUEST_ON_PACKED,     /* the state that travels besides the images is ready */
	GUEST_ON_PARKED,   /* in place of DUMPED: the image of a job that is to be parked is on disk
			    */
	GUEST_ON_RESTORED, /* the copy is complete and frozen, and the worker is gone */
	GUEST_ON_FAMILY_STEP, /* a member is about to give PACKED, DUMPED or RESTORED */
	GUEST_ON_KILLED,
	GUEST_ON_SURVIVED, /* some process of the copy could still run */
	GUEST_EVENTS,
};

struct guest_event {
	enum guest_event_kind kind;
	uint64_t move; /* 0 = none */
	uint32_t gen;  /* the generation that the move creates */
	bool valid;    /* BEGIN: it is well-formed, and names this copy */
	/* The machine does not read the rest, which is for the actions. */
	bool refused;     /* a failure is no fault: the job cannot move now */
	const char *text; /* why the move or checkpoint fails, if this event fails it */
	enum cause cause;
	const void *detail;
};

/* The outcomes of an action follow its arrow. */
enum guest_action {
	GUEST_DO_NOTHING,
	/* all roles */
	GUEST_DO_COMPLAIN, /* logs a message that no correct daemon sends */
	GUEST_DO_RELEASE,  /* kills the worker, and stops searches and timers */
	GUEST_DO_END,      /* the same, and forgets the move or checkpoint */
	GUEST_DO_SEND_FINISHED,
	GUEST_DO_LEAVE, /* MoveFinished, as the guest's last message */
	GUEST_DO_SEND_EXITED,
	/* source */
	GUEST_DO_REFUSE_MOVE,
	GUEST_DO_BEGIN,
	GUEST_DO_SEARCH,       /* → MOVABLE, TIMER, FAILED */
	GUEST_DO_START_WORKER, /* → WORKER_READY, FAILED */
	GUEST_DO_COPY,         /* → PAUSE, GO_ON, COPIED, FAILED */
	GUEST_DO_PAUSE,
	GUEST_DO_UNPAUSE,
	GUEST_DO_SEARCH_AGAIN, /* → MOVABLE, FAILED */
	GUEST_DO_FREEZE,       /* and searches once more → PACKED, BAD_MOMENT, FAILED */
	GUEST_DO_RETRY,        /* → TIMER, FAILED */
	GUEST_DO_DUMP,         /* → DUMPED, PARKED, FAILED */
	GUEST_DO_SEND_DUMPED,
	GUEST_DO_HOLD,         /* freezes the job again after the worker's end */
	GUEST_DO_PASS_PACKETS, /* to the destination */
	GUEST_DO_TELL_COMMIT,  /* → WORKER_ENDED */
	GUEST_DO_TELL_ABORT,   /* → WORKER_ENDED */
	GUEST_DO_KILL,         /* → KILLED, SURVIVED */
	GUEST_DO_DISMISS,      /* lets the worker tell the destination why, then RELEASE */
	GUEST_DO_TIDY,         /* removes what a dead worker has left */
	GUEST_DO_THAW,
	GUEST_DO_SEND_FAILED, /* MoveFailed; for a checkpoint, cancels the store and answers home */
	/* checkpoint */
	GUEST_DO_REFUSE_SAVE,
	GUEST_DO_START_STORE, /* → STORE_STARTED; refuses if mosix-store runs or cannot start */
	GUEST_DO_YIELD,       /* → CANCEL, and then the same event again */
	GUEST_DO_AWAIT_STORE, /* → STORED, at once if that has come before */
	GUEST_DO_SEND_SAVED,
	GUEST_DO_PARK, /* kills the copy, and reports its end */
	GUEST_DO_REPORT_STEP,
	GUEST_DO_TAKE_STEP, /* → the outcome that has waited, or FAILED */
	/* destination */
	GUEST_DO_PREPARE, /* → WORKER_READY, FAILED */
	GUEST_DO_SEND_PREPARED,
	GUEST_DO_READ_STORE, /* → RESTORED, FAILED */
	GUEST_DO_SEND_READY,
	GUEST_DO_RUN,
	GUEST_DO_SEND_STARTED,
	GUEST_DO_SETTLE,       /* waits until the job can take signals and keys */
	GUEST_DO_DISCARD,      /* kills the copy, which has never run */
	GUEST_DO_LEAVE_FAILED, /* reports the failure, as the guest's last message */
	GUEST_ACTIONS,
};

/* It starts zeroed. Only guest_machine_step() changes it. */
struct guest_machine {
	enum guest_state state;
	uint64_t move;              /* the move under way; 0 for none, and for a checkpoint */
	uint32_t gen;               /* the generation that it creates */
	uint64_t last_move;         /* the last one that the copy has outlived */
	bool last_committed;        /* that move has brought the copy here */
	enum guest_state gone_from; /* GUEST_GONE: the state before */
};

/*
 * Handles one event, and returns its actions, up to GUEST_DO_NOTHING. Unless @ev names a move, sets
 * its @move and @gen to those of the move under way. Asserts that the state can have the outcome.
 */
const enum guest_action *guest_machine_step(struct guest_machine *m, struct guest_event *ev);

/* Returns the state that GuestHello reports. */
enum handover_copy guest_machine_copy(const struct guest_machine *m);
bool guest_machine_is_frozen(const struct guest_machine *m);

const char *guest_state_name(enum guest_state state);
const char *guest_event_name(enum guest_event_kind kind);

#endif
