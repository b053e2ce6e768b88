/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the mounts of a container into the "/" of a job's own mount namespace. */
#ifndef MOSIX_JOB_CONTAINER_NAMESPACES_H
#define MOSIX_JOB_CONTAINER_NAMESPACES_H

#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"
#include "common/rights/namespace_owner.h"
#include "job/container/container.h"

/*
 * Works like cgroup_fork(), with a new user namespace for @owner besides those in @flags. The child
 * must call namespaces_enter() next.
 */
pid_t namespaces_fork(const struct namespace_owner *owner, const char *cgroup, uint64_t flags);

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
/* Lets process @pid, which waits at the other end of @sk, enter. Returns 0 or a negative errno. */
int namespaces_admit(const struct container *c, pid_t pid, int sk);
/*
 * Runs in the first process of new user, mount and PID namespaces, and waits on @sk for
 * namespaces_admit(). If the job's user is root, parts of /proc become read-only. Returns 0, or a
 * positive errno with the failed step in @ret_step.
 */
int namespaces_enter(const struct container *c, const struct container_start *s, int sk,
		     uint32_t *ret_step);

#endif
