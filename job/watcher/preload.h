/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes Python load mosix-far.so (ckpt/process/far_semaphore.h), because the workers of its pools
 * share semaphores. R loads it for cli/run/wide/wide.R. The process gets a further LD_PRELOAD at
 * the end of its environment, which the library removes again: no program sees it, and no other one
 * loads the library.
 */
#ifndef MOSIX_JOB_WATCHER_PRELOAD_H
#define MOSIX_JOB_WATCHER_PRELOAD_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

/* The next three look into the job's files, so the caller must be the job's user. */

/* True if the process is such a Python or R, and can load the library. */
bool preload_applies(pid_t pid);
/* Writes that variable. Returns false if the library does not apply. */
bool preload_make_variable(pid_t pid, char ret[PATH_MAX]);
/*
 * Adds that variable, and gives a build tool its size under --wide (wide_variables.h). The process
 * must be stopped as for divert.h. The caller may die at any moment.
 */
void preload_add_variables(pid_t pid);

/* True if the process is named like such a program, and its loader has not mapped the library. */
bool preload_is_missing(pid_t pid);

/* The addresses of the arguments of execve(). */
struct preload_call {
	uint64_t path, argv, envp;
};

/*
 * Prepares a process that is stopped in its loader to execute itself again, with the library.
 * Writes to its open @memory, below the @stack pointer. Returns false if it cannot.
 * The caller is root; it looks for the library with the rights of the process.
 */
bool preload_write_call(pid_t pid, int memory, uint64_t stack, struct preload_call *ret);

#endif
