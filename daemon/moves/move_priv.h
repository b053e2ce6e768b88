/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Types and functions that only the files of daemon/moves/ use. */
#ifndef MOSIX_DAEMON_MOVES_MOVE_PRIV_H
#define MOSIX_DAEMON_MOVES_MOVE_PRIV_H

#include <ev.h>
#include <stdint.h>
#include <utlist.h>

#include "common/net/channel.h"
#include "common/net/cluster_key.h"
#include "common/net/preamble.h"
#include "common/step_times.h"
#include "daemon/cluster/requester.h"
#include "daemon/moves/move.h"
#include "policy/handover/handover.h"
#include "proto/mosix.pb-c.h"

struct copy;

/* A balancer's request to move a job. The job owns it until the move ends. */
struct move_request {
	uint32_t from;   /* the node that asked */
	uint32_t demand; /* runnable tasks of the job, in 1/1000 */
	uint64_t memory; /* bytes */
	Mosix__Decision decision;
};

/* An event that arose while the machine was handling another one. */
struct move_event {
	struct handover_event ev;
	char text[ERR_MAX];
	struct move_event *next;
};

/* This node's role in one move: a state machine and the data that its actions need. */
struct move {
	struct mosixd *d;
	struct handover machine;
	struct ev_timer timer;
	struct move_event *events;
	bool handling_events;
	struct move *prev, *next; /* in d->moves; unused if the machine only replies */
	bool listed;

	/* arbiter */
	struct job *job; /* NULL if the machine only replies */
	struct requester who;
	uint8_t token[PREAMBLE_TOKEN];
	uint8_t key[KEY_SIZE];
	char harm[ERR_MAX];                             /* warnings for mosix-run */
	const Mosix__GuestExited *exit_report;          /* set only while its event is handled */
	int64_t started_usec, frozen_usec, dumped_usec; /* by clock_usec(); 0 = not yet */
	uint64_t bytes;                                 /* sent so far */
	bool refused;                                   /* by the destination */
	struct {
		struct steps home;
		struct remote_steps {
			struct steps steps; /* times by that node's clock */
			int64_t offset;     /* add this to get our clock's time */
		} source, destination;
	} steps;

	/* source, destination */
	Mosix__MoveBegin *begin;        /* set only while its event is handled */
	Mosix__MovePrepare *prepare;    /* likewise */
	const struct chan_frame *frame; /* from the guest; likewise */
	Mosix__MovePrepare *delayed;    /* until the copy of an earlier attempt is gone */
	enum handover_guest_command last_guest_command;
};

/* Names the move of @mv in any move message @m. */
#define PUT_REF(m, mv)                                           \
	do {                                                     \
		(m).has_move = (m).has_job = (m).has_gen = true; \
		(m).move = (mv)->machine.ref.move;               \
		(m).job = (mv)->machine.ref.job;                 \
		(m).gen = (mv)->machine.ref.gen;                 \
	} while (0)

/* move.c */
struct move *move_new(struct mosixd *d);
/* Adds @mv to the list that move_find() searches. */
void move_register(struct move *mv);
struct move *move_find(struct mosixd *d, enum handover_role role, uint32_t home, uint64_t move);
/* Delivers @m again in a moment, unless an event ends @mv first. Returns false without memory. */
bool move_delay(struct move *mv, const Mosix__MovePrepare *m);
/* Handles @ev and any events that result from it. May free @mv. */
void move_step(struct move *mv, const struct handover_event *ev);
/* Returns "Move 1:17 of job 1.5 (source)" or the like, in a static buffer. */
const char *move_title(const struct move *mv);
void moves_on_link_up(struct node *n);
void moves_on_link_down(struct node *n);
/*
 * Tells the moves that the copies on @n are lost for good. If @detached, it tells only the moves
 * whose job has waited for @n (job_waits_for_node()); otherwise only the others.
 */
void moves_on_node_given_up(struct node *n, bool detached);
/* Stops waiting for the dead node on which the moving job @j runs. */
void move_abandon(struct job *j);

/* arbiter.c */
/* Returns true if the job's current move is automatic rather than a user's request. */
bool move_is_automatic(const struct job *j);
/* Aborts the job's current move, if that is still possible. */
void move_abort(struct job *j, enum cause cause, const char *why);
/* Resumes the move that an earlier daemon left in the job's record. */
void arbiter_recover(struct job *j);
/* Tells the arbiter that a copy of its job has ended, as @m reports, or is missing (@m is NULL). */
void arbiter_on_copy_gone(struct job *j, uint32_t node, uint32_t gen, const Mosix__GuestExited *m);
/* These four perform the machine's actions: PERSIST, FORGET, JOB and NOTE. */
int arbiter_persist(struct move *mv, enum handover_phase phase);
void arbiter_forget(struct move *mv);
void arbiter_apply_fate(struct move *mv, const struct handover_action *a);
void arbiter_report_result(struct move *mv, const struct handover_action *a);
/* Detaches the finished @mv from its job, and starts the job's queued move. */
void arbiter_release_job(struct move *mv);
/*
 * Returns the machine for a message about @ref. For an unknown move, creates a machine that only
 * replies. Returns NULL if memory is short or if home is still looking for the job after a reboot.
 */
