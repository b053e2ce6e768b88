/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a process that has just executed a program execute mosix-deputy instead (deputy_call.h).
 * The caller traces it, and it is stopped at PTRACE_EVENT_EXEC, before its first instruction.
 *
 * All preparations go to memory that the program does not use, and one change of the registers puts
 * them to work. So the caller may die at any moment. If the deputy cannot be executed, the process
 * goes on with its program.
 */
#ifndef MOSIX_JOB_WATCHER_DIVERT_H
#define MOSIX_JOB_WATCHER_DIVERT_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

struct diversion {
	char path[PATH_MAX]; /* as given to execve() */
	bool is_script;
	bool is_worker; /* of a pool, so it may leave only with mosix-far.so */
	uint32_t rivals;
};

/* Fills d->path. Returns false if the process is gone, or is no 64-bit one. */
bool divert_read_path(pid_t pid, struct diversion *d);
/* Returns false if the process is unchanged. */
bool divert_to_deputy(pid_t pid, const struct diversion *d);

#endif
