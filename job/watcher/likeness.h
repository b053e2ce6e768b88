/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a process with what a new container would give it. */
#ifndef MOSIX_JOB_WATCHER_LIKENESS_H
#define MOSIX_JOB_WATCHER_LIKENESS_H

#include <sys/types.h>

#include "proto/mosix.pb-c.h"

/* False if process @pid of the job of @init has changed its user, root directory or namespaces. */
bool likeness_has_same_rights(pid_t pid, pid_t init, uid_t uid);
/* True if it has changed any of those, its seccomp filters or its capabilities. */
bool likeness_has_sandbox(pid_t pid, pid_t init, uid_t uid);
/*
 * False if process @pid of the job of @init has changed its identity, root directory, namespaces,
 * seccomp filters or CPUs, may have used SEM_UNDO, or has limits in which a deputy might not start.
 */
bool likeness_is_ordinary(pid_t pid, pid_t init, uid_t uid);
/*
 * Returns NULL if the process may leave, and otherwise "REASON; REMEDY" for the words "because it".
 * The text is empty for the job's first process, and for one that has ended.
 */
const char *likeness_obstacle(pid_t pid, pid_t init, const Mosix__JobSpec *spec);

#endif
