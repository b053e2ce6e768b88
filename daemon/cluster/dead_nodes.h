/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the other parts when a node has been lost for too long. A node is lost when there is no
 * link to it and gossip considers it neither alive nor suspect. With G = [cluster] grace seconds:
 *
 * - A copy is frozen G after its home was lost, and killed after 2 G. It resumes if home returns in
 *   between and confirms that the copy is still the job.
 * - Home reports a job as lost to its deputy 2 G + 10 s after the job's node was lost. By then the
 *   copy is dead even if only the network failed.
 * - Detached jobs have no deputy that could die with the home. They stay frozen for a week, and
 *   their home waits for them just as long, unless it can recover them from a checkpoint.
 */
#ifndef MOSIX_DAEMON_HOME_DEAD_NODES_H
#define MOSIX_DAEMON_HOME_DEAD_NODES_H

struct mosixd;
struct node;

/* Updates the timers and publishes node_lost and node_given_up. Runs at each gossip step. */
void dead_nodes_tick(struct mosixd *d);
bool node_is_lost(const struct node *n);
/* Returns true if @n has been lost for so long that even detached jobs are given up. */
bool node_is_lost_for_good(const struct node *n);

#endif
