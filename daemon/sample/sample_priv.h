/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that sample.c and cpu_speed.c share. */
#ifndef MOSIX_DAEMON_SAMPLE_SAMPLE_PRIV_H
#define MOSIX_DAEMON_SAMPLE_SAMPLE_PRIV_H

#include <ev.h>

#include "daemon/base/cgroups.h"
#include "daemon/base/process.h"
#include "daemon/sample/machine.h"
#include "daemon/sample/sample.h"
#include "policy/balance/load.h"

struct sample_speed {
	struct mosixd *d;
	uint32_t measured, override; /* 0 = not measured, not overridden */
	struct process process;      /* mosix-speed */
	int fd;                      /* pipe that carries its result */
	struct ev_io died;
};

struct sample {
	struct ev_periodic tick;
	struct ev_timer poll_timer;
	int64_t sampled_ns;
	struct sample_node node;
	struct load_views views;
	struct node_facts facts;
	struct sample_details details;
	uint32_t stalled; /* pressure.memory, smoothed */
	bool is_starved;
	struct sample_speed speed;
	uint32_t flags; /* set by sample_set_flags() */
};

/* cpu_speed.c */
void sample_speed_init(struct mosixd *d);
void sample_speed_free(struct mosixd *d);
uint32_t sample_speed(const struct mosixd *d);

#endif
