/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The first versions of mosix-mfs and mosix-mfsd cannot execute their successors (upgrade.h). The
 * daemon runs the new program with --retire instead, which kills the old process at a moment when
 * that harms nobody. The daemon then starts the new one, as after a crash.
 *
 * ptrace holds the old process still while it is examined, so it continues if its tracer ends.
 */
#ifndef MOSIX_MFSFUSE_WIRE_RETIRE_H
#define MOSIX_MFSFUSE_WIRE_RETIRE_H

#include <sys/types.h>

#include "common/err.h"

/* Descriptors that the daemon passes. */
#define RETIRE_REASON_FD 3 /* a file for the reason why the process must stay */
#define RETIRE_PIDFD 4

/* Kills the process @pid and returns 0, or returns a negative errno and the reason why not. */
typedef int retire_fn(pid_t pid, struct err *e);

/* Stops all threads of the process until the caller exits. Returns 0 or a negative errno. */
int retire_freeze(pid_t pid, struct err *e);
/* Kills the process, and hands its threads back to its parent if it was frozen. */
int retire_kill(struct err *e);

#endif
