/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether a job can move between two nodes, given their criu versions and CPUs. Moves,
 * balancing, explain and the restore of checkpoints all use this one check.
 */
#ifndef MOSIX_DAEMON_CLUSTER_COMPATIBILITY_H
#define MOSIX_DAEMON_CLUSTER_COMPATIBILITY_H

#include "ckpt/process/cpu_features.h"
#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct node;

/*
 * Returns 0 if a job that needs the features of @cpu (NULL: those of @from) can move from @from to
 * @to; -EAGAIN if too little is known yet; -ENOTSUP if it cannot. The message in @e names the
 * remedy.
 */
int compatibility_check(const struct node *from, const struct node *to, const struct cpu *cpu,
			struct err *e);
/* Does the same for images that node @from has saved. node_info(@to) must not be NULL. */
int compatibility_check_saved(const Mosix__NodeInfo *from, const struct node *to,
			      const struct cpu *cpu, struct err *e);

#endif
