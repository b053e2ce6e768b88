/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What becomes of jobs when a node dies, [cluster] grace seconds being G:
 *
 * - G after a guest's home was lost its copy is frozen, after 2 G it is killed. When home comes
 *   back in between and says that the copy is still the job, it goes on.
 * - 2 G + 10 s after the node where a job runs was lost, home reports the job lost to its deputy.
 *   By then the copy is dead even if it was only the network that failed.
 * - Detached jobs have no deputy that could die with the home. They stand still for a week, and
 *   their home waits for them as long, unless it can recover them from a checkpoint.
 *
 * A node is lost when there is no link to it and gossip does not have it alive.
 */
#ifndef MOSIX_DAEMON_HOME_DEAD_NODES_H
#define MOSIX_DAEMON_HOME_DEAD_NODES_H

#include <stdbool.h>

struct mosixd;
struct node;

/* Each step of gossip. */
void dead_nodes_tick(struct mosixd *d);
/* Has it been away for so long that nobody waits for the detached jobs on it any more? */
bool dead_nodes_is_for_good(const struct node *n);

#endif
