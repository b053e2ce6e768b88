/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds a thread that waits for the other end of a named pipe. Away from home, the kernel joins
 * only the ends on this node, so a partner at home would never come. Holding every open() would
 * cost too much, so the guest's samples look for such a thread instead.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_NAMED_PIPES_H
#define MOSIX_JOB_GUEST_TETHER_NAMED_PIPES_H

#include <sys/types.h>

#include "job/guest/tether/judge.h"

struct pipe_waiter {
	bool shares_shm; /* the caller sets it if the job's /dev/shm is that of home */
	pid_t tid;       /* 0: there is none */
	char text[PULL_TEXT_MAX];
};

/* Call it in an inspector. It keeps to the thread in @w for as long as that waits. */
void named_pipes_find_waiter(const char *cgroup, struct pipe_waiter *w);

#endif
