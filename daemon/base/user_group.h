/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Limits the resources that all jobs of one user may use on this node ([users] in mosixd.conf). If
 * any limit is set, the cgroups of a user's copies are created in jobs/user-UID, which carries the
 * limits, instead of in jobs. Root is never limited.
 */
#ifndef MOSIX_DAEMON_BASE_USER_GROUP_H
#define MOSIX_DAEMON_BASE_USER_GROUP_H

#include <stdbool.h>
#include <stdint.h>

struct mosixd;

/* Creates the user's cgroup if limits apply. Returns false if none apply or creation fails. */
bool user_group_make(struct mosixd *d, uint32_t uid);
/* Removes the user's cgroup if it is empty. */
void user_group_remove_if_empty(struct mosixd *d, uint32_t uid);
/* Applies the limits of a reloaded configuration to the existing users' cgroups. */
void user_groups_reload(struct mosixd *d);

#endif
