/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state and internal functions of the worker at the destination of a move. destination.c runs
 * the main loop, and calls receive.c, prepare_images.c and restore_files.c. The rows of
 * extra_state.c call the others.
 */
#ifndef MOSIX_CKPT_WORKER_DESTINATION_H
#define MOSIX_CKPT_WORKER_DESTINATION_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/criu/ghost_files.h"
#include "ckpt/files/stat_shim.h"
#include "ckpt/kept/list.h"
#include "ckpt/locks/lock_handover.h"
#include "ckpt/memory/page_pool.h"
#include "ckpt/memory/reservation.h"
#include "ckpt/memory/rseq.h"
#include "ckpt/time/job_clocks.h"
#include "ckpt/transfer/page_store.h"
#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/shared_setup.h"
#include "ckpt/worker/worker.h"

struct destination {
	struct worker *w;
	int images_fd;
	struct stream *net;
	struct reservation *reservation; /* for memory still to arrive, or NULL */
	struct xfer_receiver *receiver;
	struct page_store *pages; /* pages that arrived before the job */
	struct page_pool *pool;   /* those of them that criu holds, or NULL */
	struct shared_store *shared;
	struct shared_setup *shared_setup;
	struct rseq_areas rseq;
	struct clock_readings clocks;
	bool handshake_done, images_complete;
	short net_events;
	uint64_t reported_bytes; /* bytes in the last progress event */
	int64_t reported_ms;     /* time of that event */
	int idle_ms;             /* time since the last activity */
	int inherit[ENGINE_INHERIT_MAX];
	char *inherit_key[ENGINE_INHERIT_MAX];
	size_t inherit_count;
	Worker__Restore *view; /* see engine_recv(); or NULL */
	Worker__Restore *cmd;
	struct file_user user; /* the job's; set with @cmd */
	bool checkpoint;       /* the images come from a checkpoint */
	Worker__Extra *extra;  /* set once all images have arrived */
	int content;           /* enum image_content */
	uint64_t output_size;  /* from saved_output_size(), or 0 */
	struct criu *criu;
	struct ghost_files *ghosts;
	Kept__List *kept;    /* the files that a checkpoint keeps, or NULL */
	Kept__List *renamed; /* those of a parked job, with today's names; or NULL */
	struct lock_loans loans;
	bool restore_requested; /* criu was asked to restore the job */
	bool has_warned_of_numbers;
	pid_t init;
	pid_t cgroup_helper; /* child that moves criu out of the job's cgroup, or 0 */
	struct err err;
};

/* receive.c */

/*
 * Handles an event on the image connection. Returns 0, or a negative errno with a message in
 * d->err.
 */
int destination_on_net(struct destination *d);

/* posix_locks.c */

/*
 * Completes the restored, frozen job's locks. Returns 0, or a negative errno with a message in
 * d->err.
 */
int destination_retake_locks(struct destination *d);

/* file_numbers.c */

/* Without @m, the view has no token. */
struct stat_view stat_view_of_message(const Worker__StatView *m);
/*
 * Refuses or warns if a file whose numbers the restored job remembers has other ones. Returns 0, or
 * a negative errno with a message in d->err.
 */
int destination_compare_numbers(struct destination *d);

/* tether_setup.c */

/* Tethers the restored job. Call it inside thread_stops_call(). Returns 0 or a negative errno. */
int destination_tether(struct destination *d);

/* restore_files.c */

/*
 * Briefs criu's library, unpacks /dev/shm and prepares the deleted files. Call it after
 * destination_fix_images(). Returns 0, or a negative errno with a message in d->err.
 */
int destination_prepare_files(struct destination *d);
/* Gives a job at home its later mounts, before criu opens its files. Returns the same. */
int destination_add_later_mounts(struct destination *d);
/* Gives those mounts home's nosymfollow again, after symlinks_follow(). */
int destination_restrict_later_mounts(struct destination *d);
/* Checks that the restored job has the right files. Returns the same. */
int destination_compare_files(struct destination *d);
/*
 * Tells mosix-store whether its changes of files stay (ckpt/checkpoint/load_files.h), and waits for
 * its end. If they stay, passes its warnings on.
 */
void destination_answer_store(struct destination *d, bool is_restored);
/* Removes the temporary files of a criu that has failed. */
void destination_remove_leftovers(struct destination *d);

/* prepare_images.c */

/*
 * Adapts the images to this node. Call it once all images have arrived and the job's mounts are
 * known. Returns 0, or a negative errno with a message in d->err.
 */
int destination_fix_images(struct destination *d);

#endif
