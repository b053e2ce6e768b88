/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Limits the resources that all jobs of one user may use on this node ([users] in mosixd.conf). If
 * any limit is set, the cgroups of a user's copies are created in jobs/user-UID, which carries the
 * limits, instead of in jobs. Root is never limited.
 */
#ifndef MOSIX_DAEMON_BASE_USER_CGROUP_H
#define MOSIX_DAEMON_BASE_USER_CGROUP_H

#include <stdint.h>

#include "common/err.h"
#include "common/system/cgroup.h"

struct mosixd;

/* True if a new copy of user @uid belongs in that user's cgroup, and not directly in jobs. */
bool user_is_limited(const struct mosixd *d, uint32_t uid);
struct cgroup_path user_cgroup_path(uint32_t uid);
/*
 * Creates the user's cgroup if it is missing, and makes sure that it has all limits. If that fails,
 * the node must refuse the copy. Logs the failure too; @e must not be NULL.
 */
int user_cgroup_prepare(struct mosixd *d, uint32_t uid, struct err *e);
/* Removes the user's cgroup if it is empty. */
void user_cgroup_remove_if_empty(uint32_t uid);
/* Applies the configured limits to the existing users' cgroups. Fails if one lacks a limit. */
int user_cgroups_update(struct mosixd *d, struct err *e);
/*
 * Gives the @cgroup of one copy the CPU time of @cpus, and @memory_mib without swap; 0 is no limit.
 * @uid is the user whose cgroup contains it, or 0. Returns 0, or a negative errno with @e set.
 */
int user_cgroup_limit_copy(const char *cgroup, uint32_t uid, uint32_t cpus, uint32_t memory_mib,
			   struct err *e);

#endif
