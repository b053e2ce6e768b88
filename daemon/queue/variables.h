/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells a job of the queue, through its environment, its number and what it has been granted. */
#ifndef MOSIX_DAEMON_QUEUE_VARIABLES_H
#define MOSIX_DAEMON_QUEUE_VARIABLES_H

#include "proto/mosix.pb-c.h"

struct node;

/* Replaces any that the caller has inherited from another job. Returns 0 or -ENOMEM. */
int variables_set(Mosix__JobSpec *s);
/* On the job's node: leads it to its GPUs and their driver. Returns the same. */
int variables_set_gpus(Mosix__JobSpec *s, bool is_nvidia);
/* The same for a part (parts.h) on @n, whose mosix-rshd gets the @key of its job. */
int variables_set_part(Mosix__JobSpec *s, const struct node *n, const char *key);
/* Tells MPI how many CPUs a job without parts has on @n. Returns the same. */
int variables_set_one_node(Mosix__JobSpec *s, const struct node *n);
/* Tells a job with parts its @nodes, its own first, and leads MPI to them. Returns the same. */
int variables_set_nodes(Mosix__JobSpec *s, const struct node *const *nodes, size_t count,
			const char *key);

#endif
