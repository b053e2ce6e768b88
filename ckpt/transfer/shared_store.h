/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates the files of a job's shared memory at the destination, when the source announces them.
 * The page store writes their pages straight into them, and the restored job maps these very files
 * (ckpt/worker/shared_setup.h).
 *
 * The functions that return int return a negative errno on failure: -EPROTO for invalid input,
 * -ENOSPC if memory is short.
 */
#ifndef MOSIX_CKPT_TRANSFER_SHARED_STORE_H
#define MOSIX_CKPT_TRANSFER_SHARED_STORE_H

#include "ckpt/memory/shared_file.h"
#include "common/rights/namespace_owner.h"

struct shared_store;

/* Borrows the job's @cgroup, which pays for the pages, and the path of its /dev/shm, or NULL. */
int shared_store_new(struct shared_store **ret, const char *cgroup, const char *shm,
		     struct namespace_owner owner);
struct shared_store *shared_store_free(struct shared_store *s);

/* Takes the body of an XFER_SHARED frame: creates, renames or discards the file in @slot. */
int shared_store_announce(struct shared_store *s, uint32_t slot, const uint8_t *body, size_t len);
/* Allocates whole pages that the caller is about to write. Returns the borrowed descriptor. */
int shared_store_admit(struct shared_store *s, uint32_t slot, uint64_t offset, size_t len);
/* Keeps a range of pages, and makes a hole of all between it and the previous range. */
int shared_store_keep(struct shared_store *s, uint32_t slot, uint64_t start, uint64_t end);
/* Returns the bytes of memory that the files take. */
uint64_t shared_store_used(const struct shared_store *s);

/* Call it after the last frame. Returns -EBADMSG if a file lacks a page that it was to keep. */
int shared_store_finish(struct shared_store *s);
/* Passes on the descriptor of the file in @slot, and describes it. Returns -1 for a free slot. */
int shared_store_take(struct shared_store *s, uint32_t slot, struct shared_file *ret);
/* Returns the borrowed ipc namespace that holds the System V segments. */
int shared_store_namespace(const struct shared_store *s);

#endif
