/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs remembers the record locks that local processes hold, so that it can take them again
 * when the server has lost them. All functions need the peer's lock.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_LOCK_TABLE_H
#define MOSIX_MFSFUSE_CLIENT_INODES_LOCK_TABLE_H

#include "mfsfuse/client/inodes/open_files.h"

/* Records that @owner now holds a lock of that type on the range, or none with F_UNLCK. */
void lock_table_set(struct file *f, uint64_t owner, const struct mfs_lock *l);
/* Returns true if any process here holds a record lock or a flock on the inode. */
bool lock_table_has_any(const struct inode *i);
/* Returns true if @owner holds an exclusive lock on the file's inode, through any file. */
bool lock_table_has_exclusive(const struct file *f, uint64_t owner);
/*
 * Returns the type of the lock that @owner holds at @start, and lowers *end to where that changes.
 */
uint32_t lock_table_type(const struct inode *i, uint64_t owner, uint64_t start, uint64_t *end);
/* Returns the process that took a lock of @type at @offset for another than @owner, or 0. */
uint32_t lock_table_holder(const struct inode *i, uint64_t owner, uint32_t type, uint64_t offset);
/*
 * Returns the owner that stands for the open file itself, or 0 if it is unknown. Call it when the
 * thread @closer has closed the file, and its process's locks are removed: a lock that this process
 * took and that is still there is an open file description lock.
 */
uint64_t lock_table_file_owner(const struct file *f, pid_t closer);
/* Removes all locks of @owner on the file's inode. */
void lock_table_drop_owner(struct file *f, uint64_t owner);
void lock_table_free(struct file *f);
/* Restores a record of STATE_LOCKS that an earlier process left. */
int lock_table_restore(void *rec);

#endif
