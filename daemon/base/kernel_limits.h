/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Raises, when mosixd starts, the kernel limits that a node full of jobs would hit. */
#ifndef MOSIX_DAEMON_BASE_KERNEL_LIMITS_H
#define MOSIX_DAEMON_BASE_KERNEL_LIMITS_H

/* Never lowers a limit. A failure is not fatal: the node can then run fewer jobs. */
void kernel_limits_raise(void);

#endif
