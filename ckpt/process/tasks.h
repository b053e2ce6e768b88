/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The processes and threads of a copy of a job.
 */
#ifndef MOSIX_CKPT_PROCESS_TASKS_H
#define MOSIX_CKPT_PROCESS_TASKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* All processes in a cgroup, the caller's to free(); their number or negative. */
int tasks_list(const char *cgroup, pid_t **ret);
/* Calls @fn for each thread until it returns non-zero, and returns that. */
int tasks_each_thread(const char *cgroup, int (*fn)(void *arg, pid_t pid, pid_t tid), void *arg);
/* The same for the threads of one process. */
int tasks_each_of(pid_t pid, int (*fn)(void *arg, pid_t pid, pid_t tid), void *arg);
/* Is the descriptor @name in @fds, a process's /proc/PID/fd, a socket? Asks no file system. */
bool tasks_is_socket(int fds, const char *name);
/* True if @name, as /proc shows it, is a file that the kernel made to hold a process's memory. */
bool tasks_is_kernel_file(const char *name);
/* Calls @fn for each socket that a process has open, until it returns non-zero, and returns that.
 * @number: of the process's descriptor; @fd: a copy, closed afterwards. */
int tasks_each_socket(const char *cgroup, int (*fn)(void *arg, pid_t pid, int number, int fd),
		      void *arg);
/* Bytes of memory that a process has, without files that it maps; 0 = gone. */
uint64_t tasks_memory(pid_t pid);
/* A copy of descriptor @number of a process, or negative. */
int tasks_copy_fd(pid_t pid, int number);
/* The identity of a namespace of a process ("pid", "mnt", …); 0 = gone. */
ino_t tasks_namespace(pid_t pid, const char *name);

#endif
