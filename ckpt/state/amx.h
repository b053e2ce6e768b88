/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the worker refuse to dump a job that uses AMX tile registers, which criu would silently
 * lose.
 */
#ifndef MOSIX_CKPT_STATE_AMX_H
#define MOSIX_CKPT_STATE_AMX_H

#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"

/*
 * Stops a thread briefly to see whether it uses any of the register sets @bits (as in XCR0).
 * Returns 1, 0, or a negative errno: -ESRCH if it has exited, -EPERM if it is already traced.
 */
int amx_thread_uses(pid_t tid, uint64_t bits);

/*
 * Checks every thread of the frozen cgroup, if this CPU has AMX. Returns 0, -ENOTSUP with a message
 * if a thread uses it, or another negative errno.
 */
int amx_check(const char *cgroup, struct err *e);

#endif
