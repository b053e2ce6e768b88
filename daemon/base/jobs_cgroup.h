/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cgroup "jobs", which holds the cgroups of all copies on this node.
 *
 * It lies in mosix-jobs.service, at the top of the hierarchy, where its weight counts against the
 * owner's programs, and each copy has its own memory cgroup. It lies in mosixd's own service if
 * that unit does not run, or if the administrator has limited mosixd's. Only one of the two
 * exists at a time.
 */
#ifndef MOSIX_DAEMON_BASE_JOBS_CGROUP_H
#define MOSIX_DAEMON_BASE_JOBS_CGROUP_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/*
 * Takes over the group of an earlier daemon, or makes one. @service and @service_name are the path
 * and the kernel's name of mosixd's cgroup. Returns 0 or a negative errno.
 */
int jobs_cgroup_init(const char *service, const char *service_name, struct err *e);
/* Ends the effect of jobs_cgroup_set_weight() and jobs_cgroup_set_ceiling(). */
void jobs_cgroup_done(void);

/*
 * Call it before a copy starts. It remakes a group that is gone, and if @is_unused it also moves
 * the group to its best place. Returns a negative errno if that fails.
 */
int jobs_cgroup_prepare(bool is_unused, struct err *e);

/* The text changes when the group moves, but the pointer stays valid. */
const char *jobs_cgroup_path(void);
/* Writes the path of the group in which mosix-jobs.service runs. Returns false if it does not. */
bool jobs_cgroup_find_anchor(char *ret, size_t size);
/* Returns the rest of a process's cgroup @name after "jobs/", or NULL if it is not in a job. */
const char *jobs_cgroup_rest(const char *name);
/* True if each copy is to have its own memory cgroup. */
bool jobs_cgroup_counts_memory(void);
/* False if systemd could not restart mosixd once @controller is enabled for the jobs. */
bool jobs_cgroup_may_enable(const char *controller);

/* Sets the cpu.weight of all jobs together, if the group's place allows that. */
void jobs_cgroup_set_weight(uint32_t weight);
bool jobs_cgroup_gives_way(void);
/*
 * Makes the jobs swap their own pages, and not the owner's, once they have @bytes or what they have
 * now. The ceiling only rises, until 0 removes it. It yields to jobs that the kernel cannot swap.
 */
void jobs_cgroup_set_ceiling(uint64_t bytes);

#endif
