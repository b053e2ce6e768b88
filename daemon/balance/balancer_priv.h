/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The balancer's state, and the functions that only the files of daemon/balance/ use. */
#ifndef MOSIX_DAEMON_BALANCE_BALANCER_PRIV_H
#define MOSIX_DAEMON_BALANCE_BALANCER_PRIV_H

#include <ev.h>
#include <stdint.h>

#include "daemon/balance/balancer.h"
#include "daemon/copies/copies.h"
#include "policy/balance/balance.h"
#include "policy/balance/load.h"
#include "proto/mosix.pb-c.h"

struct job;

/* A move that this node has asked a home for and is waiting on. */
struct asked_move {
	uint64_t job;
	uint32_t gen, to;
	uint32_t memory; /* MiB */
	enum balance_reason reason;
	int64_t since_usec;
};

struct balancer {
	struct balance *policy;
	struct ev_timer timer;
	struct asked_move asked[BALANCE_MOVES_MAX];
	size_t asked_count;
	const struct copy **listed; /* the copies of a short view */
	size_t listed_count, listed_max;
	bool is_list_complete; /* false before the first sample, and without memory */
	/* The arrays that the view points to, reused for each view. */
	struct node_facts *nodes;
	struct job_facts *jobs;
	size_t node_max, job_max;
	struct load_views owner; /* see balancer_owner_tasks() */
	unsigned int age_factor; /* 1 except in tests */
	int64_t splits_until_ms; /* see SPLIT_LOAD_MS */
};

/* balancer.c */
/* Schedules a decision for the next turn of the loop. Call it when a job may have to leave. */
void balancer_decide_soon(struct mosixd *d);
/* Restarts the timer that decides once a second; it stops while the node has no copies. */
void balancer_on_copy_added(struct copy *c);
void balancer_on_copy_removed(struct copy *c);
void balancer_on_link_down(struct node *n);
/* Learns from a successful move of this home's job that this balancer did not decide. */
void balancer_on_move_measured(struct mosixd *d, uint64_t total_usec, uint64_t bytes);
/* Handles home's reply to our MoveRequest. Returns -EPROTO if it is invalid. */
int balancer_on_move_result(struct mosixd *d, uint32_t from, Mosix__MoveResult *m);
/* Returns true if the copy has to leave because this node is drained or its memory runs out. */
bool balancer_is_urgent(struct copy *c);
/* Returns true if this node has asked for the copy's move to @to, and could do without. */
bool balancer_keeps_listener(struct copy *c, uint32_t to);
/* Returns true, and fills in @why, if the copy may not move or has failed to move @tries times. */
bool balancer_is_stuck(const struct copy *c, uint32_t tries, char why[ERR_MAX]);
/* Returns the seconds until the copy's failed move may be retried, or 0 if it may be now. */
uint32_t balancer_pause_s(const struct copy *c);
/* Forgets all failed moves, so that every copy may be tried again at once. */
void balancer_clear_pauses(struct mosixd *d);
/* Fills in the decision that would be made about the copy now. @ret points into @text. */
void balancer_explain_copy(struct copy *c, Mosix__Decision *ret, char text[ERR_MAX]);

/* placement.c */
/* Chooses the node for a new job. Returns 0, or a negative errno and a message in @e. */
int balancer_place_job(struct mosixd *d, const Mosix__JobStart *m, uint32_t *ret,
		       struct balance_decision *ret_decision, struct err *e);
void balancer_on_place_refused(struct mosixd *d, uint64_t job, uint32_t node);
void balancer_on_child_crowded(struct job *j);
void balancer_on_job_dropped(struct job *j);
/* Admits a job that a balancer sends here. Returns 0, or a negative errno and a message in @e. */
int balancer_admit_job(struct mosixd *d, const struct job_facts *j, uint32_t claimed,
		       struct err *e);
/* Replaces the runnable tasks in @facts by the number that this node reports to node @to. */
void balancer_describe_load(struct mosixd *d, uint32_t to, struct node_facts *facts);

/* stay_reasons.c */
/*
 * Returns true, and fills in @why, if a copy that is not stuck cannot leave yet. Returns false if
 * it is leaving or only waits for its turn.
 */
bool balancer_is_waiting(struct copy *c, char why[ERR_MAX]);

/* view.c */
void balancer_on_sampled(struct mosixd *d);
/* Add a new copy to the short views, and take it out before it is freed. */
void balancer_list_copy(const struct copy *c);
void balancer_unlist_copy(const struct copy *c);
/* Like balancer_view_short(), for this node and its copies only. */
int balancer_view_self(struct mosixd *d, struct balance_view *ret);
/* Returns the MoveRequest about a copy whose reply this node is waiting for, or NULL. */
struct asked_move *balancer_find_asked(struct balancer *b, struct copy_key copy);

#endif
