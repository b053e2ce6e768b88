/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A program away from home survives a power cut of its home, where it would have ended with the
 * machine. What it had changed and not yet confirmed by fsync(2) may be gone from the disk. So that
 * no later fsync(2) confirms it, the next one of each open file fails with EIO.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_UNSYNCED_H
#define MOSIX_MFSFUSE_CLIENT_UNSYNCED_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct call;
struct file;
struct inode;
struct peer;

/* Of an inode. */
struct unsynced {
	atomic_uint_fast64_t changes;    /* that the server has carried out for us */
	atomic_uint_fast64_t synced;     /* so many of them are on disk */
	atomic_uint_fast64_t changed_at; /* milliseconds */
	atomic_uint losses;              /* power cuts that may have taken some */
	atomic_uint told;                /* the last one that somebody knows of */
};

/* The server has answered the call without an error. */
void unsynced_note(const struct call *c);
/* The server of @p was in another era than this one. */
void unsynced_lost(struct peer *p);
/* @f has been opened. */
void unsynced_open(struct file *f);
/* How many changes an fsync() that is sent now confirms. */
uint64_t unsynced_count(struct inode *i);
/* It has: false if changes of before are lost and who has @f open does not know. */
bool unsynced_confirm(struct file *f, uint64_t count);

#endif
