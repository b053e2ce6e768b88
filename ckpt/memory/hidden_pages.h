/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Pages that were sent already, and that criu and tar shall not save again. The worker lists them
 * in a file for the library that it loads into both programs (ckpt/preload/hide_pages.c).
 *
 * criu begins while the worker still sends the last pages. The worker holds a lock on the file
 * until then, and seals the file when the list is complete.
 */
#ifndef MOSIX_CKPT_MEMORY_HIDDEN_PAGES_H
#define MOSIX_CKPT_MEMORY_HIDDEN_PAGES_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>

/* Names the file: an array of struct hidden in the order of hidden_compare(). A new layout needs a
 * new name here, because an upgrade can replace the library under a running worker. */
#define HIDDEN_ENV "MOSIX_HIDDEN_LIST"

/* A process, or a file in memory. */
struct hidden_owner {
	uint64_t device; /* 0: a process */
	uint64_t number;
};

/* Addresses in a process, or offsets in a file. The ranges of one owner do not overlap. */
struct hidden {
	struct hidden_owner owner;
	uint64_t start, end;
};

static inline struct hidden_owner hidden_process(pid_t pid)
{
	return (struct hidden_owner){0, (uint64_t)pid};
}

/* @name: as /proc shows it. System V segments have inode numbers of their own on the device of all
 * other shared memory. */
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
	const struct hidden *a = first, *b = second;

	if (a->owner.device != b->owner.device)
		return a->owner.device < b->owner.device ? -1 : 1;
	if (a->owner.number != b->owner.number)
		return a->owner.number < b->owner.number ? -1 : 1;
	return a->end < b->end ? -1 : a->end > b->end;
}

/* ---------------------------------------------------------------- the worker */

struct hidden_list {
	int fd; /* the file; empty until hidden_publish() */
	struct hidden *list;
	size_t count, size;
};

/* These three return 0 or negative. */
int hidden_init(struct hidden_list *h);
int hidden_add(struct hidden_list *h, struct hidden_owner owner, uint64_t start, uint64_t end);
int hidden_publish(struct hidden_list *h);
/* Makes a criu that waits for the list give up. Does nothing after hidden_publish(). */
void hidden_cancel(struct hidden_list *h);
void hidden_done(struct hidden_list *h);

struct hidden_environment {
	char preload[PATH_MAX], list[64];
};

/* Writes the two variables that load the library. For a child of the process that has @fd. */
void hidden_environment(int fd, struct hidden_environment *ret);

#endif
