/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The life of a job at its home, from the queue to its end, as a pure state machine. Events and
 * facts go in and actions come out; there is no I/O, clock or allocation. The table is in table.c.
 * daemon/home/life.c drives it for each try of a job, and daemon/queue/turns.c for its entry in the
 * queue. The checker in test/sim/ drives it together with the machines of the hand-over.
 *
 * A driver follows these rules:
 *
 * - It gives the machine every event, in any state. The machine ignores what does not apply.
 * - It performs the actions in order. The machine is in its new state by then.
 * - Only the last action of a step may lead to a further event for the same job.
 * - While the job has an arbiter, only that says that a copy's end is the job's (handover.h).
 */
#ifndef MOSIX_POLICY_LIFE_LIFE_H
#define MOSIX_POLICY_LIFE_LIFE_H

#include <stdint.h>

/* table.c describes each state. */
enum life_state {
	/* the entry of a job in the queue */
	LIFE_SUBMITTED,
	LIFE_BLOCKED,
	LIFE_QUEUED,
	LIFE_CALLED,
	LIFE_RESTING,
	LIFE_DOOMED,
	LIFE_TRYING,
	/* a try */
	LIFE_STARTING,
	LIFE_RECORDING,
	LIFE_RUNNING,
	LIFE_MOVING,
	LIFE_RECOVERING,
	LIFE_RECOVERY_UNSAFE,
	/* parked */
	LIFE_PARKED_UNSAFE,
	LIFE_PARKED,
	LIFE_BACKING_OFF,
	LIFE_RESUMING,
	LIFE_RESUME_DOUBTED,
	LIFE_RESUME_LOST,
	LIFE_RESUME_FAILED,
	/* after a reboot of home */
	LIFE_SOUGHT_START,
	LIFE_SOUGHT,
	LIFE_SOUGHT_PARKED,
	LIFE_SOUGHT_LOST,
	/* over */
	LIFE_ENDED,
	LIFE_RELEASED,
	LIFE_GONE,
	LIFE_STATES,
};

/* What holds in a state. Each state of a try has one of the first three, as its record does. */
enum life_trait {
	LIFE_IS_STARTING = 1 << 0,
	LIFE_IS_UNDER_WAY = 1 << 1,
	LIFE_HAS_ENDED = 1 << 2,
	LIFE_RUNS = 1 << 3, /* as far as home knows, the copy is whole; it may be frozen */
	LIFE_IS_PARKED = 1 << 4,
	LIFE_IS_SOUGHT = 1 << 5,
	LIFE_AWAITS_RECOVERY = 1 << 6,
	LIFE_GRANTS_LEASE = 1 << 7,
	LIFE_TAKES_IMAGE = 1 << 8,      /* back, unless a copy has taken it */
	LIFE_TAKES_USED_IMAGE = 1 << 9, /* even then */
	LIFE_AWAITS_DISK = 1 << 10,     /* a failed write of the record does not end the wait */
	LIFE_WAITS = 1 << 11,           /* an entry that users see as a waiting job */
};

/* Why a job stands still although it has a copy. */
enum life_freeze {
	LIFE_FROZEN_BY_USER = 1 << 0,
	LIFE_FROZEN_WITH_FAMILY = 1 << 1, /* its parent job is frozen by its user */
	LIFE_FROZEN_FOR_MEMORY = 1 << 2,
	LIFE_STOPPED = 1 << 3, /* by a signal, which is the job's own affair */
};

enum life_event {
	/* of an entry */
	LIFE_ON_ACCEPTED,  /* it is on disk */
	LIFE_ON_TRY_FOUND, /* an earlier daemon has left a try */
	LIFE_ON_CHANGED,   /* its options, or the jobs that it waits for */
	LIFE_ON_GRANTED,   /* a node has allocated what it needs */
	LIFE_ON_DEPUTY_ASKS,
	LIFE_ON_SETBACK, /* a try has come back, or home lacks something */
	LIFE_ON_DOOM,
	LIFE_ON_FORGET,

