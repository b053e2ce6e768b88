/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Pages of a job that came to this node before the job: kept in files in memory until its processes
 * are here.
 */
#ifndef MOSIX_CKPT_MEMORY_PAGE_STORE_H
#define MOSIX_CKPT_MEMORY_PAGE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/memory/private_memory.h"

struct page_store;

/* The files are made in @dir (see images_open()), which must stay, and may take @max bytes there.
 */
int page_store_new(struct page_store **ret, int dir, uint64_t max);
struct page_store *page_store_free(struct page_store *s);

/* Bodies of the frames XFER_PAGES, XFER_REPEAT and XFER_MAP. 0 or negative: -EPROTO, -ENOSPC, … */
int page_store_put(struct page_store *s, const uint8_t *body, size_t len);
int page_store_repeat(struct page_store *s, const uint8_t *body, size_t len);
int page_store_map(struct page_store *s, const uint8_t *body, size_t len);
uint64_t page_store_bytes(const struct page_store *s); /* that came */

/* Called now and then; negative ends it. */
struct page_progress {
	int (*fn)(void *arg, uint64_t bytes);
	void *arg;
};

/* Gives the restored processes in @cgroup their pages. They must not run. Processes that get more
 * than @max bytes are left out. page_store_give() reports to @p, too. 0 or negative. */
int page_store_fill(struct page_store *s, const char *cgroup, uint64_t max,
		    const struct page_progress *p);

/* A process that has not got its pages yet. */
struct page_owner {
	pid_t pid;                /* as this node sees it */
	int fd;                   /* the file in which its pages stand at their addresses */
	const struct ranges *map; /* which these are */
};
bool page_store_has_owner(const struct page_store *s);
/* Calls @fn for each until it returns negative, and returns that, or 0. */
int page_store_each_owner(struct page_store *s, const char *cgroup,
			  int (*fn)(void *arg, const struct page_owner *o), void *arg);
/* Gives it these ones. */
int page_store_give(struct page_store *s, const struct page_owner *o, const struct ranges *part);

#endif
