/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the original of a process that has left into mosix-deputy (job/watcher/deputy_call.h). */
#ifndef MOSIX_JOB_SPLIT_CONVERT_H
#define MOSIX_JOB_SPLIT_CONVERT_H

#include <sys/types.h>

/*
 * Rewrites the frozen process @pid, so that after the thaw it does nothing but execute
 * mosix-deputy, or die. Returns 0, or a negative errno; it must then stay frozen, and the call may
 * be repeated. It must be in the PID namespace @namespace. With the inner PID of a @deputy it
 * becomes a proxy.
 */
int convert_to_deputy(pid_t pid, ino_t namespace, pid_t deputy);

#endif
