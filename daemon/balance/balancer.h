/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixd's balancer. It gathers the facts for the policy (policy/balance/balance.h) and carries out
 * the policy's decisions. Each node decides for the copies that run on it. For each move
 * it sends MoveRequest to the job's home and gets the result in MoveResult. The lower layers reach
 * the balancer through events; see subscriptions.c.
 */
#ifndef MOSIX_DAEMON_BALANCE_BALANCER_H
#define MOSIX_DAEMON_BALANCE_BALANCER_H

#include <stdint.h>

#include "common/err.h"

struct balance_view;
struct copy;
struct job_facts;
struct mosixd;
struct node;
struct node_facts;

int balancer_new(struct mosixd *d, struct err *e);
void balancer_free(struct mosixd *d);
/* Applies a changed configuration. */
void balancer_reload(struct mosixd *d);

/* Gets the facts by which balancing judges @n. Returns false if it is unreachable or unknown. */
bool balancer_node_facts(const struct node *n, struct node_facts *ret);
void balancer_job_facts(const struct copy *c, struct job_facts *ret);
/*
 * Builds the current view, which is valid until the next call of the balancer. It visits every copy
 * and every node. Returns 0 or -ENOMEM.
 */
int balancer_view(struct mosixd *d, struct balance_view *ret);
/*
 * Like balancer_view(), but leaves out most copies that rested at the last sample. So the view for
 * a start or an end takes no longer beside thousands of sleeping jobs.
 */
int balancer_view_short(struct mosixd *d, struct balance_view *ret);
typedef void copy_visitor(void *arg, const struct copy *c);
/* Visits the copies of that view. They include all that had less memory than they reserve. */
void balancer_visit_short(struct mosixd *d, copy_visitor *visit, void *arg);
/* Returns the runnable tasks outside the jobs and mosixd's processes, in 1/1000 and smoothed. */
uint32_t balancer_owner_tasks(struct mosixd *d);

/* True if a drain has no way to move the copy now. */
bool balancer_cannot_move(struct copy *c);
/*
 * Asks the home of @c to move it to node @to, because a waiting job needs its room. Returns 0,
 * -EBUSY while another automatic move leaves this node, -EPERM if the copy may not go there now, or
 * -ENOMEM. The move may still fail.
 */
int balancer_make_room(struct copy *c, uint32_t to);

extern const struct subscriptions balance_subscriptions;

#endif
