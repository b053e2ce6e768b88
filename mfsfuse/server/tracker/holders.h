/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the programs that have a file open from losing a line in its cut. Linux cannot make a
 * truncation depend on the size, and cannot hold up the write of a program at home. So the write
 * tracker looks for those programs, and holds up only the writes that come through /mfs.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_HOLDERS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_HOLDERS_H

#include <pthread.h>

#include "mfsfuse/server/tracker/plan.h"

/*
 * Gives VERDICT_HELD to each of the @steps whose file in @fds another program can write. That
 * leaves out the restored job, and whoever shares an open file with its deputy or the deputy's
 * parent, as in `{ mosix-run … & make; } >out`. If the search fails or takes too long, all
 * steps get VERDICT_SHARED. Needs root.
 */
void holders_find(const struct witness_request *m, struct step *const *steps, const int *fds,
		  size_t count);

/* A client's write to the file @fh holds this lock. */
#define WRITE_SCOPE(fh) \
	_cleanup_(holders_unlockp) pthread_rwlock_t *const write_lock = holders_begin_write(fh)
pthread_rwlock_t *holders_begin_write(const struct mfs_fh *fh);
/* Holds up those writes. Returns NULL if they have not paused for some seconds. */
pthread_rwlock_t *holders_stop_writes(const struct object_key *key);
void holders_unlockp(pthread_rwlock_t *const *lock);

#endif
