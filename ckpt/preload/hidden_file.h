/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file through which the worker (ckpt/criu/hidden_pages.h) tells hide_pages.c what to hide. */
#ifndef MOSIX_CKPT_PRELOAD_HIDDEN_FILE_H
#define MOSIX_CKPT_PRELOAD_HIDDEN_FILE_H

#include <stdint.h>
#include <string.h>
#include <sys/types.h>

/*
 * The environment variable with the path of the file, which holds an array of struct hidden_range
 * sorted by hidden_compare(). A new layout needs a new variable name, because an upgrade can
 * replace the library under a running worker.
 */
#define HIDDEN_ENV "MOSIX_HIDDEN_LIST"

/* The owner of a range: a process or a shared memory file. */
struct hidden_owner {
	uint64_t device; /* 0 for a process */
	uint64_t number;
};

/* Addresses in a process, or offsets in a file. The ranges of one owner do not overlap. */
struct hidden_range {
	struct hidden_owner owner;
	uint64_t start, end;
};

static inline struct hidden_owner hidden_process(pid_t pid)
{
	return (struct hidden_owner){0, (uint64_t)pid};
}

/*
 * Returns the identity of a shared memory file; @name is its name in /proc. System V segments get a
 * flag bit, because they number their inodes separately but share the device with all other shared
 * memory.
 */
static inline struct hidden_owner hidden_file(dev_t dev, uint64_t inode, const char *name)
{
	const uint64_t system_v = strncmp(name, "/SYSV", strlen("/SYSV")) == 0;

	return (struct hidden_owner){dev | system_v << 63, inode};
}

static inline bool hidden_is_same(struct hidden_owner a, struct hidden_owner b)
{
	return a.device == b.device && a.number == b.number;
}

static inline int hidden_compare(const void *first, const void *second)
{
	const struct hidden_range *a = first, *b = second;

	if (a->owner.device != b->owner.device)
		return a->owner.device < b->owner.device ? -1 : 1;
	if (a->owner.number != b->owner.number)
		return a->owner.number < b->owner.number ? -1 : 1;
	return a->end < b->end ? -1 : a->end > b->end;
}

#endif
