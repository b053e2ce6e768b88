/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Limits the resources that all jobs of one user may use on this node ([users] in mosixd.conf). If
 * any limit is set, the cgroups of a user's copies are created in jobs/user-UID, which carries the
 * limits, instead of in jobs. Root is never limited.
 */
#ifndef MOSIX_DAEMON_BASE_USER_CGROUP_H
#define MOSIX_DAEMON_BASE_USER_CGROUP_H

#include <stdbool.h>
#include <stdint.h>

struct mosixd;

/*
 * Returns true if a new copy of user @uid belongs in that user's cgroup, which is created if it is
 * missing. Otherwise the copy belongs directly in jobs and runs without limits: that is the rule
 * for root and if no limit is set, and the fallback (logged here) if the cgroup cannot be created.
 */
bool user_cgroup_prepare(struct mosixd *d, uint32_t uid);
/* Removes the user's cgroup if it is empty. */
void user_cgroup_remove_if_empty(struct mosixd *d, uint32_t uid);
/* Applies the limits of a reloaded configuration to the existing users' cgroups. */
void user_cgroups_reload(struct mosixd *d);

#endif
