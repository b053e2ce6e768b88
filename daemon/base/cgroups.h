/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cgroup subtree that is delegated to mosixd: main (the daemon), guests (guest and worker
 * processes) and jobs/HOME.SEQ.GEN (the copies, created by their guests). Controllers stay off
 * unless users have limits (daemon/base/user_cgroup.h).
 */
#ifndef MOSIX_DAEMON_BASE_CGROUPS_H
#define MOSIX_DAEMON_BASE_CGROUPS_H

#include <stddef.h>

#include "common/err.h"

#define CGROUP_PATH_MAX 512

struct mosixd;

/* Finds the subtree, creates its groups and moves this process into main. */
int cgroups_init(struct mosixd *d, struct err *e);

#endif
