/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves of jobs: drives the state machines of policy/handover/handover.h for each role that this
 * node has in a move - arbiter (the job's home), source, destination - and performs what they say.
 */
#ifndef MOSIX_DAEMON_MOVES_MOVE_H
#define MOSIX_DAEMON_MOVES_MOVE_H

#include "common/err.h"
#include "common/net/channel.h"
#include "policy/handover/handover.h"
#include "proto/mosix.pb-c.h"
#include <stdbool.h>
#include <stdint.h>

struct guest;
struct job;
struct mosixd;
struct move;
struct node;
struct requester;

int moves_new(struct mosixd *d);
void moves_free(struct mosixd *d);

/* ---- arbiter */

/* Checks what can be checked here and starts; the answer goes to @who. 0 or negative. While the
 * source of an earlier move is still being cleaned up, or a link has to be made first, it waits
 * some seconds for that. */
int move_start(struct job *j, struct node *target, const struct requester *who, struct err *e);
/* The job ends: its next move will not be. */
void move_unwanted(struct job *j);
void move_abort(struct job *j, const char *why);
/* Ends the move that a user has asked for, unless the job stands still already. 0 or negative. */
int move_cancel(struct job *j, struct err *e);
/* Nobody waits any more for the node on which the moving job is. @j may be gone afterwards. */
void move_node_dead(struct job *j);
void move_recover_arbiter(struct job *j);
/* A copy of a job with an arbiter has ended (@m) or is missing (NULL). */
void move_copy_gone(struct job *j, uint32_t node, uint32_t gen, const Mosix__GuestExited *m);

/* ---- source and destination */

/* Adds the copy's move to the report for home. The state machine may know more than the guest. */
void move_describe_copy(struct guest *g, Mosix__GuestHello *report);
/* A frame about a move from a guest process. 0 or negative. */
int move_on_guest_frame(struct guest *g, const struct chan_frame *f);
/* The job exited by itself. */
void move_guest_ended(struct guest *g);
/* The guest process is gone and nothing is left of the copy. */
void move_guest_died(struct guest *g);
/* It has dialled back and told its state. */
void move_guest_back(struct guest *g);

/* ---- all: from a node. Negative = not valid. */

int moves_on_ask(struct mosixd *d, uint32_t from, Mosix__MoveAsk *m);
int moves_on_prepare(struct mosixd *d, uint32_t from, Mosix__MovePrepare *m);
int moves_on_prepared(struct mosixd *d, uint32_t from, Mosix__MovePrepared *m);
int moves_on_begin(struct mosixd *d, uint32_t from, Mosix__MoveBegin *m);
/* DUMPED, READY, FINISHED, QUERY */
int moves_on_ref(struct mosixd *d, uint32_t from, uint16_t type, Mosix__MoveRef *m);
int moves_on_failed(struct mosixd *d, uint32_t from, Mosix__MoveFailed *m);
int moves_on_decision(struct mosixd *d, uint32_t from, Mosix__MoveDecision *m);
int moves_on_progress(struct mosixd *d, uint32_t from, Mosix__MoveProgress *m);

void moves_node_up(struct node *n);
void moves_node_down(struct node *n);
/* A move may wait for that link: it is there, or could not be made. */
void moves_link_up(struct node *n);
void moves_link_failed(struct node *n);
/* What runs there is lost for good: of moving jobs those of job_waits_for_node() if @detached,
 * else the others. */
void moves_node_dead(struct node *n, bool detached);

extern const struct subscriptions moves_subscriptions;

#endif
