/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves of jobs, as the rest of mosixd sees them. This folder drives one state machine
 * (policy/handover/handover.h) for each role that the node has in a move: arbiter (the job's home),
 * source or destination. The lower layers reach it through events; see subscriptions.c.
 */
#ifndef MOSIX_DAEMON_MOVES_MOVE_H
#define MOSIX_DAEMON_MOVES_MOVE_H

#include "common/err.h"

struct job;
struct mosixd;
struct node;
struct requester;

/* move.c */

void moves_free(struct mosixd *d);

/* arbiter.c */

/*
 * Checks that @j, a job of this home, can move to @target, and starts the move; @who gets the
 * result. If an earlier move is still being cleaned up or a link is missing, the move is queued for
 * some seconds. Returns 0, or a negative errno and a message in @e.
 */
int move_start(struct job *j, struct node *target, const struct requester *who, struct err *e);
/* Cancels a user's move, unless it has already frozen the job. Returns 0 or a negative errno. */
int move_cancel(struct job *j, struct err *e);

/* subscriptions.c */

extern const struct subscriptions moves_subscriptions;

/* A child can spread only at home. These bring it there, but seldom, and say nothing if they fail.
 */
bool pull_may_spread(const struct job *j);
void pull_to_spread(struct job *j);

#endif
