/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The worker (mosix-ckpt) carries out one half of one move. The guest drives it over a channel,
 * as protocol.h describes. It exits when its part is done or has failed, or when the guest is gone.
 */
#ifndef MOSIX_CKPT_WORKER_WORKER_H
#define MOSIX_CKPT_WORKER_WORKER_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/criu/briefing.h"
#include "ckpt/criu/criu_progress.h"
#include "ckpt/criu/criu_rpc.h"
#include "ckpt/worker.pb-c.h"
#include "ckpt/worker/protocol.h"
#include "common/net/channel.h"
#include "common/step_times.h"

#define WORKER_BULK_IDENTITY "bulk"

/* The move fails if neither the connection nor criu makes progress for this long. */
#define WORKER_STALL_MS 25000

struct worker {
	struct briefing *briefing;          /* for the libraries in criu and tar */
	struct chan *chan;                  /* to the guest */
	const char *cgroup;                 /* destination: the new copy's cgroup */
	char own_cgroup[256];               /* the worker's own cgroup */
	struct criu_progress criu_progress; /* tracks criu's CPU use */
	struct steps steps;                 /* not yet reported to the guest */
};

/*
 * Raises the priority of the worker, and of a criu that it starts afterwards, above that of the
 * node's jobs, or resets it.
 */
void worker_hurry(bool on);

int worker_source(struct worker *w);      /* source.c */
int worker_destination(struct worker *w); /* destination.c */

/*
 * Counts criu's CPU use as progress; @used_usec is its total so far. Returns 1 if criu is busy and
 * the guest was sent a progress event, 0 if no event is due, or a negative errno.
 */
int worker_note_criu_cpu(struct worker *w, uint64_t used_usec, uint64_t bytes);

/* The worker_tell*() functions send an event to the guest and flush the channel. */
int worker_tell(struct worker *w, enum engine_event_kind kind, uint64_t bytes, pid_t pid);
int worker_tell_data(struct worker *w, enum engine_event_kind kind, uint64_t bytes,
		     const void *data, size_t len);
/* Reports progress of the rounds: @bytes are sent in all, and about @left remain in this round. */
int worker_tell_round(struct worker *w, uint64_t bytes, uint64_t left, uint32_t round);
int worker_tell_copied(struct worker *w, uint64_t bytes, const struct err *warning);
int worker_warn(struct worker *w, const char *text);
/* Names a file of a restored job for the witness; see kept_name_for_witness(). */
int worker_tell_file(struct worker *w, const uint8_t *packed, size_t len);
int worker_tell_state(struct worker *w, const uint8_t *data, size_t len);
int worker_tell_failed(struct worker *w, const struct err *e, bool refused);
/* Sends the list of ghost files, so that the guest can remove them if the worker dies. */
int worker_tell_ghosts(struct worker *w, const char *list, size_t len);
/* Hands the guest the listener of a tether. */
int worker_tell_listener(struct worker *w, int listener);
/* Passes on the connection of lock_handover_borrow(), or that of pledged locks. */
int worker_tell_loans(struct worker *w, int connection);
/* Sends criu's pidfd, so that the guest can watch criu if the worker dies. */
int worker_tell_criu(struct worker *w, struct criu *c);

/* Takes the guest's reason for aborting the move from a WORKER_DECIDE frame. Returns -ECANCELED. */
int worker_take_abort(const struct chan_frame *f, struct err *e);

/* Sets the criu options that dump and restore share. */
void worker_criu_opts(CriuOpts *o, int images, bool own_network);
/* Checks that criu works and has loaded our library, before the job is disturbed. */
int worker_probe_criu(struct worker *w, struct criu *c, struct err *e);
/* Returns the path in the worker's namespace of the job's mount with this key, or NULL. */
const char *worker_mount_source(Worker__Mount *const *mounts, size_t count, const char *key);
/* Calls criu_log_to_error() with criu's log in the image directory. */
uint32_t worker_criu_error(const struct worker *w, int images, const char *errmsg, const char *what,
			   bool of_checkpoint, struct err *e);

#endif
