/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The destination's half of a move: what its parts share.
 */
#ifndef MOSIX_CKPT_WORKER_DESTINATION_H
#define MOSIX_CKPT_WORKER_DESTINATION_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/memory/page_store.h"
#include "ckpt/memory/reservation.h"
#include "ckpt/memory/rseq.h"
#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/worker.h"

struct destination {
	struct worker *w;
	int images;
	struct stream *net;
	struct reservation *reservation; /* of the memory that is still to come, or NULL */
	struct xfer_receiver *rx;
	struct page_store *pages; /* that came before the job */
	struct rseq_places rseq;
	bool shaken, complete;
	short net_events;
	uint64_t told;   /* bytes of the last progress event … */
	int64_t told_ms; /* … and when that was */
	int idle_ms;     /* since something last went on */
	int inherit[ENGINE_INHERIT_MAX];
	char *inherit_key[ENGINE_INHERIT_MAX];
	size_t inherit_count;
	Worker__Restore *cmd;
	Worker__Extra *extra; /* when all images are there */
	bool has_inotify;     /* so has the job */
	struct criu *criu;
	char *ghosts; /* see ckpt/criu/ghost_files.h */
	size_t ghosts_len;
	bool started; /* criu is at work */
	pid_t init;
	int64_t begun; /* of clock_ms(): the job has just been frozen at the source */
	pid_t mover;   /* takes criu out of the job's cgroup; 0 = none */
	struct err err;
};

/* Something happened on the image connection. 0 or negative with the reason in d->err. */
int destination_on_net(struct destination *d);

/* The restored job is frozen: pages that it has not got yet will come while it runs, or come now. 0
 * or negative. */
int destination_late(struct destination *d);

/* When all images are there and the job's mounts are known. 0 or negative with the reason. */
int destination_fix_images(struct destination *d);

#endif
