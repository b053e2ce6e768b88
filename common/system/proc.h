/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What /proc says of a process. All return 0 or a negative errno: -ESRCH when it is gone.
 */
#ifndef MOSIX_COMMON_SYSTEM_PROC_H
#define MOSIX_COMMON_SYSTEM_PROC_H

#include <stdint.h>
#include <sys/types.h>

struct proc_stat {
	char state; /* as in /proc/PID/stat: R, S, T, Z, … */
	pid_t parent;
	uint64_t faults; /* times that it has waited for a page of its memory */
	uint64_t start;  /* clock ticks since boot: with the number it names a process for good */
	int cpu;         /* where it runs, or ran last */
};

/* Its file @name in /proc, of 64 KiB at most. free() it. */
int proc_read(pid_t pid, const char *name, char **ret);
/* Opens its file @name in /proc for reading, and returns the descriptor. */
int proc_open(pid_t pid, const char *name);
int proc_stat(pid_t pid, struct proc_stat *ret);
/* Real user number. */
int proc_uid(pid_t pid, uid_t *ret);
/* User and group that count when it uses files. */
int proc_fs_ids(pid_t pid, uid_t *ret_uid, gid_t *ret_gid);
/* Its supplementary groups; their number. -E2BIG: more than @max. */
int proc_groups(pid_t pid, gid_t *ret, int max);
/* Its number in its own (innermost) pid namespace. */
int proc_ns_pid(pid_t pid, pid_t *ret);

#endif
