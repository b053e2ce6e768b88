/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a job that starts on any node the CLOCK_MONOTONIC and CLOCK_BOOTTIME of its caller at home.
 * These count from each node's own boot, and programs pass such times to their children.
 *
 * Each Ping and GuestStart has its sender's clocks. The receiver compares them with its own, and so
 * learns how far the sender's are ahead, less the message's time on the way. It takes the highest
 * of the recent results. So a job's clocks are never ahead of home's, and start later than any
 * reading that its caller has made. ckpt/time/job_clocks.h keeps them running through moves.
 */
#ifndef MOSIX_DAEMON_CLUSTER_PEER_CLOCKS_H
#define MOSIX_DAEMON_CLUSTER_PEER_CLOCKS_H

#include <stddef.h>
#include <sys/types.h>

#include "common/system/time_namespace.h"
#include "proto/mosix.pb-c.h"

/* More than the Pings that can be late together, and so few that the clocks hardly drift. */
#define PEER_CLOCKS_PINGS 8

/* How far our clocks were ahead at the latest Pings of one link. Zero it before use. */
struct peer_clocks {
	struct clock_times leads[PEER_CLOCKS_PINGS];
	size_t count; /* of all Pings */
};

/* A StartClocks, and the memory that it points to. */
struct start_clocks {
	Mosix__StartClocks m;
	Mosix__ClockTimes home, job, home_offsets;
};

/* Returns this daemon's clocks. */
Mosix__ClockTimes peer_clocks_now(void);
/* Notes the clocks in a Ping that has just arrived; @sent may be NULL. */
void peer_clocks_note(struct peer_clocks *c, const Mosix__ClockTimes *sent);

/*
 * Home: describes the clocks of process @pid, or ours if there is no such process. Returns true if
 * they differ from ours.
 */
bool start_clocks_describe(struct start_clocks *ret, pid_t pid);
/* The job's node: sets m->offsets. @home is NULL at home. Returns 0, -EPROTO or -ENOMEM. */
int start_clocks_resolve(Mosix__StartClocks *m, const struct peer_clocks *home);

#endif
