/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns the mounts of a container into the "/" of a job's own mount namespace. The job's first
 * process does that itself, or it enters *ready* namespaces that the guest has made in advance.
 *
 * A ready container has no PID namespace, and so no /proc: its first process would have to move
 * into the job's cgroup later, which takes longer than a whole start.
 */
#ifndef MOSIX_JOB_CONTAINER_NAMESPACES_H
#define MOSIX_JOB_CONTAINER_NAMESPACES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"
#include "job/container/container.h"

/* The steps at which entering a container can fail. Mount N is reported as STEP_MOUNT + N. */
enum container_step {
	STEP_ROOT = 1,
	STEP_PROC,
	STEP_PIVOT,
	STEP_HOSTNAME,
	STEP_STDIO,
};
#define STEP_MOUNT 1000u

/* Gives the new user namespace of process @pid all users and groups of this node. */
int namespaces_map_users(pid_t pid, struct err *e);
/*
 * Runs in the first process of new user, mount and PID namespaces. If the job's user is root, parts
 * of /proc become read-only. Returns 0, or a positive errno with the failed step in @ret_step.
 */
int namespaces_enter(const struct container *c, const struct container_start *s,
		     uint32_t *ret_step);

/* Makes the user and mount namespaces for one job in @c. Returns 0 or a negative errno. */
int namespaces_make_ready(struct ready_namespaces **ret, const struct container *c);
struct ready_namespaces *namespaces_free(struct ready_namespaces *n);
/* True once after each change of their mounts: Linux drops one whose mount point has gone. */
bool namespaces_poll_change(const struct ready_namespaces *n);
/* Moves the caller, which must have one thread, into their user namespace. Returns 0 or -errno. */
int namespaces_join_ready(const struct ready_namespaces *n);
/* Like namespaces_enter(), for that caller's child in a new PID namespace, and for @s->ready. */
int namespaces_enter_ready(const struct container_start *s, uint32_t *ret_step);

#endif
