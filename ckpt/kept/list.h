/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The list of the files that a checkpoint keeps (ckpt/kept.proto). It passes through these steps:
 *
 *	save     worker       held.h       names the files that the frozen job holds
 *	         mosix-store  survey.h     adds their attributes, and then their contents
 *	restore  mosix-store  plan.h       compares them with today's files
 *	                      put_back.h   puts back what is gone, and rolls back
 *	         worker       outcome.h    adapts criu's images, and warns the user
 *
 * Only mosix-store uses the paths, and it has the rights of the job's user.
 */
#ifndef MOSIX_CKPT_KEPT_LIST_H
#define MOSIX_CKPT_KEPT_LIST_H

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "ckpt/kept.pb-c.h"
#include "common/err.h"

#define KEPT_PIECE (1u << 20)
#define PIECE_IN_BASE (1ull << 62) /* see ckpt/checkpoint/contents.h */
#define KEPT_SECRET_SIZE 32u
#define KEPT_SECOND_NS 1000000000
#define KEPT_ACL "system.posix_acl_access"

/* Checkpoints store these flags. */
enum kept_use {
	KEPT_HELD = 1 << 0,       /* the job cannot be restored without it */
	KEPT_READS = 1 << 1,      /* through a descriptor or mapping */
	KEPT_APPENDS = 1 << 2,    /* through a descriptor with O_APPEND */
	KEPT_OVERWRITES = 1 << 3, /* through any other descriptor, or a shared mapping */
	KEPT_MAPS = 1 << 4,
	KEPT_RUNS = 1 << 5,      /* it is the executable, or mapped privately, like a library */
	KEPT_INIT = 1 << 6,      /* mosix-init maps it */
	KEPT_OUTPUT = 1 << 7,    /* the job's standard output (ckpt/files/saved_output.h) */
	KEPT_OF_NODE = 1 << 8,   /* it is no file of home */
	KEPT_SCRATCH = 1 << 9,   /* the job has made it, and may use it again by name */
	KEPT_FOREIGN = 1 << 10,  /* a restore cannot reach it through the tree of home */
	KEPT_GUESSED = 1 << 11,  /* with KEPT_SCRATCH: the job has only a pattern of its name */
	KEPT_OWN = 1 << 14,      /* with KEPT_SCRATCH: it is temporary and private */
	KEPT_WATCHED = 1 << 15,  /* by inotify; any file of that name will do */
	KEPT_EXECUTES = 1 << 16, /* with KEPT_RUNS: it is the executable of a process */
};

#define KEPT_WRITES (KEPT_APPENDS | KEPT_OVERWRITES)

/* Returns an empty list, or NULL. Free a list with msg_free(). */
Kept__List *kept_list_new(void);
/* Returns NULL unless the bytes are a sorted list of valid entries. */
Kept__List *kept_list_unpack(const void *data, size_t len);
/*
 * Adds @uses to the entry for @path, which it creates if necessary, with its directories. @ret may
 * be NULL. Returns 0, -EINVAL for a path that is not absolute and plain, -E2BIG if the list is
 * full, or -ENOMEM.
 */
int kept_list_add(Kept__List *list, const char *path, unsigned int uses, Kept__File **ret);
/* Returns NULL if there is no such entry, or no list. */
Kept__File *kept_list_find(const Kept__List *list, const char *path);
Kept__File *kept_list_parent(const Kept__List *list, const Kept__File *f);
/* Takes room for @bytes of text in an entry. Returns 0 or -E2BIG. */
int kept_list_reserve(Kept__List *list, size_t bytes);
/*
 * Adds a line for the user's standard error. Of a flood, only the first lines stay, but harmless
 * ones do not crowd out a grave one: a mismatch, or what the restore puts back.
 */
void kept_list_tell(Kept__List *list, bool is_grave, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
#define kept_list_warn(list, ...) kept_list_tell(list, false, __VA_ARGS__)

/* True if the checkpoint holds the bytes of @f. */
bool kept_has_contents(const Kept__File *f);
/* True for a program, a library, or a mapped file of the system. */
bool kept_is_program(const Kept__File *f);
/* True if @path lies in a tree that a reboot may empty. */
bool kept_is_volatile(const char *path);
/* True for a semaphore to which Python has given a random name. It is a part of the job's state. */
bool kept_is_own_semaphore(const Kept__File *f);
/* True if only a name in the job's memory suggests that the job has made it. */
bool kept_may_be_of_others(const Kept__File *f);
/* True for two names of one regular file. */
bool kept_is_same_file(const Kept__File *a, const Kept__File *b);
size_t kept_piece_count(const Kept__File *f);
size_t kept_piece_bytes(const Kept__File *f, size_t piece);

struct kept_sum {
	uint8_t bytes[16];
};

struct kept_sum kept_sum_of(const Kept__List *list, const void *data, size_t len);
bool kept_has_sum(const Kept__File *f, size_t piece, struct kept_sum sum);

/*
 * Finds @path below @root without following any link. Returns an O_PATH descriptor or a negative
 * errno.
 */
int kept_look_up(int root, const char *path, struct stat *ret);
int64_t kept_time_ns(struct timespec t);
/* Compares size and modification time. */
bool kept_looks_unchanged(const Kept__File *f, const struct stat *st);

#endif
