/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-ckpt: one half of one move. Driven by the guest over a channel (frame types below,
 * messages in worker.proto); exits when its part is done, has failed, or the guest is gone.
 */
#ifndef MOSIX_CKPT_WORKER_WORKER_H
#define MOSIX_CKPT_WORKER_WORKER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/criu/criu_progress.h"
#include "ckpt/criu/criu_rpc.h"
#include "ckpt/engine/engine.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/worker.pb-c.h"
#include "common/net/channel.h"
#include "common/step_times.h"

#define WORKER_QUEUE_MAX (8u << 20)
#define WORKER_BULK_IDENTITY "bulk"

/* Without a byte or a step of criu for this long, the move has failed. */
#define WORKER_STALL_MS 25000
#define WORKER_FREEZE_MS 10000

enum worker_frame {
	WORKER_DUMP = 1, /* Dump */
	WORKER_DECIDE,   /* Decide */
	WORKER_RECV,     /* Recv */
	WORKER_INHERIT,  /* Inherit */
	WORKER_RESTORE,  /* Restore */
	WORKER_EVENT,    /* Event, from the worker */
	WORKER_COPY,     /* Dump, before the one that counts: the job still runs */
	WORKER_WATCH,    /* Watch */
	WORKER_PAUSED,   /* Paused */
};

struct worker {
	struct chan *chan;  /* to the guest */
	const char *cgroup; /* destination: of the new copy */
	char home[256];     /* the worker's own cgroup */
	struct pulse pulse; /* of criu */
	struct steps steps; /* that the guest has not been told of */
};

/* Puts the worker, and a criu that it starts afterwards, ahead of the node's jobs or back in line.
 */
void worker_hurry(bool on);

int worker_source(struct worker *w);
int worker_destination(struct worker *w);

/* criu has used so much processor time. 1: it is at work, and the guest was told, which is a sign
 * of progress for all who wait; 0: not now; negative. */
int worker_feel(struct worker *w, uint64_t used_usec, uint64_t bytes);

/* Events for the guest; the text is in @e. They are on their way when these return. */
int worker_tell(struct worker *w, enum engine_event_kind kind, uint64_t bytes, pid_t pid);
/* A copy of the job's memory is on its way: @bytes are sent, and about @left are in this round. */
int worker_tell_copy(struct worker *w, uint64_t bytes, uint64_t left, uint32_t round);
int worker_tell_copied(struct worker *w, uint64_t bytes, const struct err *warning);
int worker_tell_state(struct worker *w, const uint8_t *data, size_t len);
int worker_tell_failed(struct worker *w, const struct err *e, bool refused);
/* Lets the guest remove what a restore may leave, should the worker die. */
int worker_tell_ghosts(struct worker *w, const char *list, size_t len);
/* The guest gives a process the pages in @map while it runs: see ckpt/memory/late_pages.h. */
int worker_tell_late(struct worker *w, int uffd, int store, const struct ranges *map);
/* Lets the guest watch criu, should the worker die. */
int worker_tell_criu(struct worker *w, struct criu *c);

/* The options that dump and restore share. */
void worker_criu_opts(CriuOpts *o, int images);
/* What criu's log in the images directory says. */
void worker_criu_error(int images, const char *errmsg, const char *what, struct err *e);

#endif
