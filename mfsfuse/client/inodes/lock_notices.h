/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the user of a job that one of its locks does not last as long as it would at home. An error
 * cannot do that: a program may never use its locked file again, and a lock that is taken again
 * does not show who had it in between. mosixd passes the notices on (common/mfs/notices.h).
 * Programs outside jobs get only a log line.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_LOCK_NOTICES_H
#define MOSIX_MFSFUSE_CLIENT_INODES_LOCK_NOTICES_H

#include "mfsfuse/client/inodes/open_files.h"

/* Reports that the server has not held a lock of @job on @i all the time. */
void lock_notices_lost(uint64_t job, struct inode *i);
/* Reports that a write of @job has failed after it had returned. */
void lock_notices_failed_write(uint64_t job, const char *what);
/* Reports that @job writes @i through the sealed mount, which does not follow close(). */
void lock_notices_unsealed(uint64_t job, struct inode *i);
/* Reports that a walk of @job does not end where it would at home (ops/mount_edges.h). */
void lock_notices_mount_edge(uint64_t job);
/* Reports that @job does not meet home's programs at a named pipe (ops/named_pipes.h). */
void lock_notices_named_pipe(uint64_t job, const char *name);
/* Reports that another program may have appended to @i in the middle of a write of @job. */
void lock_notices_torn_append(uint64_t job, struct inode *i);
/* Reports that the server sends no events for a watch of @job, because of the errno @err. */
void lock_notices_deaf_watch(uint64_t job, struct inode *i, int err);

/*
 * A record lock on a file that gets no FLUSH may outlast close(). A short one only looks like a
 * slower job, so only a lasting one is reported. Call lock_notices_watch() with the peer's lock
 * before a file gets a record lock. The watchdog calls lock_notices_check() while that returns
 * true.
 */
void lock_notices_watch(struct file *f);
bool lock_notices_check(struct peer *p);
/* The job's node has lost its connection while it was the only writer of a mapped file. */
void lock_notices_whole_pages(uint64_t job, struct inode *i);

#endif
