/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells which job a process belongs to, by its cgroup. PIDs are those of our namespace. */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_CALLERS_H
#define MOSIX_MFSFUSE_CLIENT_BASE_CALLERS_H

#include "mfsfuse/client/base/mounts.h"

/* Without this, no process belongs to a job. */
void callers_init(void);
/* Forgets old processes. Call it about once a second. */
void callers_expire(void);
/* Returns the job of the process, or 0. */
uint64_t caller_job(pid_t pid);
/* The same, with the generation of its copy. */
uint64_t caller_copy(pid_t pid, uint32_t *ret_generation);
/* True if the job of @pid has started on this node, or moved here, within the last @seconds. */
bool caller_job_is_new(pid_t pid, int seconds);
/* Calls @take for the cgroup of each copy on this node, until it returns true. */
void callers_each_job(bool (*take)(const char *cgroup, uint64_t job, void *unused));
/*
 * Returns true if the process belongs to a job whose home is @node. For pid 0, the kernel, returns
 * true if any such job runs here.
 */
bool caller_is_at_home(pid_t pid, uint32_t node);
/* Returns true if the caller is criu, dumping or restoring a job. */
bool request_is_from_criu(fuse_req_t req);

#endif
