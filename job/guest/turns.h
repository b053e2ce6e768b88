/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the job's pipes, terminal and connections in the order in which it has begun to write to
 * them. The guest reads each only in its *turn* (output_barrier.h).
 *
 * Linux keeps no more of that order. If the job writes to one source, to another, and to the first
 * again before the guest has read it, then both writes to the first have one turn.
 */
#ifndef MOSIX_JOB_GUEST_TURNS_H
#define MOSIX_JOB_GUEST_TURNS_H

#include <stdint.h>

struct turn {
	uint32_t stream; /* LINK_CONTROL for a connection */
	uint32_t id;     /* of that */
};

/* Returns a descriptor that is readable while turns wait, or a negative errno. Call it first. */
int turns_start(void);
/* Lists a turn whenever @fd reports @events, and now if it has them. Fails with -errno. */
int turns_watch(int fd, uint32_t events, struct turn source);
/* Returns false if none waits. */
bool turns_next(struct turn *ret);

#endif