struct move *arbiter_for(struct mosixd *d, const struct handover_ref *ref);

/* queue.c: a job's queued move; there is at most one */
/*
 * Queues a move that starts once the link to @link is up or, if @link is NULL, once the job's
 * current move is over. Returns 0 or -ENOMEM.
 */
int move_queue_add(struct job *j, const struct node *target, const struct requester *who,
		   struct node *link, struct err *e);
/* Cancels the queued move, which must exist, and reports the error to its requester. */
void move_queue_fail(struct job *j, int error, enum cause cause, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
bool move_queue_is_automatic(const struct job *j);
/* Starts the queued move, if there is one. Call it when the wait is over. */
void move_queue_start(struct job *j);
/* These start or fail the moves that wait for the link to @n. */
void move_queue_on_link_ready(struct node *n);
void move_queue_on_link_failed(struct node *n);
/* Fails the queued move of a job that has ended. */
void move_queue_on_job_dropped(struct job *j);

/* automatic.c */
/* Handles a balancer's request to move a job of this home. Returns -EPROTO if it is invalid. */
int moves_on_request(struct mosixd *d, uint32_t from, Mosix__MoveRequest *m);
/* Reports the result of an automatic move to the node that asked for it, or to the bring. */
void automatic_move_ended(struct move *mv, bool ok, const struct err *why, uint64_t total_usec);
/* Reports that a queued automatic move has failed before it could start. */
void automatic_move_refused(struct job *j, const struct requester *who, int error,
			    const struct err *why);

/* pull.c */
/* Handles the request of a job's tether. Returns -EPROTO if it is invalid. */
int moves_on_pull(struct mosixd *d, uint32_t from, Mosix__Pull *m);
/* True if the pull is for a queued job that listens on a free port. Home must have room for it. */
bool pull_needs_room(const struct job *j);
/* Notes how a move for the tether has ended. */
void pull_ended(struct job *j, bool moved, const struct err *why);

/* participant.c: source and destination */
void participant_command_guest(struct move *mv, enum handover_guest_command command);
/* Repeats the decision @commit to the guest, if that was the last command it was sent. */
void participant_repeat_decision(struct move *mv, bool commit);
struct move *participant_for(struct mosixd *d, enum handover_role role,
			     const struct handover_ref *ref);
/* Adds the copy's move to the report for home. The state machine may know more than the guest. */
void participant_describe_copy(struct copy *c, Mosix__GuestHello *report);
/* Handles a guest's frame about a move. Returns -EPROTO if it is invalid. */
int participant_on_guest_frame(struct copy *c, const struct chan_frame *f, const void *m);
/* daemon/base/events.h describes these three events. */
void participant_on_copy_exited(struct copy *c);
void participant_on_guest_died(struct copy *c);
void participant_on_guest_reconnected(struct copy *c);

/* receive.c: acts on a valid @m. */
void move_prepare(struct mosixd *d, Mosix__MovePrepare *m);
/* Handlers for messages from nodes. Each returns -EPROTO if its message is invalid. */
int moves_on_prepare(struct mosixd *d, uint32_t from, Mosix__MovePrepare *m);
int moves_on_prepare_result(struct mosixd *d, uint32_t from, Mosix__MovePrepareResult *m);
int moves_on_begin(struct mosixd *d, uint32_t from, Mosix__MoveBegin *m);
/* Handles MOVE_DUMPED, MOVE_READY, MOVE_FINISHED and MOVE_QUERY. */
int moves_on_ref(struct mosixd *d, uint32_t from, uint16_t type, Mosix__MoveRef *m);
int moves_on_failed(struct mosixd *d, uint32_t from, Mosix__MoveFailed *m);
int moves_on_decision(struct mosixd *d, uint32_t from, Mosix__MoveDecision *m);
int moves_on_progress(struct mosixd *d, uint32_t from, Mosix__MoveProgress *m);
int moves_on_signals(struct mosixd *d, uint32_t from, Mosix__MoveSignals *m);
int moves_on_signals_order(struct mosixd *d, uint32_t from, Mosix__MoveSignals *m);

/* timing.c */
struct move_steps_reply {
	Mosix__MoveStep steps[3 * STEPS_MAX], *list[3 * STEPS_MAX];
};
/* Records the steps that @node, the source or destination, reports in @m. */
void move_steps_record(struct move *mv, uint32_t node, const Mosix__MoveProgress *m);
/* Adds the steps of all three nodes to @m, which then points into @buf and @mv. */
void move_steps_reply(const struct move *mv, struct move_steps_reply *buf, Mosix__Reply *m);

/* send.c */
void move_send(struct move *mv, const struct handover_action *a);

#endif
