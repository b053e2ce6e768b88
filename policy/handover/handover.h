/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The hand-over of a job from one node to another, as three pure state machines: the arbiter (at
 * the job's home), the source and the destination. Events go in and actions come out; there is no
 * I/O, clock or allocation. daemon/moves/ drives them. The tables are in arbiter.c, source.c and
 * destination.c, and handover.md draws them. handover.c runs them, and names.c has the
 * handover_*_name() functions.
 *
 * The daemon follows these rules:
 *
 * - It finds the machine by role and move number; MoveDecision says which role it is for. If there
 *   is no machine, it creates one in state NONE and gives it the event: the rows of NONE answer
 *   late, repeated and unknown messages. It frees a machine that is in NONE or DONE after a step.
 * - It performs the actions in order. HANDOVER_PERSIST is always the last action of a step. That
 *   machine's next event must be HANDOVER_PERSISTED, or HANDOVER_PERSIST_FAILED if the record is
 *   certainly not in the journal and never will be. A daemon that cannot tell must exit; its
 *   restart finds out.
 * - It drops a message to a node whose link is down. It queues messages to itself (when home is the
 *   source or the destination) and handles them after the step.
 * - It keeps one timer per machine. HANDOVER_TIMER_SET replaces the previous timeout.
 * - It copies the other fields of a message (token, key, bytes, texts) from the event that it is
 *   handling.
 * - Before it listens to peers, home reads its journal and gives HANDOVER_RECOVER to an arbiter for
 *   each record that names a move. Source and destination get that event when GuestHello reports a
 *   copy in a state of a move.
 * - A copy (a cgroup that is not empty) is HANDOVER_COPY_UNKNOWN until its guest has said hello to
 *   the running daemon. GuestList waits until no copy is unknown. It reports handover_listed_as()
 *   for a copy with a machine, and is valid only on the connection that carried it.
 * - While an arbiter exists, every end of a copy of its job (GuestExited, or missing from
 *   GuestList) goes to it as HANDOVER_COPY_GONE, and only its HANDOVER_JOB actions end the job.
 *   Without an arbiter, the end of the current copy ends the job.
 * - If a job must end (dead deputy, kill), the arbiter gets HANDOVER_ABORT, and the daemon kills
 *   the copy that the following HANDOVER_JOB action names. GuestKill is only for committed copies.
 */
#ifndef MOSIX_POLICY_HANDOVER_HANDOVER_H
#define MOSIX_POLICY_HANDOVER_HANDOVER_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

enum {
	HANDOVER_PREPARE_MS = 10000,  /* from MovePrepare to MovePrepareResult */
	HANDOVER_PROGRESS_MS = 30000, /* without a sign of progress */
	HANDOVER_RETRY_MS = 1000,     /* repeats queries and unconfirmed decisions */

	HANDOVER_E_IGNORED = 1, /* handover_step() ignored the event and changed nothing */
};

enum handover_role { HANDOVER_ARBITER, HANDOVER_SOURCE, HANDOVER_DESTINATION };

/* Every machine starts in NONE (state 0) and ends in DONE (state 1). */
enum { HANDOVER_NONE, HANDOVER_DONE };

enum handover_arbiter_state {
	/* unknown move: replies follow from the journal's record of the job */
	ARBITER_NONE = HANDOVER_NONE,
	/* over, the journal has no record of the move */
	ARBITER_DONE = HANDOVER_DONE,
	ARBITER_STARTING,   /* PREPARING is being written */
	ARBITER_PREPARING,  /* the destination prepares; the source knows nothing yet */
	ARBITER_MOVING,     /* the source dumps, the destination restores; no vote yet */
	ARBITER_DUMPED,     /* the source has voted: the destination has all it needs */
	ARBITER_READY,      /* the destination has voted, the source has not */
	ARBITER_DECIDING,   /* both have voted, COMMIT is being written */
	ARBITER_UNLOCKING,  /* committed; only the source has been told */
	ARBITER_COMMITTING, /* committed; neither has finished */
	ARBITER_KILLING,    /* committed, runs at the destination; the source has not finished */
	ARBITER_THAWING,    /* committed, gone from the source; the destination has not finished */
	ARBITER_ABORTING,   /* aborted; the source has not confirmed that the job goes on */
	ARBITER_STATES,
};

enum handover_source_state {
	/* not in this move: the copy, if any, runs */
	SOURCE_NONE = HANDOVER_NONE,
	SOURCE_DONE = HANDOVER_DONE,
	SOURCE_DUMPING,   /* before the vote: may give up */
	SOURCE_GIVING_UP, /* never voted, the guest was told to thaw: must not vote any more */
	SOURCE_DUMPED,    /* voted: frozen until told */
	SOURCE_KILLING,   /* committed: the guest was told to kill the frozen tree */
	SOURCE_THAWING,   /* aborted: the guest was told to thaw the tree */
	SOURCE_STATES,
};

enum handover_destination_state {
	/* nothing was restored by this move */
	DESTINATION_NONE = HANDOVER_NONE,
	DESTINATION_DONE = HANDOVER_DONE,
	DESTINATION_PREPARING, /* the new guest builds its container */
	DESTINATION_RESTORING, /* before the vote: may give up */
	DESTINATION_GIVING_UP, /* never voted, the guest was told to kill its copy */
	DESTINATION_READY,     /* voted: restored, frozen until told */
	DESTINATION_KILLING,   /* aborted: the guest was told to kill what it restored */
	DESTINATION_THAWING,   /* committed: the guest was told to let it run */
	DESTINATION_STATES,
};

/* The same numbers as MSG_MOVE_* in proto/mosix.proto. */
enum handover_msg {
	HANDOVER_MSG_PREPARE = 32,
	HANDOVER_MSG_PREPARED,
	HANDOVER_MSG_BEGIN,
	HANDOVER_MSG_DUMPED,
	HANDOVER_MSG_READY,
	HANDOVER_MSG_FAILED,
	HANDOVER_MSG_DECISION,
	HANDOVER_MSG_FINISHED,
	HANDOVER_MSG_QUERY,
	HANDOVER_MSG_PROGRESS,
};

/* The reports of a guest to its daemon about a move. */
enum handover_guest_event {
	HANDOVER_GUEST_PREPARED, /* destination: waits for images */
	HANDOVER_GUEST_PROGRESS,
	HANDOVER_GUEST_DUMPED,   /* source: frozen, all sent; it will wait for a command */
	HANDOVER_GUEST_READY,    /* destination: restored and frozen; it will wait for a command */
	HANDOVER_GUEST_FAILED,   /* source: the job runs again. Destination: nothing is left */
	HANDOVER_GUEST_FINISHED, /* the last command has been carried out */
	HANDOVER_GUEST_ENDED,    /* the job exited by itself */
	HANDOVER_GUEST_DIED,     /* the guest is gone; the daemon has emptied its cgroup */
};

/* Commands to the guest. They name the move; a guest ignores those of another move. */
enum handover_guest_command {
	HANDOVER_GUEST_BEGIN,  /* source: freeze, dump, send. Destination: prepare */
	HANDOVER_GUEST_COMMIT, /* source: kill the tree. Destination: thaw it */
	HANDOVER_GUEST_ABORT,  /* source: thaw the tree. Destination: kill it */
};

/* The state, on one node, of the copy that a move concerns. */
enum handover_copy {
	HANDOVER_COPY_UNKNOWN, /* its guest has not yet said hello to this daemon */
	HANDOVER_COPY_ABSENT,
	HANDOVER_COPY_STARTING,
	HANDOVER_COPY_RUNNING,
	HANDOVER_COPY_DUMPING,
	HANDOVER_COPY_DUMPED,
	HANDOVER_COPY_RESTORING,
	HANDOVER_COPY_READY,
	HANDOVER_COPY_ENDED,
};

struct handover_ref {
	uint64_t move; /* not 0; a home never reuses it, not even after a restart */
	uint64_t job;
	uint32_t gen; /* the generation that the move creates: the source's + 1 */
};

/* The journal's record of a job's one true copy. HANDOVER_PHASE_COMMIT changes it. */
struct handover_job {
	uint64_t job;
	uint32_t gen;  /* 0 = there is no such job, or it has ended */
	uint32_t node; /* where (job, gen) is */
	uint64_t move; /* the move that created gen; 0 = started there */
};

/* The phase of a job's move in the journal. Each job has one record, which the next replaces. */
enum handover_phase {
	HANDOVER_PHASE_NONE,
	HANDOVER_PHASE_PREPARING, /* the job's copy is the source's */
	HANDOVER_PHASE_COMMIT,    /* the job's copy is now (gen, destination, move) */
};

enum handover_event_kind {
	HANDOVER_START,     /* arbiter: a user or the balancer asks for the move */
	HANDOVER_RECOVER,   /* arbiter: phase from the journal; others: copy's state at init */
	HANDOVER_MESSAGE,   /* from node: msg, ref, commit, source, refused, text */
	HANDOVER_LINK_UP,   /* to node */
	HANDOVER_LINK_DOWN, /* to node */
	HANDOVER_NODE_DEAD, /* after LINK_DOWN: node is declared dead for good, and
			       what ran there is lost */
	HANDOVER_TIMER,
	HANDOVER_PERSISTED,
	HANDOVER_PERSIST_FAILED,
	HANDOVER_GUEST,     /* source, destination: guest, text, refused; of this very move */
	HANDOVER_COPY_GONE, /* arbiter: copy (ref.job, ref.gen) at node has ended or is gone */
	HANDOVER_ABORT,     /* arbiter: give up if still possible; text says why */
};

struct handover_event {
	enum handover_event_kind kind;
	uint32_t node;
	enum handover_msg msg;
	struct handover_ref ref;
	bool commit;    /* DECISION */
	bool source;    /* QUERY: of the source, not of the destination */
	bool refused;   /* FAILED: before anything was disturbed */
	bool has_locks; /* PROGRESS: the frozen job holds a file lock */
	enum handover_guest_event guest;
	enum handover_phase phase;
	enum cause cause;
	const char *text; /* may be NULL */
};

enum handover_action_kind {
	HANDOVER_PERSIST,   /* write phase with the machine's ref, source, destination; wait */
	HANDOVER_FORGET,    /* write HANDOVER_PHASE_NONE; before the job's next record */
	HANDOVER_SEND,      /* msg about the machine's ref to node; commit, source, refused */
	HANDOVER_TELL,      /* command to the guest of the copy */
	HANDOVER_TIMER_SET, /* in ms from now */
	HANDOVER_TIMER_CLEAR,
	HANDOVER_JOB,  /* fate: what has become of the job */
	HANDOVER_NOTE, /* ok, text: the one reply to the requester of the move */
};

enum handover_fate {
	HANDOVER_RUNS,  /* at node as gen: join the link, tell the deputy */
	HANDOVER_STAYS, /* continues undisturbed at node as gen */
	HANDOVER_ENDED, /* the end just reported by COPY_GONE is the job's end */
	HANDOVER_LOST,  /* text says why */
};

struct handover_action {
	enum handover_action_kind kind;
	uint32_t node;
	uint32_t gen;
	uint32_t ms;
	enum handover_msg msg;
	enum handover_guest_command command;
	enum handover_phase phase;
	enum handover_fate fate;
	bool commit;
	bool source; /* SEND: the participant involved is the source, not the destination */
	bool refused;
	bool ok;
	enum cause cause;
	const char *text; /* FAILED, LOST, NOTE: the reason for users; static, or the event's */
};

#define HANDOVER_ACTIONS_MAX 8

struct handover_actions {
	size_t count;
	struct handover_action list[HANDOVER_ACTIONS_MAX];
};

struct handover {
	enum handover_role role;
	unsigned int state;
	struct handover_ref ref;
	uint32_t home;
	uint32_t source;         /* known to the arbiter only; 0 = unknown move */
	uint32_t destination;    /* likewise */
	bool source_gone;        /* arbiter: the source's copy is gone, but its vote holds */
	bool has_locks;          /* arbiter: as the source has reported */
	bool over;               /* arbiter: the job has ended or is lost */
	enum handover_copy copy; /* source, destination: as found at init */
	struct handover_job job; /* arbiter: as found at init */
};

/*
 * Sets up an arbiter. @job is the journal's current record. @source and @destination are 0 for an
 * unknown move.
 */
void handover_arbiter_init(struct handover *m, uint32_t home, const struct handover_ref *ref,
			   const struct handover_job *job, uint32_t source, uint32_t destination);
/* Sets up a source. @copy is the state of the copy (ref->job, ref->gen - 1) on this node. */
void handover_source_init(struct handover *m, uint32_t home, const struct handover_ref *ref,
			  enum handover_copy copy);
/*
 * Sets up a destination. @copy is the state of the copy (ref->job, ref->gen) on this node,
 * whichever move made it.
 */
void handover_destination_init(struct handover *m, uint32_t home, const struct handover_ref *ref,
			       enum handover_copy copy);

/*
 * Handles one event. Returns 0, or HANDOVER_E_IGNORED if nothing has changed and @ret is empty.
 * Asserts on events that only a broken driver can send, such as a second HANDOVER_START or an
 * unrequested HANDOVER_PERSISTED.
 */
int handover_step(struct handover *m, const struct handover_event *ev,
		  struct handover_actions *ret);

/*
 * Returns true if @job names the copy that takes part in move @ref on @node, as its source or
 * destination. That copy must run, and any other must die. Only for moves without an arbiter.
 */
bool handover_is_current(const struct handover_job *job, const struct handover_ref *ref,
			 uint32_t node, bool source);

/*
 * Returns the state that GuestList reports for the copy in @m, a source or destination; it also
 * decides whether GuestKill applies. It comes from the machine because the guest may not have
 * carried out its last command yet. A copy without a machine has the state that its guest reports.
 */
enum handover_copy handover_listed_as(const struct handover *m);
/* True for a new destination that would refuse its move because an earlier attempt has a copy. */
bool handover_meets_leftover(const struct handover *m);

const char *handover_role_name(enum handover_role role);
const char *handover_state_name(enum handover_role role, unsigned int state);

#endif
