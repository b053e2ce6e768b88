/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cgroup subtree that is delegated to mosixd: main (the daemon) and guests (guest and worker
 * processes, and the programs of /mfs). The copies' cgroups are in daemon/base/jobs_cgroup.h.
 */
#ifndef MOSIX_DAEMON_BASE_CGROUPS_H
#define MOSIX_DAEMON_BASE_CGROUPS_H

#include <stddef.h>

#include "common/err.h"

#define CGROUP_PATH_MAX 512

struct mosixd;

/* Finds the subtree, creates its groups and moves this process into main. */
int cgroups_init(struct mosixd *d, struct err *e);
/* systemd-oomd chooses among the innermost groups, which ManagedOOMPreference does not reach. */
void cgroups_hide_from_oomd(const char *path);

#endif
