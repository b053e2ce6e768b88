/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A file or directory that a client has open. files/open_files.h makes, finds and frees it. */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_SERVED_FILE_H
#define MOSIX_MFSFUSE_SERVER_SESSION_SERVED_FILE_H

#include <pthread.h>
#include <stdatomic.h>

#include "mfsfuse/wire/hash_table.h"
#include "mfsfuse/wire/wire.h"

struct program_use;
struct writer;

/* The client chooses its id. */
struct served_file {
	uint64_t id;
	struct mfs_fh node;
	uint32_t uid; /* against whose share it counts */
	int fd;
	int flags;
	bool dir;
	bool is_remote;      /* on a network file system */
	atomic_bool appends; /* `fd` has O_APPEND */
	/* When the client last wrote, or may have; since the epoch. See ops/data.c. */
	_Atomic int64_t written_ms;
	atomic_bool is_overtaken;
	/* Where the last append ended for the client's kernel, and where it really did. */
	_Atomic uint64_t append_offset, append_end;
	uint64_t conn_number; /* of the last write, or 0 */
	unsigned int refs;    /* this and the former are protected by the session's lock */
	bool is_suspended;    /* so is this: nobody may get the file (locks/own_opens.h) */
	atomic_bool no_sendfile;
	atomic_bool flocked;
	atomic_int flock_fd; /* holds the flock: `fd`, or a description that the file has joined */
	atomic_bool flock_shared;    /* another copy of the job may hold that description too */
	atomic_bool was_offered;     /* @fd may have become a description that a user shares */
	bool has_open_grant;         /* has MFS_GRANT_WHILE_OPEN */
	atomic_bool has_write_gate;  /* see delegation/write_behind.c */
	uint64_t write_refused_ms;   /* last refusal of MFS_GRANT_WRITES; deleg.lock */
	struct writer *writer;       /* NULL if the file is read-only */
	struct program_use *program; /* see running_programs.h; or NULL */
	pthread_mutex_t lock;        /* protects `pos`, the position in a directory */
	uint64_t pos;
	UT_hash_handle hh;               /* protected by the session's lock */
	struct served_file *prev, *next; /* in the session's `closing` */
};

#endif
