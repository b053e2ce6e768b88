/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether a process is in a sandbox, from which a job would free it. */
#ifndef MOSIX_DAEMON_BASE_CONFINEMENT_H
#define MOSIX_DAEMON_BASE_CONFINEMENT_H

#include <sys/types.h>

/*
 * Returns words such as "has a system call filter" if @pid is more restricted than mosixd, or
 * cannot be examined. Otherwise returns NULL. The caller checks afterwards that @pid has not been
 * reused. This waits while @pid is in execve(), so call it in a thread.
 */
const char *confinement_find(pid_t pid);
/* The same for a process of the job whose mosix-init is @init. It compares only what they see. */
const char *confinement_find_in_job(pid_t pid, pid_t init);

#endif
