/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The facts about nodes and jobs on which decisions are based. They are plain numbers, filled in by
 * the daemon's samplers and gossip, or by the simulator.
 */
#ifndef MOSIX_POLICY_BALANCE_FACTS_H
#define MOSIX_POLICY_BALANCE_FACTS_H

#include <stdint.h>

#define SPEED_STANDARD 10000u /* speed of the standard CPU */
#define LOAD_STANDARD 100u    /* load of one busy process on one standard CPU */

/* The states that a node reports besides its numbers. */
enum node_flag {
	NODE_NO_GUESTS = 1 << 0,  /* takes no guests: blocked, full, or its owner needs it */
	NODE_DRAINING = 1 << 1,   /* all jobs leave, and none may come */
	NODE_NO_MOVES = 1 << 2,   /* criu is unusable: jobs can start there but not move */
	NODE_OWNER_BUSY = 1 << 3, /* its own users need it */
	NODE_MEMORY_LOW = 1 << 4, /* below its own memory threshold */
	NODE_NO_BALANCE = 1 << 5, /* balance off */
	NODE_FULL = 1 << 6,       /* has reached its limit of guests */
	NODE_HAS_GPUS = 1 << 7,
	/* Gossip uses bits 12 to 15 for node_facts.cores. */
	/* No node reports this; a home sets it for its queue. */
	NODE_LESSER_CPU = 1 << 16, /* may lack instructions of that home */
};

struct node_facts {
	uint32_t node;         /* number */
	uint32_t flags;        /* enum node_flag */
	uint32_t cpus;         /* usable CPUs in 1/1000, by affinity and quota */
	uint32_t cores;        /* those of them that are no further hyperthread; 0 = all */
	uint32_t speed;        /* of one CPU, relative to SPEED_STANDARD */
	uint32_t runnable;     /* runnable tasks in 1/1000; load.h describes the views */
	uint32_t mem_total;    /* usable MiB */
	uint32_t mem_free;     /* MiB that are available without harm */
	uint32_t mem_promised; /* MiB of those that are reserved; only in a report over a link */
	uint16_t guests, jobs;
	uint8_t classes;    /* bit c: takes guests of class c (mosix-run -G) */
	uint32_t cpu_class; /* hash of the CPU's features; equal hash, equal features */
	uint32_t age_ms;    /* time since the node reported these facts */
};

/* Returns the tasks, in 1/1000, that can each have a core of @n. */
static inline uint32_t node_cores(const struct node_facts *n)
{
	return n->cores && n->cores < n->cpus ? n->cores : n->cpus;
}

enum job_flag {
	JOB_LOCKED = 1 << 0,    /* locked by its user: moves only on request */
	JOB_FROZEN = 1 << 1,    /* by mosixctl freeze */
	JOB_MOVING = 1 << 2,    /* is moving or being started */
	JOB_UNMOVABLE = 1 << 3, /* cannot move now, as an attempt or a check has shown */
	JOB_CPU_BOUND = 1 << 4, /* user's hint: ignore its file traffic */
	JOB_IO_BOUND = 1 << 5,  /* user's hint: files count more, CPU counts less */
	JOB_STAYS = 1 << 6,     /* its home forbids automatic moves of its jobs (stay) */
	JOB_LISTENS = 1 << 7,   /* its clients would not find it on another node */
	JOB_PULLED = 1 << 8,    /* it has recently come home, because it needed something there */
	JOB_WORKER = 1 << 10,   /* it has left its family before, and no longer needs its home */
};

#define JOB_FILE_NODES 4u

/* A job's traffic to the files of one node, and the equivalent of its relayed network traffic. */
struct job_files {
	uint32_t node;
	uint32_t rate; /* KiB/s, smoothed */
};

struct job_facts {
	uint64_t job;
	uint32_t home;
	uint32_t flags;    /* enum job_flag */
	uint32_t demand;   /* runnable tasks in 1/1000, smoothed */
	uint32_t used;     /* CPUs that it gets, in 1/1000, smoothed */
	uint32_t memory;   /* MiB */
	uint32_t swapped;  /* MiB of that; known only while the node is short of memory */
	uint32_t growth;   /* MiB/s, smoothed; 0 if it shrinks */
	uint32_t copyable; /* MiB that a move can copy while the job runs; 0 if not known */
	uint32_t written;  /* MiB of copyable that it changes within a second */
	uint32_t mem_hint; /* MiB that its user said it would need; 0 = no hint */
	uint32_t net_rate; /* KiB/s of network traffic, to any host */
	uint32_t age_ms;   /* time since its start, on whichever node */
	uint32_t here_ms;  /* time since it came to this node */
	uint8_t job_class; /* mosix-run -G; 0 = any */
	struct job_files files[JOB_FILE_NODES]; /* largest first; rate 0 ends the list */
	/* Nodes that it may run on (mosix-run -r), sorted; NULL = any. Not owned. */
	const uint32_t *allowed;
	uint32_t allowed_count;
};

/* Returns the job's memory in MiB, or its hint if that is larger. */
static inline uint32_t job_memory_needed(const struct job_facts *j)
{
	return j->memory > j->mem_hint ? j->memory : j->mem_hint;
}

/* Returns true if the job has less memory than its hint announces. */
static inline bool job_is_below_hint(const struct job_facts *j)
{
	return j->mem_hint > j->memory;
}

#endif
