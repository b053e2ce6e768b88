/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the restored job use the files of ckpt/transfer/shared_store.h, in the destination's
 * worker:
 *
 * - criu's library fetches a memfd, and starts the job in the namespace that holds the segments
 *   (ckpt/preload/restore/prepared_memory.h).
 * - A file in /dev/shm replaces the nearly empty one that tar has unpacked.
 * - A deleted file gets the name under which criu is about to create it.
 *
 * The functions that return int return 0 or a negative errno.
 */
#ifndef MOSIX_CKPT_WORKER_SHARED_SETUP_H
#define MOSIX_CKPT_WORKER_SHARED_SETUP_H

#include "ckpt/criu/ghost_files.h"
#include "ckpt/transfer/shared_store.h"

struct shared_setup;

/* Takes the files out of @store. Call it after ghost_files_prepare(), and before criu starts. */
int shared_setup_new(struct shared_setup **ret, struct shared_store *store, int images,
		     const struct job_tree *tree, const struct ghost_files *ghosts);
struct shared_setup *shared_setup_free(struct shared_setup *s);

/* Returns a descriptor that is readable when criu waits for shared_setup_serve(), or -1. */
int shared_setup_fd(const struct shared_setup *s);
int shared_setup_serve(struct shared_setup *s);
/* True if criu has taken every file. Otherwise the job of @init would find zeros in its memory. */
bool shared_setup_is_complete(const struct shared_setup *s, pid_t init);
/*
 * Starts a process that enters the pages into the page tables of the job in @cgroup while it runs.
 * Balancing, reservations and `mosixctl ps` count only such pages as a job's memory.
 */
void shared_setup_touch(const struct shared_setup *s, const char *cgroup);

#endif
