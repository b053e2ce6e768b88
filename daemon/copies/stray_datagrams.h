/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Notices datagrams that a job away from home sends to localhost, where nobody listens. The tether
 * cannot hold those of sendmsg(), because a seccomp filter does not see their address. A BPF
 * program on the cgroup of all jobs does, but cannot make the call wait. So home learns of them
 * afterwards, and tells the user if it has such a server.
 */
#ifndef MOSIX_DAEMON_COPIES_STRAY_DATAGRAMS_H
#define MOSIX_DAEMON_COPIES_STRAY_DATAGRAMS_H

struct mosixd;

/* Logs a failure. The program stays attached as long as the daemon runs. */
void stray_datagrams_watch(void); /* again when the jobs' cgroup is new */
/* Reports those since the last call to the homes of their jobs. */
void stray_datagrams_report(struct mosixd *d);

#endif
