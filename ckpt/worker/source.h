/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The source's half of a move: what its parts share.
 */
#ifndef MOSIX_CKPT_WORKER_SOURCE_H
#define MOSIX_CKPT_WORKER_SOURCE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/worker.h"

enum phase {
	PREPARING,  /* the job runs, or has just been frozen */
	SENDING,    /* DONE is not out yet */
	CONFIRMING, /* the receiver checks */
	HELD,       /* until the guest says how it ends */
};

struct source {
	struct worker *w;
	Worker__Dump *cmd;
	struct criu *criu;
	bool criu_gone;
	bool asked;  /* criu was told to save the job */
	bool dumped; /* criu waits at post-dump (or is gone behind it); frozen again */
	int images;
	uint64_t memory; /* bytes that the images may take at a time */
	pid_t tar;       /* packs /dev/shm */
	struct stream *net;
	struct copier *copier;
	bool copies; /* else all memory comes with criu's images */
	bool packs;  /* the destination knows version 2 of the stream */
	struct xfer_sender *tx;
	enum phase phase;
	uint64_t told; /* bytes of the last progress event */
	int idle_ms;   /* since something last went on */
	int64_t begun; /* of clock_ms(): the job has just been frozen */
	short net_events;
	struct err warning; /* for the user, before the job is frozen */
	struct err err;
};

/* All return 0 or negative with the reason in s->err. */

/* The image connection. Waits until it is up. */
int source_connect(struct source *s);
/* Takes the socket to mosix-store as the image connection. */
int source_connect_store(struct source *s);
/* Has the destination reserve memory for the job. */
int source_reserve(struct source *s);
/* Returns the bytes per second that the connection has lately delivered; HUGE_VAL: not known yet.
 */
double source_link_speed(const struct source *s);
/* Waits until all of it is written. */
int source_write(struct source *s, const void *data, size_t len);
/* The job stands still: lets the other node prepare. */
int source_state(struct source *s);
/* Queues what criu does not save. Must read it before criu touches the job. */
int source_queue_extra(struct source *s);
/* Begins to send images, behind the last pages. */
int source_begin(struct source *s);
/* Something happened on the connection. */
int source_on_net(struct source *s);
/* Sends what there is. */
int source_send(struct source *s);
/* Sends what criu has written meanwhile. */
int source_look(struct source *s);

/* Writes the path of the job's /dev/shm as this process sees it. False: the job has none. */
bool source_shm_path(const struct source *s, char *ret, size_t size);

/* The guest has given the move up, for a reason in the frame. Returns -ECANCELED. */
int source_given_up(struct source *s, const struct chan_frame *f);

/* The job's memory (ckpt/worker/copy_rounds.c), while the job runs and when it stands still. */
int source_copy(struct source *s);
int source_copy_last(struct source *s);
/* Takes the userfaultfd that comes with a WORKER_WATCH. Leaves no reason in s->err. */
int source_watch(struct source *s, const struct chan_frame *f);

int copier_new(struct copier **ret);
struct copier *copier_free(struct copier *c);
/* A file of pages that criu shall leave out (ckpt/memory/hidden_pages.h); filled by
 * source_copy_last(). */
int copier_hidden(const struct copier *c);
/* Makes a criu that waits for that file give up. */
void copier_cancel(struct copier *c);
uint64_t copier_bytes(const struct copier *c); /* sent */

#endif
