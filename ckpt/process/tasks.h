/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists and inspects the processes and threads of a copy of a job, for the guest and the worker. */
#ifndef MOSIX_CKPT_PROCESS_TASKS_H
#define MOSIX_CKPT_PROCESS_TASKS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/rights/file_user.h"

/*
 * Lists the processes in a cgroup. Returns their number, or a negative errno. The caller frees
 * *ret.
 */
int tasks_list(const char *cgroup, pid_t **ret);
/* Calls @fn for each thread in the cgroup until it returns non-zero, and returns that value. */
int tasks_each_thread(const char *cgroup, int (*fn)(void *arg, pid_t pid, pid_t tid), void *arg);
/* Returns the number of threads in a process; 0 if it is gone. */
unsigned int tasks_count_threads(pid_t pid);
/* Like tasks_each_thread(), for the threads of one process. */
int tasks_each_thread_of(pid_t pid, int (*fn)(void *arg, pid_t pid, pid_t tid), void *arg);
/*
 * True if the entry @name in @fds, a /proc/PID/fd directory, is a socket. Never waits for the file
 * system of an open file.
 */
bool tasks_is_socket(int fds, const char *name);
/* True if @name, as /proc shows it, is a file that the kernel made to hold a process's memory. */
bool tasks_is_kernel_file(const char *name);
/* True if two tasks use the same memory, as a vfork() child and its parent do until execve(). */
bool tasks_is_memory_shared(pid_t a, pid_t b);
/*
 * True if a child of the thread still uses its memory. The thread's own state does not tell: a thaw
 * wakes a thread in vfork(), which then shows as running until it gets a CPU.
 */
bool tasks_has_vfork_child(pid_t tid);
/* Returns the bytes of a process's resident memory, without mapped files; 0 if it has exited. */
uint64_t tasks_memory(pid_t pid);
/*
 * Gets the identity with which a process accesses files. The caller frees *ret_groups, into which
 * @ret points. Returns 0 or a negative errno.
 */
int tasks_user(pid_t pid, struct file_user *ret, gid_t **ret_groups);
/* Makes this thread access files as process @pid does, until file_user_become_root(). */
int tasks_become_user_of(pid_t pid);
/* Returns a copy of descriptor @number of a process, or a negative errno. */
int tasks_copy_fd(pid_t pid, int number);
/* The same for the process of thread @tid. */
int tasks_copy_thread_fd(pid_t tid, int number);
/* Returns the inode of a process's namespace ("pid", "mnt", …); 0 if the process has exited. */
ino_t tasks_namespace(pid_t pid, const char *name);
/* True if the process has no seccomp filter. */
bool tasks_is_unfiltered(pid_t pid);
/*
 * Reads the system call that a stopped thread returns from: "262 0x3 0x7ffc… …", or "-1 …" for
 * none. @thread is its directory in /proc, relative to @dir. Returns 0 or a negative errno: -EBUSY
 * if the thread runs.
 */
int tasks_read_last_call(int dir, const char *thread, char **ret);

#endif
