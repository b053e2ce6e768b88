/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether a job can move between two nodes, given their criu versions and CPUs. Moves,
 * balancing, explain and the restore of checkpoints all use this one check. Also decides whether
 * a new job can start on a node, given that its program may be built for the CPU of its home.
 */
#ifndef MOSIX_DAEMON_CLUSTER_COMPATIBILITY_H
#define MOSIX_DAEMON_CLUSTER_COMPATIBILITY_H

#include "ckpt/process/cpu_features.h"
#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct mosixd;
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

/* True if @to is known to save other registers than @cpu. It may refuse such a job. */
bool compatibility_changes_registers(const struct cpu *cpu, const struct node *to);
/* True for such a node, and for one of another maker. The job's results may differ there. */
bool compatibility_is_other_kind(const struct cpu *cpu, const struct node *to);
/* True for such a node, unless it is this home, or the job's user or home has agreed to those. */
bool compatibility_lacks_consent(const Mosix__JobSpec *s, const struct cpu *cpu,
				 const struct node *to);

/* Returns the hash of this node's CPU features, which is never 0 (unknown). */
uint32_t compatibility_own_class(const struct mosixd *d);

/* The instructions that a new job needs on its node, compared with those of this node. */
enum cpu_need { CPU_NEED_NOTHING, CPU_NEED_AT_LEAST, CPU_NEED_SAME };

/* True if @n is known to meet @need. If only a link can tell, dials @n and returns false. */
bool compatibility_can_start(struct node *n, enum cpu_need need);
/* True if @n is known to lack instructions of this node. @list then names some. */
bool compatibility_lacks_instructions(const struct node *n, char list[CPU_LIST_MAX]);

#endif
