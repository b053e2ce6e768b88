/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Homes and nodes exchange these messages about the queue (doc/scheduling.md). A home keeps its
 * waiting jobs in a line (line.h) and sends wishes to nodes. A node owns its room (room.h), and
 * answers with grants and reports.
 */
#ifndef MOSIX_POLICY_QUEUE_WISH_H
#define MOSIX_POLICY_QUEUE_WISH_H

#include <stdint.h>

#define PRIORITY_MAX 100 /* and -PRIORITY_MAX is the least */
#define NEED_CPUS_MAX 4096u
#define NEED_NODES_MAX 1000u
#define NEED_MODEL_SIZE 32
#define WISHES_MAX 64u /* of one home at one node */

struct need {
	uint32_t uid;
	uint32_t cpus; /* 0: the job has not come through the queue */
	uint32_t memory_mib;
	uint32_t limit_s; /* the longest time for which it may still run; 0: no limit */
	int32_t priority; /* among the jobs of its user; the highest goes first */
	int32_t rank;     /* likewise among users; only root can raise it above 0 */
	uint32_t job_class;
	uint32_t gpus;
	char gpu_model[NEED_MODEL_SIZE]; /* padded with zeros; see cards.h */
};

/* Stands for one or more waiting jobs of a home that have the same need. */
struct wish {
	uint64_t job; /* the first of them */
	struct need need;
	uint32_t count; /* 0: the wish is early, and gets no grant; @job still lacks other nodes */
	uint64_t waited_ms; /* by @job */
	double use;         /* the user's recent use through this home, in CPU seconds */
	bool reserves;      /* this node shall gather room for @job, and may park or move others */
	bool resumes;       /* @job is parked, or holds other nodes */
};

/* Room for one job. It holds until home uses or declines it, or loses its link to the node. */
struct grant {
	uint64_t serial; /* unique at the node; never 0 */
	uint64_t job;    /* of the wish; home may give the room to a like job */
	struct need need;
};

struct room_report {
	uint32_t cpus, free_cpus;
	uint32_t memory_mib, free_memory_mib; /* that jobs may have */
	uint64_t next_job;                    /* of any home, which it will serve next; 0: none */
	uint32_t next_uid;
	uint32_t fixed_cpus,
		fixed_mib; /* held outside of the queue, so waiting may not free them */
	bool can_park;     /* parking would make room for @next_job */
	uint64_t free_cards;
};

#endif
