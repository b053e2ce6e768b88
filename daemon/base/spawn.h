/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the daemon's helper programs, such as mosix-guest, mosix-mfs and mosix-check. */
#ifndef MOSIX_DAEMON_BASE_SPAWN_H
#define MOSIX_DAEMON_BASE_SPAWN_H

#include <stddef.h>

#include "daemon/base/process.h"

#define SPAWN_MORE_MAX 2

struct mosixd;

struct spawn {
	const char *const *argv; /* argv[0] is the path */
	int fd;                  /* becomes descriptor 3; -1 = none (borrowed) */
	/* Further descriptors, which become 4 and up (borrowed). Ignored without fd. */
	const int *extra_fds;
	size_t extra_fd_count;
	/* It runs in the unit of the jobs, so that their lines do not use up our share of the
	 * journal. */
	bool logs_for_jobs;
};

/* Starts the program in the cgroup "guests", unless it logs for jobs. Returns 0 or a negative
 * errno. */
int spawn_process(const struct mosixd *d, struct process *ret, const struct spawn *s);
/* Like spawn_process(), with one end of a socket pair in place of s.fd. Returns the other end. */
int spawn_connected(const struct mosixd *d, struct process *ret, struct spawn s);

#endif
