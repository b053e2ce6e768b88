/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Raises, when mosixd starts, the kernel limits that a node full of jobs would hit. */
#ifndef MOSIX_DAEMON_BASE_KERNEL_LIMITS_H
#define MOSIX_DAEMON_BASE_KERNEL_LIMITS_H

#include "common/err.h"

/* Never lowers a limit. A failure is not fatal: the node can then run fewer jobs. */
void kernel_limits_raise(void);
/*
 * Returns 0 if there are descriptors and threads for another job, beside @promised descriptors that
 * are not open yet. Otherwise returns -EAGAIN, with a message that calls this node @node.
 */
int kernel_limits_check(const char *node, unsigned int promised, struct err *e);

#endif
