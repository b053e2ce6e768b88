/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A process that has left as the descendant of another needs no deputy, but its relatives at home
 * may know its PID. A *proxy* keeps that PID, passes signals on, and ends soon after the process.
 * Its parent passes on SIGSTOP, and the deputy of the tree SIGKILL.
 */
#ifndef MOSIX_CLI_RUN_FAMILY_PROXY_H
#define MOSIX_CLI_RUN_FAMILY_PROXY_H

#include <sys/types.h>

/* Returns when the process has ended. All signals must be blocked. */
void proxy_run(pid_t deputy);

/* In the deputy: watches the proxy @pid, and takes SIGCHLD for that. */
void proxies_add(pid_t pid);
/* Returns a descriptor that is readable when proxies_bury() has work, or -1. */
int proxies_fd(void);
void proxies_bury(void);
bool proxies_have(pid_t pid);

#endif
