/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Identifies the processes that the daemon watches, such as deputies and guests. A pid can be
 * reused, so it is paired with the process's start time, and with a pidfd while the daemon watches
 * it.
 */
#ifndef MOSIX_DAEMON_BASE_PROCESS_H
#define MOSIX_DAEMON_BASE_PROCESS_H

#include <stdint.h>
#include <sys/types.h>

struct process {
	pid_t pid;
	uint64_t start; /* clock ticks since boot, from /proc/PID/stat */
	int pidfd;      /* -1 = none */
};

#define PROCESS_NULL         \
	{                    \
		.pidfd = -1, \
	}

/*
 * Opens the running process @pid. Returns -ESRCH if @start is not 0 and not its start time. Reading
 * that time waits while the process is in execve(), so it must be one of MOSIX, or frozen.
 */
int process_open(struct process *ret, pid_t pid, uint64_t start);
/*
 * The same for a process of @user. If its start time cannot be read soon (disk_task_call()), its
 * user must match instead.
 */
int process_open_of_user(struct process *ret, pid_t pid, uint64_t start, uid_t user);
/* Like process_open() for the process at the other end of an AF_UNIX connection. */
int process_open_peer(struct process *ret, int sock);
/* The same in two steps, of which only the second may wait. */
int process_find_peer(struct process *ret, int sock);
int process_read_start(struct process *p);
/* Opens the open process @p once more; -ESRCH if it has ended. */
int process_copy(struct process *ret, const struct process *p);
void process_close(struct process *p);
/*
 * Returns true if the process has ended. Call it after reading /proc/PID: the data belongs to this
 * process only if the result is false.
 */
bool process_has_ended(const struct process *p);
/* Sends SIGKILL through the pidfd, so a reused pid is never hit. */
void process_kill(const struct process *p);
/*
 * Reaps the process if it is a child of the daemon and has ended, and returns its status as
 * waitpid() gives it. Otherwise returns -ECHILD.
 */
int process_reap(const struct process *p);

#endif
