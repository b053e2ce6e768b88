/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the processes that would leave in a split, and those of their root. */
#ifndef MOSIX_JOB_SPLIT_TREE_H
#define MOSIX_JOB_SPLIT_TREE_H

#include <stddef.h>
#include <sys/types.h>

#include "ckpt/state/grafted.h"

/* A process and its descendants; parents come before their children. */
struct tree {
	pid_t pids[GRAFTED_MAX];
	size_t count;
};

/* Returns false if @top is gone, or has too many descendants. */
bool tree_list(pid_t top, struct tree *ret);
bool tree_has(const struct tree *t, pid_t pid);
/*
 * Lists the processes of the root in @cgroup, and after them those that it has lent. Returns their
 * number or a negative errno. The caller frees *@ret in any case.
 */
int tree_list_family(const char *cgroup, pid_t **ret, int *ret_not_lent);

#endif