	LIFE_ON_TIMER, /* of a rest, a call or a back-off */

	/* A new daemon has loaded the try as STARTING, RUNNING or ENDED, */
	LIFE_ON_RESTARTED, /* from the journal */
	LIFE_ON_REBOOTED,  /* from disk */
	LIFE_ON_FOUND,     /* the search has found its copy */

	LIFE_ON_BEGIN,  /* the journal has the new try */
	LIFE_ON_STORED, /* the disk has all its records */
	LIFE_ON_STORE_FAILED,
	LIFE_ON_KILL,
	LIFE_ON_RELEASE, /* no deputy waits for its end any longer */

	/* of its copy */
	LIFE_ON_RUNS,
	LIFE_ON_START_FAILED,
	LIFE_ON_CONTACT, /* it may have missed orders */
	LIFE_ON_LINK_LOST,
	LIFE_ON_NEVER_CAME, /* its node lacks it, and has forgotten nothing since the order */
	LIFE_ON_EXITED,
	LIFE_ON_SAVED, /* it has ended, and left an image for parking */
	LIFE_ON_LOST,
	LIFE_ON_REPORT, /* follows the end of any copy, whose node keeps the report until told */

	LIFE_ON_MOVE_BEGUN,
	LIFE_ON_MOVE_SETTLED, /* the job runs at one end */
	LIFE_ON_MOVE_OVER,    /* the arbiter is gone */

	LIFE_ON_CHILD_LOST,
	LIFE_ON_TICK,   /* once a second, while it awaits its recovery */
	LIFE_ON_PLACED, /* a node can restore it */

	LIFE_ON_REVIEW, /* the record or settings of a parked job have changed */
	LIFE_ON_FATAL_SIGNAL,
	LIFE_ON_RESUME,
	LIFE_ON_TAKEN_BACK,
	LIFE_ON_IMAGE_GONE, /* home could not take it back */
	LIFE_EVENTS,
};

/* What the driver knows besides. */
enum life_fact {
	LIFE_IF_KILLED = 1 << 0, /* the machine adds this one */
	/* of an entry */
	LIFE_IF_DOOMED = 1 << 1,
	LIFE_IF_HINDERED = 1 << 2, /* by its user, by other jobs, or as its deputy is away */
	LIFE_IF_HAS_DEPUTY = 1 << 3,
	/* of a try */
	LIFE_IF_UNSTORED = 1 << 4,   /* the journal or the disk lacks its last record */
	LIFE_IF_NEEDS_DISK = 1 << 5, /* without a record, a reboot would start it again */
	LIFE_IF_MAY_RERUN = 1 << 6,  /* it may have run, and its deputy would repeat it */
	LIFE_IF_HAS_NODE = 1 << 7,
	LIFE_IF_HAS_ARBITER = 1 << 8,
	LIFE_IF_RECOVERS = 1 << 9,   /* from checkpoints of its own */
	LIFE_IF_LEASED = 1 << 10,    /* its copy's lease may still last */
	LIFE_IF_EXHAUSTED = 1 << 11, /* too many recoveries have led to no new checkpoint */
	LIFE_IF_CHILD = 1 << 12,
	LIFE_IF_FAMILY_WAITS = 1 << 13,   /* its family goes back to a checkpoint if it is lost */
	LIFE_IF_FAMILY_LINGERS = 1 << 14, /* its own copy or a child has not ended yet */
	LIFE_IF_HAS_IMAGE = 1 << 15,
	LIFE_IF_HAS_TROUBLE = 1 << 16,   /* a resume has gone wrong */
	LIFE_IF_KNOWS_JOURNAL = 1 << 17, /* the record has what LIFE_ON_NEVER_CAME relies on */
	/* of the copy that an event is about */
	LIFE_IF_COPY_STARTS = 1 << 18,
	LIFE_IF_COPY_HAS_ENDED = 1 << 19,
	LIFE_IF_OWN_COPY = 1 << 20,
	LIFE_IF_SAVED_COPY = 1 << 21, /* it has left the image */
};

