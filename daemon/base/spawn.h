/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the daemon's helper programs, such as mosix-guest, mosix-mfs and mosix-check. */
#ifndef MOSIX_DAEMON_BASE_SPAWN_H
#define MOSIX_DAEMON_BASE_SPAWN_H

#include <stddef.h>

#include "daemon/base/process.h"

#define SPAWN_MORE_MAX 2

struct spawn {
	const char *const *argv; /* argv[0] is the path */
	const char *cgroup;
	int fd; /* becomes descriptor 3; -1 = none (borrowed) */
	/* Further descriptors, which become 4 and up (borrowed). Ignored without fd. */
	const int *extra_fds;
	size_t extra_fd_count;
};

int spawn_process(struct process *ret, const struct spawn *s);

#endif
