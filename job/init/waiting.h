/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A mosix-init that the guest has started in a ready container waits there for its job, in all of
 * the job's namespaces but that of PIDs. It cannot be process 1 itself: it would have to move into
 * the job's cgroup, which takes longer than a whole start. So it forks process 1 there, and exits.
 *
 * Such a mosix-init finds a socket at WAITING_SOCKET_FD, which carries these messages:
 *
 *	from mosix-init   the byte WAITING_VERSION
 *	from the guest    struct waiting_order, with the job's cgroup
 *	from process 1    the byte WAITING_VERSION, when it has its /proc
 *	from the guest    one byte with each descriptor that the order announces
 *
 * Process 1 then goes on as init.h describes.
 *
 * After any failure the socket just closes, and nothing of the job has run.
 */
#ifndef MOSIX_JOB_INIT_WAITING_H
#define MOSIX_JOB_INIT_WAITING_H

#include <stdint.h>

#include "job/init/init.h"

#define WAITING_NAME "mosix-ready"
#define WAITING_VERSION 2
#define WAITING_SOCKET_FD INIT_SPEC_FD
/*
 * Linux lets a user namespace mount a /proc only where a whole one is visible. So process 1 creates
 * its own in a copy of the job's mount namespace that has the /proc of an empty PID namespace.
 */
#define WAITING_WITH_PROC_FD 5
#define WAITING_MOUNTS_FD 6

/* The arguments for entry.h. A number in @fds that is not negative announces a descriptor. */
struct waiting_order {
	uint32_t first_pid, for_root;
	int fds[LINK_STREAM_END];
	char tty[32];
};

/* Returns in process 1 of a job, and so at once if the caller is that already. */
void waiting_become_first(void);

#endif
