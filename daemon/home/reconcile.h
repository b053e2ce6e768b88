/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the copies that the nodes have with those that home expects. */
#ifndef MOSIX_DAEMON_HOME_RECONCILE_H
#define MOSIX_DAEMON_HOME_RECONCILE_H

#include "daemon/home/jobs.h"

int jobs_on_list(struct mosixd *d, uint32_t from, Mosix__GuestList *m);
/* Reconciles one copy from a node's list with the journal. */
int job_reconcile_copy(struct mosixd *d, uint32_t from, Mosix__GuestHello *h);
/*
 * Ends the jobs on the dead node @n as lost: those for which job_waits_for_node() equals @detached.
 * Skips jobs that are in a move, which moves/ handles.
 */
void jobs_node_dead(struct node *n, bool detached);
/* Returns true for a detached job that cannot be recovered, and so waits for its dead node. */
bool job_waits_for_node(const struct job *j);
/* Marks the links that the jobs of this home need. */
void jobs_mark_links(struct mosixd *d);

#endif
