/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the worker refuse to dump a job that handles system calls itself, as Wine does
 * (PR_SET_SYSCALL_USER_DISPATCH). criu would silently pass those calls to the kernel again.
 */
#ifndef MOSIX_CKPT_STATE_CALL_DISPATCH_H
#define MOSIX_CKPT_STATE_CALL_DISPATCH_H

#include "common/err.h"

/*
 * Checks the threads of the frozen cgroup. Returns 0, -ENOTSUP if one dispatches its calls, or
 * another negative errno. Sets @e on failure.
 */
int call_dispatch_check(const char *cgroup, struct err *e);

#endif