/* The events that an action may lead to follow its arrow. An entry has no actions. */
enum life_action {
	LIFE_DO_NOTHING,
	LIFE_DO_AS_EXITED, /* → EXITED, with the details of this event */
	LIFE_DO_AS_SAVED,
	LIFE_DO_AS_LOST,
	/* start */
	LIFE_DO_SEND_START,   /* → LOST */
	LIFE_DO_WATCH_START,  /* kills the job if it does not start in time */
	LIFE_DO_NOTE_STARTED, /* records that, and tells the deputy */
	LIFE_DO_FAIL_START,   /* → RELEASE */
	/* orders */
	LIFE_DO_CATCH_UP, /* sends settings and signals, and joins the job link */
	LIFE_DO_RECORD_KILL,
	LIFE_DO_SEND_KILL,
	LIFE_DO_ABORT_MOVE, /* → whatever the arbiter then decides */
	/* end */
	LIFE_DO_FAIL_CHECKPOINT,
	LIFE_DO_END, /* records the end and announces it → RELEASE */
	LIFE_DO_ACK,
	LIFE_DO_WITHHOLD_ACK,
	LIFE_DO_REMOVE, /* the job and its record; sends a withheld ack */
	/* search and recovery */
	LIFE_DO_BEGIN_SEARCH,
	LIFE_DO_END_SEARCH,
	LIFE_DO_PLAN_RECOVERY,
	LIFE_DO_TAKE_FAMILY_BACK, /* gives the parent job CHILD_LOST */
	LIFE_DO_CHOOSE_NODE,      /* → PLACED */
	LIFE_DO_RECORD_RESTORE,   /* names a new copy → STORED, LOST */
	LIFE_DO_SEND_RESTORE,     /* → LOST */
	LIFE_DO_GIVE_UP_RECOVERY, /* → LOST, without RECOVERS */
	/* parking */
	LIFE_DO_PARK,           /* forgets the copy, and plans a review */
	LIFE_DO_PLAN_REVIEW,    /* → REVIEW or FATAL_SIGNAL, later */
	LIFE_DO_RECORD_PARKING, /* → STORED */
	LIFE_DO_ACK_SAVED_COPY,
	LIFE_DO_CONFIRM_PARKING,
	LIFE_DO_TELL_QUEUE,
	LIFE_DO_RESUME, /* records a new copy and orders it → START_FAILED */
	LIFE_DO_NOTE_TROUBLE,
	LIFE_DO_TAKE_BACK, /* → TAKEN_BACK or IMAGE_GONE, later */
	LIFE_DO_FORGET_JOURNAL,
	LIFE_DO_DISTRUST_RECORD, /* the disk may have missed a resume */
	LIFE_DO_BACK_OFF,
	LIFE_DO_FORGET_COPY, /* records the generation for which the image now waits */
	LIFE_DO_NOTE_RESUMED,
	LIFE_DO_UNPARK,
	LIFE_DO_UNPARK_FAILED,
	LIFE_ACTIONS,
};

/* An entry starts zeroed, and a try in LIFE_STARTING. Then only these functions change it. */
struct life {
	enum life_state state;
	bool is_killed;  /* the job must end */
	uint8_t freezes; /* enum life_freeze */
};

/* Handles one event. Returns its actions, up to LIFE_DO_NOTHING, or NULL if it does not apply. */
const enum life_action *life_step(struct life *l, enum life_event event, uint32_t facts);
/* True if life_step() would not ignore @event. */
bool life_accepts(const struct life *l, enum life_event event, uint32_t facts);
void life_set_freeze(struct life *l, enum life_freeze reason, bool on);

/* True if the state has one of @traits. */
bool life_has(const struct life *l, uint32_t traits);
const char *life_state_name(enum life_state state);

#endif
