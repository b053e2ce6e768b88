/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs reports changes that a power cut at the server may have lost. A job away from home
 * survives a power cut of its home, where it would have died with the machine. Changes that it had
 * not yet confirmed with fsync(2) may be gone from the disk. So the next fsync(2) on each open file
 * fails with EIO instead of confirming them.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_UNSYNCED_H
#define MOSIX_MFSFUSE_CLIENT_INODES_UNSYNCED_H

#include <stdatomic.h>
#include <stdint.h>

struct call;
struct file;
struct inode;
struct peer;

/* An inode's counters. */
struct unsynced {
	atomic_uint_fast64_t changes;    /* carried out by the server for us */
	atomic_uint_fast64_t synced;     /* how many of them are on disk */
	atomic_uint_fast64_t changed_at; /* milliseconds */
	atomic_uint losses;              /* power cuts that may have lost changes */
	atomic_uint reported;            /* the last loss reported to any program */
};

/* Counts the change, if any, that a successful call has made. */
void unsynced_note(const struct call *c);
/* Marks recent unsynced changes as lost. Call it when the server of @p reports a new era. */
void unsynced_lost(struct peer *p);
/* Sets up a file that has just been opened. */
void unsynced_open(struct file *f);
/* Returns the number of changes that an fsync() sent now will confirm. */
uint64_t unsynced_count(struct inode *i);
/*
 * Records that fsync() has confirmed @count changes. Returns false if earlier changes were lost and
 * that has not been reported on @f yet.
 */
bool unsynced_confirm(struct file *f, uint64_t count);

#endif
