/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Describes a file of shared memory, so that the destination of a move can create it before the
 * job arrives, and receive its pages straight into it (ckpt/transfer/shared_store.h).
 */
#ifndef MOSIX_CKPT_MEMORY_SHARED_FILE_H
#define MOSIX_CKPT_MEMORY_SHARED_FILE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define SHARED_FILES_MAX 256u /* at a time; each has a slot */
#define SHARED_FILE_BYTES_MAX (UINT64_C(1) << 44)
#define SHARED_OWNER (1u << 31) /* plus a slot: takes the place of a process in page frames */
#define SHARED_FILE_HEAD 32u    /* bytes of a packed description before its name */

enum shared_kind {
	SHARED_NONE,  /* the slot is free */
	SHARED_MEMFD, /* criu restores an anonymous mapping as a memfd, too */
	SHARED_SYSTEM_V,
	SHARED_DEV_SHM, /* a file at the top of the job's /dev/shm */
};

struct shared_file {
	enum shared_kind kind;
	uint64_t device, inode;  /* at the source; a segment's inode is its ID */
	uint32_t key;            /* of a segment */
	uint64_t segment_bytes;  /* likewise */
	char name[NAME_MAX + 1]; /* of a memfd, or in /dev/shm; there "" means deleted */
};

/* Where a job keeps shared memory that has a name or a key. */
struct shared_places {
	pid_t init;      /* is in the job's ipc namespace */
	const char *shm; /* the job's /dev/shm, or NULL */
};

/* Describes the open file @fd. The kind is SHARED_NONE if a destination cannot create it early. */
void shared_file_describe(int fd, const struct shared_places *job, struct shared_file *ret);
/* True if a file that was created for @a can serve for @b: at most a name in /dev/shm differs. */
bool shared_file_is_same(const struct shared_file *a, const struct shared_file *b);

/* Returns the bytes written. */
size_t shared_file_pack(const struct shared_file *f, uint8_t ret[SHARED_FILE_HEAD + NAME_MAX]);
/* Returns 0 or -EPROTO. */
int shared_file_unpack(const uint8_t *data, size_t len, struct shared_file *ret);

#endif
