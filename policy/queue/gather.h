/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a node gets room together for a job that does not fit yet: which gaps other jobs may fill
 * meanwhile, and which holders could make way.
 */
#ifndef MOSIX_POLICY_QUEUE_GATHER_H
#define MOSIX_POLICY_QUEUE_GATHER_H

#include "policy/queue/room.h"
#include "policy/queue/rules.h"

#define GATHER_NEVER INT64_MAX
#define EVICTIONS_MAX 256u

/* Room that a holder or a grant will give back. */
struct release {
	int64_t in_s; /* at the latest, or GATHER_NEVER */
	struct space space;
};

struct gap {
	int64_t length_s;   /* until the job fits at the latest, or GATHER_NEVER */
	struct space spare; /* that the job will not need */
};

struct evictions {
	size_t count;
	struct eviction {
		uint64_t holder;
		uint32_t target; /* 0: park it */
		struct space space;
	} list[EVICTIONS_MAX];
};

struct eviction_query {
	const struct room_view *view;
	const struct need *need;
	struct space free; /* once the holders that are leaving have left */
	uint32_t failures; /* of earlier plans; each leads to other holders and targets */
	bool parks;        /* instead of moving */
};

struct space holder_space(const struct holder *h);
/* Sorts @releases. */
struct gap gather_gap(const struct need *need, struct space free, struct release *releases,
		      size_t count);
/* Returns true if @plan makes room, and otherwise leaves it empty. */
bool gather_evictions(const struct eviction_query *q, struct evictions *plan);

#endif
