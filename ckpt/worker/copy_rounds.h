/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of a copy of a job's memory. copy_rounds.c runs its rounds, and copy_pages.c sends
 * the pages of each process.
 */
#ifndef MOSIX_CKPT_WORKER_COPY_ROUNDS_H
#define MOSIX_CKPT_WORKER_COPY_ROUNDS_H

#include "ckpt/memory/hidden_pages.h"
#include "ckpt/memory/page_sums.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/shared_memory.h"
#include "ckpt/transfer/page_batch.h"
#include "ckpt/worker/source.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define COPY_CHUNK (1u << 20) /* bytes that are read at a time */

struct copied_process {
	pid_t pid;
	uint64_t start;  /* of the process: numbers are used again */
	uint64_t number; /* in the job's pid namespace */
	struct page_sums *sums;
	int memory;            /* its file in /proc, while it is copied */
	int uffd;              /* finds written pages; -1: hashes of all pages are compared */
	bool asked;            /* the worker has asked the guest for @uffd */
	struct ranges written; /* anonymous pages that were found written, and not sent since */
	struct ranges present; /* all anonymous pages, if the last round has @scanned them */
	struct areas areas;    /* of this round */
	bool scanned;          /* @written is complete for @areas; else all pages are compared */
	bool forked;           /* criu saves the pages that it shares with its relatives */
	bool has_sent;         /* some of its pages have travelled */
	struct ranges map;     /* in the last round: the pages that the destination gives it */
	UT_hash_handle hh;
};

struct copier {
	struct copied_process *processes;
	struct shared_areas shared; /* of this round */
	dev_t shm_dev;              /* of the job's /dev/shm; 0: not known */
	uint8_t *chunk;
	struct page_batch *batch;
	uint64_t sent;        /* bytes of memory, however few of them the wire carried */
	uint64_t left;        /* bytes to look at in this round, about */
	uint32_t round;       /* from 1 on */
	int64_t sending_usec; /* in this round */
	int64_t next_usec;    /* when the bandwidth allows more */
	int64_t told_ms;
	struct hidden_list hidden;
	bool last; /* the job stands still */
};

/* Queues the changed pages of a process, and in the last round its map. 0 or negative. */
int copy_process(struct source *s, struct copied_process *p);
/* Sends the queued frames. 0 or negative. */
int copy_flush(struct source *s);

#endif
