/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A barrier waits until other nodes have seen all earlier changes to this node's files. Other nodes
 * cache those files under delegations. A change by a local process recalls the delegation, but the
 * process does not wait for the recall. The daemon therefore passes a barrier before it sends a
 * job, its input or a signal to another node: the job may depend on those changes.
 */
#ifndef MOSIX_DAEMON_MFS_BARRIER_H
#define MOSIX_DAEMON_MFS_BARRIER_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct mosixd;

/* Runs after the barrier. @a and @b identify the caller's object, which may be gone by then. */
typedef void mfs_barrier_fn(struct mosixd *d, uint64_t a, uint64_t b);

/*
 * Calls @fn when mosix-mfsd has replied, or after two seconds. Returns false without calling @fn if
 * mosix-mfsd cannot be asked, in which case it serves no node either.
 */
bool mfs_barrier(struct mosixd *d, mfs_barrier_fn *fn, uint64_t a, uint64_t b);
/* The same, and also for the changes that other machines have made on NFS. That takes longer. */
bool mfs_barrier_polling(struct mosixd *d, mfs_barrier_fn *fn, uint64_t a, uint64_t b);
/* The opposite way: mosix-mfs replies when the servers have the closes and writes of job @a. */
bool mfs_barrier_for_closes(struct mosixd *d, mfs_barrier_fn *fn, uint64_t a, uint64_t b);

/* For mfs.c: handles a reply. */
void mfs_barrier_on_reply(struct mosixd *d, const Mosix__MfsBarrier *m);
/* Runs the callbacks of all pending barriers, because no reply will come. */
void mfs_barrier_complete_all(struct mosixd *d);
/* Frees all pending barriers without running their callbacks. */
void mfs_barrier_free_all(struct mosixd *d);

#endif
