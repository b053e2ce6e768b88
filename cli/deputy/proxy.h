/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A process that has left as the descendant of another needs no deputy, but its relatives at home
 * may know its PID. A *proxy* keeps that PID, passes signals on, and ends soon after the process.
 */
#ifndef MOSIX_CLI_DEPUTY_PROXY_H
#define MOSIX_CLI_DEPUTY_PROXY_H

/*
 * Passes on SIGKILL and SIGSTOP for the caller's present children, which are proxies and cannot do
 * that themselves. Takes SIGCHLD for that.
 */
void proxy_watch_children(void);
/* Returns when the process has ended. All signals must be blocked. */
void proxy_run(void);

#endif
