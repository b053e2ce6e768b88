/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the processes of MOSIX on this node that run old code, for mosix-check. */
#ifndef MOSIX_DAEMON_CHECK_OLD_PROCESSES_H
#define MOSIX_DAEMON_CHECK_OLD_PROCESSES_H

#include <jansson.h>

/*
 * Reads the daemon's list of processes from @fd, which it closes, and returns the old ones. Each
 * line is "PID JOB PROGRAM REASON". JOB is "-" for a helper of the node. PROGRAM is "-" for a
 * user's deputy. REASON, which may be empty, says why a replacement is postponed.
 */
json_t *old_processes_json(int fd);

#endif
