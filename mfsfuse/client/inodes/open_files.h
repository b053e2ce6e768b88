/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The open files of each peer, and their records in the saved state. dispatch/file_lifetime.h ends
 * them.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_OPEN_FILES_H
#define MOSIX_MFSFUSE_CLIENT_INODES_OPEN_FILES_H

#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/inodes/inodes.h"

enum file_role {
	FILE_OF_KERNEL = 0,
	/* The kernel knows none of the others (sealed/implied_files.h). */
	FILE_READER = 1,      /* stands for all programs that have the inode open */
	FILE_WRITER = 2,      /* serves a burst of writes */
	FILE_DESCRIPTION = 3, /* holds the locks of one open file description */
	FILE_LISTER = 6,      /* see sealed/listers.h; the saved state has these numbers */
};

struct file {
	uint64_t id; /* also its number at the server */
	struct inode *inode;
	struct peer *peer;
	int flags;
	uint32_t uid, gid; /* who opened it; used for the kernel's own requests */
	uint64_t job;      /* as in its record, unless it was restored */
	bool dir;
	uint8_t role;               /* enum file_role */
	atomic_uint pins;           /* threads and calls that use a file with a role */
	bool no_maps, maps_counted; /* see cache/refused_mappings.h */
	bool has_held_maps;
	atomic_bool is_rivalled;
	uint64_t page_doubt;         /* the inode's, when the kernel got this file */
	atomic_bool has_first_bytes; /* see cache/cached_reads.h */
	struct stamp first_stamp;    /* of those bytes */
	struct file_rec *rec;        /* its record in the saved state */
	atomic_int err;              /* the server could not reopen it, or its locks are lost */
	/* A directory's fetched entries (ops/readdir.c). The kernel sends one request at a time. */
	struct listing *listing;
	unsigned int
		reported_losses; /* power cuts reported on it (unsynced.h); peer's thread only */

	/* Protected by the peer's lock. */
	bool local;                /* a local open */
	unsigned int opening;      /* REOPEN calls in flight */
	bool released;             /* released by the kernel: start no new call on it */
	bool flushed;              /* a descriptor may be closed, perhaps the last */
	int64_t locked_ms;         /* since when lock_notices.c watches its locks */
	uint64_t wrote_ms;         /* when it was created or last written */
	uint64_t last_early_write; /* last early-answered write in flight, or 0 */
	int64_t check_ms;          /* when to check whether a reader or lister is needed */
	pid_t lister;              /* the thread whose lister it is */
	bool is_listing_granted;   /* a recall would drop all that it has listed */
	bool closing;              /* implied_close_if() has it in its list */
	bool was_missed;           /* the last check found no user */
	struct file *next_closing;
	struct file *prev, *next; /* in inode->files */
	struct held_lock *locks;  /* record locks taken through it */
	UT_hash_handle hh;
};

/* Without @req, the file belongs to root. */
struct file *file_new(fuse_req_t req, struct inode *i, int flags, bool dir);
/* Returns the peer's open file with that number, or NULL. Needs the peer's lock. */
struct file *file_find(struct peer *p, uint64_t id);
struct file *file_lock_and_find(struct peer *p, uint64_t id);
/* Counts an open file. */
void file_count_open(struct file *f);
/* Writes the file's record to the saved state. Returns false if there is no room. */
bool file_record(struct file *f, struct inode *i);
/* Adds a recorded file to the peer's table, unless memory is short. Needs the peer's lock. */
bool file_list(struct file *f);
/* Convert between a file and the handle that the kernel uses for it. */
uint64_t file_handle(const struct file *f);
struct file *file_of(const struct fuse_file_info *fi);
uint64_t file_handle_of(uint64_t id, const struct file_rec *rec);
/*
 * Returns the number of an open file of the inode, or 0. The server needs one to reach an inode
 * that has no name any more.
 */
uint64_t file_hint(struct inode *i);
bool file_is_local(const struct file *f);

#endif
