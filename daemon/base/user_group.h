/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the jobs of one user may take of this node together ([users] in mosixd.conf). Where
 * something is limited, the control groups of a user's copies are made in jobs/user-UID, which has
 * the limits, and not in jobs. Root has none.
 */
#ifndef MOSIX_DAEMON_BASE_USER_GROUP_H
#define MOSIX_DAEMON_BASE_USER_GROUP_H

#include <stdbool.h>
#include <stdint.h>

struct mosixd;

/* Makes the user's group if there shall be one. False: none is needed, or possible. */
bool user_group_make(struct mosixd *d, uint32_t uid);
/* Removes it if nothing is in it any more. */
void user_group_tidy(struct mosixd *d, uint32_t uid);
/* Gives those that are there the limits of a new configuration. */
void user_groups_reload(struct mosixd *d);

#endif
