/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises the processes of MOSIX that work in or on a job, mostly on the root of a family. */
#ifndef MOSIX_CKPT_PROCESS_FAMILY_HELPERS_H
#define MOSIX_CKPT_PROCESS_FAMILY_HELPERS_H

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/system/proc.h"

#define WATCHER_NAME "mosix-watcher"
#define STAT_CALLS_NAME "mosix-numbers"

/* A user can fake each answer, so none may grant a right. */
static inline bool family_helper_runs_deputy(struct proc_path exe_link)
{
	char exe[PATH_MAX] = "";

	/* After an upgrade and a restore, the program is a copy in another directory. */
	return readlink(exe_link.s, exe, sizeof(exe) - 1) > 0 &&
	       strncmp(basename(exe), "mosix-deputy", strlen("mosix-deputy")) == 0;
}

static inline bool family_helper_is_deputy(pid_t pid)
{
	return family_helper_runs_deputy(proc_path(pid, "exe"));
}

/* True for those that trace a running process for a moment, and for one that has ended. */
static inline bool family_helper_is_tracer(pid_t pid)
{
	_cleanup_free_ char *comm = NULL;

	return proc_read(pid, "comm", &comm) < 0 || strcmp(comm, WATCHER_NAME "\n") == 0 ||
	       strcmp(comm, STAT_CALLS_NAME "\n") == 0;
}

#endif
