/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of the source's worker while it copies a job's memory. copy_rounds.c runs the rounds,
 * and copy_pages.c sends the pages of each process.
 */
#ifndef MOSIX_CKPT_WORKER_COPY_ROUNDS_H
#define MOSIX_CKPT_WORKER_COPY_ROUNDS_H

#include "ckpt/criu/hidden_pages.h"
#include "ckpt/memory/page_sums.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/quick_smaps.h"
#include "ckpt/memory/shared_memory.h"
#include "ckpt/memory/shared_watch.h"
#include "ckpt/transfer/page_batch.h"
#include "ckpt/worker/source.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define COPY_CHUNK (256u << 10) /* bytes that are read at a time; they stay in the CPU's cache */

struct copied_process {
	pid_t pid;
	uint64_t start_time; /* start time, to detect a reused pid */
	uint64_t inner_pid;  /* pid in the job's pid namespace */
	struct page_sums *sums;
	int mem_fd;            /* /proc/PID/mem, open during copy_process() */
	int uffd;              /* finds written pages; if -1, all pages are hashed */
	bool uffd_requested;   /* the worker has asked the guest for @uffd */
	struct ranges written; /* anonymous pages found written and not yet sent */
	struct ranges present; /* all anonymous pages, if the last round has @scanned them */
	struct areas areas;    /* found in this round */
	bool scanned;          /* @written is complete for @areas; else all pages are compared */
	bool forked;       /* shares pages with its relatives; without stashes, criu saves those */
	bool has_sent;     /* at least one page was sent */
	struct ranges map; /* last round: the pages that the destination fills in */
	struct ranges stashed[XFER_STASHES]; /* pages that equal those of a stash; not in @sums */
	struct quick_smaps *smaps;           /* or NULL */
	UT_hash_handle hh;
};

struct copier {
	struct copied_process *processes;
	struct shared_areas shared;              /* found in this round */
	dev_t shm_dev;                           /* device of the job's /dev/shm; 0 if unknown */
	struct page_sums *stashes[XFER_STASHES]; /* NULL until needed */
	bool may_stash;                          /* see struct engine_dump */
	bool uses_stashes;                       /* and a large process shares pages */
	struct shared_copy *files; /* NULL if all shared memory travels with its carriers */
	struct shared_watch *watch;
	uint8_t *chunk;
	struct page_batch *batch;
	uint64_t bytes_sent;     /* bytes of memory, not bytes on the wire */
	uint64_t bytes_left;     /* estimated bytes still to read in this round */
	uint32_t round;          /* counts from 1 */
	int64_t sending_usec;    /* spent compressing and writing in this round */
	int64_t next_write_usec; /* when the bandwidth limit allows the next write */
	int64_t reported_ms;     /* clock_ms() at the last progress event */
	struct hidden_list hidden;
	bool last_round; /* last round: the job is frozen */
};

/* copy_pages.c */

/*
 * Queues the changed pages of a process, and in the last round its map. Returns 0 or a negative
 * errno.
 */
int copy_process(struct source *s, struct copied_process *p);
/* These queue a page that @sums has just recorded, and a map. They return the same. */
int copy_page(struct source *s, uint64_t owner, struct page_sums *sums, uint64_t address,
	      const uint8_t *page);
int copy_map(struct source *s, uint64_t owner, const struct ranges *map);
/* Sends the queued frames. Returns 0 or a negative errno. */
int copy_flush(struct source *s);

#endif
