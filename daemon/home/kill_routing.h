/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes a job's kill() on to the jobs of this home that may have its PID (doc/tether.md). */
#ifndef MOSIX_DAEMON_HOME_KILL_ROUTING_H
#define MOSIX_DAEMON_HOME_KILL_ROUTING_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct mosixd;

/* The job's last request. */
struct job_kill {
	uint32_t gen, pid, signal;
	uint64_t serial;
	int64_t begun_ms;       /* when it came first, by clock_ms() */
	unsigned int strangers; /* other users' jobs that were asked since it came last */
	uint32_t tree;          /* see Kill */
	bool is_delivered;      /* to a parked job; the guest may repeat its question */
};

/* These handle MSG_KILL_ASK and MSG_KILL_DONE. */
int kill_routing_on_ask(struct mosixd *d, uint32_t from, Mosix__Kill *m);
int kill_routing_on_done(struct mosixd *d, uint32_t from, Mosix__Kill *m);

#endif
