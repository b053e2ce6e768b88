/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a job's paths that lead through a descriptor, which mean something else in the guest. */
#ifndef MOSIX_JOB_GUEST_TETHER_FD_PATHS_H
#define MOSIX_JOB_GUEST_TETHER_FD_PATHS_H

#include "common/system/proc.h"

/*
 * If thread @tid means a descriptor by the start of *@path, as in /dev/fd/N or /proc/PID/fd/N,
 * advances *@path past N and returns true. @ret_link then gets our name for that descriptor.
 */
bool fd_path_take(pid_t tid, const char **path, struct proc_path *ret_link);

#endif
