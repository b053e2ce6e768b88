/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which two nodes can exchange jobs: the one answer that migrate, balancing and explain share. */
#ifndef MOSIX_DAEMON_CLUSTER_COMPATIBILITY_H
#define MOSIX_DAEMON_CLUSTER_COMPATIBILITY_H

#include "ckpt/process/cpu_features.h"
#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct node;

/* 0 if a job can move between them that relies on the features of @cpu (NULL: those of @from).
 * -EAGAIN: not enough is known yet; -ENOTSUP: never. The sentence names the remedy. */
int exchange_check(const struct node *from, const struct node *to, const struct cpu *cpu,
		   struct err *e);
/* The same for images that the node @from has saved. Something must be known of @to. */
int exchange_check_saved(const Mosix__NodeInfo *from, const struct node *to, const struct cpu *cpu,
			 struct err *e);

#endif
