/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of mosix-mfs that must survive its crash: the inodes and open files that the kernel
 * knows, their locks, the names that the kernel caches, and unsent writes. They are records in a
 * shared memory file, whose descriptor the daemon keeps, like that of the FUSE connection. A record
 * is complete before the kernel learns of its object, so a client that is started on the same file
 * can resume where this one stopped.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_SAVED_STATE_H
#define MOSIX_MFSFUSE_CLIENT_BASE_SAVED_STATE_H

#include <stdatomic.h>
#include <stdint.h>

#include "mfsfuse/wire/wire.h"

#define STATE_INIT_MAX 256
#define STATE_NAME_MAX 175u
#define STATE_NAMES_MAX (1u << 18)
#define STATE_WRITES_MAX 64u
#define STATE_LOCK_WAITS_MAX 32u

enum state_kind {
	STATE_INODES,
	STATE_FILES,
	STATE_LOCKS,
	STATE_NAMES,
	STATE_DENIED,
	STATE_WRITES,
	STATE_KINDS,
};

/* Every record begins with a number that is 0 while it is free. */
struct inode_rec {
	uint64_t id, parent, nlookup, ino;
	uint32_t peer, mode;
	struct mfs_fh fh;
	bool kernel_caches; /* the kernel may cache its attributes, contents or names */
	uint8_t pad[3];
	_Atomic uint32_t finder;       /* uid + 1 of its last finder; 0: unknown */
	char name[STATE_NAME_MAX + 1]; /* "" if the name is too long */
};

/* A name that the kernel caches. */
struct name_rec {
	uint64_t id, dir;
	char name[STATE_NAME_MAX + 1];
};

/* Says who keeps a file from being mapped (cache/refused_mappings.h). */
enum refuser { REFUSER_KERNEL = 1, REFUSER_TETHER };

struct file_rec {
	uint64_t id;
	struct file *file; /* valid in this process only */
	uint64_t inode;
	int32_t flags, flock;
	uint32_t uid, gid;
	uint32_t peer;
	bool dir;
	bool released;          /* the kernel has released it, but the server may not know */
	bool local;             /* the server does not know it */
	uint8_t no_maps;        /* 0, or an enum refuser */
	uint16_t write_error;   /* unreported error of an early-answered write */
	bool needs_lock_notice; /* it gets no FLUSH; see lock_notices.h */
	uint8_t role;           /* as in struct file */
	uint32_t slot;          /* see sealed/descriptions.c */
	uint64_t job;           /* whose process opened it; 0: none, or not known */
};

/* A record lock in STATE_LOCKS. It belongs to the file through which it was taken. */
struct held_lock {
	uint64_t file; /* the file's number; first, as every record's id */
	struct held_lock *next;
	uint64_t record; /* index of the file's record in STATE_FILES */
	uint64_t owner;
	uint32_t type, pid;
	uint64_t start, end; /* end is exclusive, or UINT64_MAX */
};

/* A write that was answered before the server had it. */
struct write_rec {
	uint64_t id; /* increases with each write */
	uint64_t inode;
	/* The last request that has joined it, if the frame's body has reached that length. */
	uint64_t joined_request, joined_len;
	uint8_t frame[MFS_HDR_SIZE + MFS_DATA_MAX];
};

/* Denies an inode to a user (denied_names.h). */
struct denied_rec {
	uint64_t id, inode;
	uint32_t uid, gid;
	int32_t err;
	uint32_t pad;
};

/* An unanswered FUSE_SETLKW (open_requests.h). */
struct lock_wait {
	uint64_t unique;
	uint64_t request[12];
};

struct state_head {
	uint64_t magic;
	uint32_t sizes[STATE_KINDS];
	_Atomic uint32_t used[STATE_KINDS]; /* records that were ever used */
	uint8_t session[MFS_SESSION_SIZE];  /* this client's id at all servers */
	uint64_t last_id;                   /* the last inode number given out */
	_Atomic uint32_t init_len;          /* 0: the kernel's INIT was not answered yet */
	uint8_t init[STATE_INIT_MAX];
	int32_t backing_id; /* see cache/refused_mappings.c; 0: none */
	bool drained;       /* the last process has left no request open but lock_waits */
	uint32_t lock_wait_count;
	struct lock_wait lock_waits[STATE_LOCK_WAITS_MAX];
	_Atomic bool sealed_has_init;  /* the sealed mount's INIT was answered */
	_Atomic bool sealed_is_primed; /* see sealed/top.h */
	uint16_t sealed_mark;          /* see attr_ino() */
	uint64_t sealed_dev;
};

/* Maps the file, and initialises it if it is empty. Returns -EINVAL for an incompatible version. */
int state_open(int fd);
struct state_head *state_head(void);
/* Allocates a record, zeroed except for a write's frame. Returns NULL if the table is full. */
void *state_take(enum state_kind kind);
/* Frees a record. Ignores NULL. */
void state_put(enum state_kind kind, void *rec);
/* Returns the record with that index, or NULL if it was never allocated. */
void *state_at(enum state_kind kind, uint64_t number);
uint64_t state_number(enum state_kind kind, const void *rec);
/* Calls @fn for each record in use. @fn may free its record. Returns 0 or the last error of @fn. */
int state_each(enum state_kind kind, int (*fn)(void *rec));

#endif
