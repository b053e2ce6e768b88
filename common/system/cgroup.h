/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Operations on the cgroups (v2) of jobs, for the daemon, guests and workers. The daemon owns a
 * delegated subtree. Each copy of a job has its own cgroup JOB.GEN there, which holds exactly the
 * processes of that copy. A cgroup is never reused after cgroup_kill(): see cgroup_fork().
 */
#ifndef MOSIX_COMMON_SYSTEM_CGROUP_H
#define MOSIX_COMMON_SYSTEM_CGROUP_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Gets the absolute path of the caller's cgroup, including the mount point. */
int cgroup_self(char *ret, size_t size);
/* Gets the cgroup of a process as the kernel names it, such as "/system.slice/…". */
int cgroup_name_of(pid_t pid, char *ret, size_t size);
/*
 * Turns the path or name of mosixd's service into that of mosix-jobs.service, which is shorter.
 * Returns false, and changes nothing, if @group is not where systemd puts that service by default.
 */
bool cgroup_to_jobs_unit(char *group);
/* Returns the rest of the cgroup @name after "@unit/jobs/", or NULL if it begins otherwise. */
const char *cgroup_rest_of_job(const char *name, const char *unit);

struct cgroup_path {
	char s[PATH_MAX];
};

/* Returns "@path/@name". A path that is too long becomes "", which names no file. */
struct cgroup_path cgroup_below(const char *path, const char *name);
int cgroup_write(const char *path, const char *name, const char *text);
/* Enables a controller for the cgroups directly below @path. */
int cgroup_enable(const char *path, const char *controller);
/* Opens the cgroup's file @name for reading. Returns the descriptor or a negative errno. */
int cgroup_open_file(const char *path, const char *name);
int cgroup_create(const char *path);
/* Removes the cgroup and all cgroups below it. Returns -EBUSY while they contain processes. */
int cgroup_remove(const char *path);
/* Moves a process (0 = the caller) into the cgroup. */
int cgroup_enter(const char *path, pid_t pid);
/*
 * Forks directly into the cgroup @path (NULL: the caller's) and into the new namespaces of @flags
 * (CLONE_NEW*). The child never runs outside them, and the 10 to 30 ms that cgroup_enter() can take
 * are saved. Returns 0 in the child. Returns the pid and a close-on-exec pidfd, or -errno, in the
 * parent.
 *
 * Linux kills such a child at once if cgroup.kill was written a different number of times in its
 * cgroup and in the caller's.
 */
pid_t cgroup_fork(const char *path, uint64_t flags, int *ret_pidfd);
/*
 * Freezes the cgroup and waits until the kernel reports it frozen; returns -ETIMEDOUT after
 * @timeout_ms. A fatal signal still kills a frozen process.
 */
int cgroup_freeze(const char *path, int timeout_ms);
int cgroup_thaw(const char *path);
/* True if a freeze was requested, even if the cgroup is not completely frozen yet. */
bool cgroup_is_freeze_requested(const char *path);
bool cgroup_is_frozen(const char *path);
/* Sends SIGKILL to every process in the cgroup, frozen or not, and waits until none is left. */
int cgroup_kill(const char *path, int timeout_ms);
/*
 * Stores up to @max pids. Returns the total number of processes, which may exceed @max, or -errno.
 */
int cgroup_pids(const char *path, pid_t *ret, int max);
int cgroup_cpu_usec(const char *path, uint64_t *ret);

#endif
