/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The list of pages that the source has already sent, so that criu and tar do not save them again.
 * The worker writes it to a file for the library that it preloads into both programs
 * (ckpt/preload/hide_pages.c).
 *
 * criu starts while the worker is still sending the last pages. The worker keeps the file locked
 * until then, and seals it when the list is complete.
 */
#ifndef MOSIX_CKPT_MEMORY_HIDDEN_PAGES_H
#define MOSIX_CKPT_MEMORY_HIDDEN_PAGES_H

#include <stdbool.h>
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

/* ---------------------------------------------------------------- the worker */

struct hidden_list {
	int fd; /* the file; empty until hidden_publish() */
	struct hidden_range *list;
	size_t count, size;
};

/* These three return 0 or a negative errno. */
int hidden_init(struct hidden_list *h);
int hidden_add(struct hidden_list *h, struct hidden_owner owner, uint64_t start, uint64_t end);
int hidden_publish(struct hidden_list *h);
/* Makes a criu that waits for the list give up. Does nothing after hidden_publish(). */
void hidden_cancel(struct hidden_list *h);
void hidden_done(struct hidden_list *h);

struct hidden_environment {
	char list[64];
};

/* Formats HIDDEN_ENV. Call it in a child of the process that holds @fd. */
void hidden_environment(int fd, struct hidden_environment *ret);

#endif
