/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports how long all threads of a process ran, and how long they were runnable but waited for a
 * CPU or for their cgroup's quota. The sum of both per unit of time is the average number of
 * runnable tasks (cpu_demand.h), which sampling task states cannot give.
 */
#ifndef MOSIX_COMMON_SYSTEM_TASK_TIMES_H
#define MOSIX_COMMON_SYSTEM_TASK_TIMES_H

#include <stdint.h>
#include <sys/types.h>

/*
 * The source of the times: the kernel's taskstats, where one short request covers all threads
 * including ended ones, or /proc/PID/task/TID/schedstat if we may not use taskstats.
 */
struct task_times_source {
	const char *root; /* prefix of /proc; not owned */
	int fd;           /* netlink socket, or -1 to use /proc */
	uint16_t family;
};

struct times {
	uint64_t run, wait; /* nanoseconds, since the start of the process */
};

/* Chooses the source. Tests pass a @root other than "" to read a fake /proc below it. */
void task_times_open(struct task_times_source *s, const char *root);
void task_times_close(struct task_times_source *s);
/*
 * Gets the times of a process. Returns 0 or a negative errno, -ESRCH if there is no such process.
 */
int task_times_read(const struct task_times_source *s, pid_t pid, struct times *ret);

#endif
