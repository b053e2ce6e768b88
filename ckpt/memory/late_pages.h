/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Memory that a job gets while it runs already. It came to this node before the job, and waits in
 * files. A page that the job touches comes at once; the others follow, whether it wants them or
 * not.
 *
 * The kernel tells of each touch by userfaultfd(2). When nobody has a process's userfaultfd open
 * any more, pages that are missing read as zeros: whoever serves them must not be the only one that
 * has it.
 *
 * A core dump that is written meanwhile lacks the pages that are missing.
 */
#ifndef MOSIX_CKPT_MEMORY_LATE_PAGES_H
#define MOSIX_CKPT_MEMORY_LATE_PAGES_H

#include <stdbool.h>
#include <stddef.h>

#include "ckpt/memory/private_memory.h"

/* The kernel must tell us of these events: else we could give the job a page that it has given up.
 */
#define LATE_PAGES_EVENTS                                                                 \
	(UFFD_FEATURE_EVENT_FORK | UFFD_FEATURE_EVENT_REMAP | UFFD_FEATURE_EVENT_REMOVE | \
	 UFFD_FEATURE_EVENT_UNMAP)

struct late_pages;

/* @new_fd: called with the userfaultfd of each process, also of those that are forked meanwhile;
 * negative is an error. Or NULL. */
int late_pages_new(struct late_pages **ret, int (*new_fd)(void *arg, int fd), void *arg);
/* Processes that miss pages have them lost then. */
struct late_pages *late_pages_free(struct late_pages *l);

/* A process: @uffd, registered and with LATE_PAGES_EVENTS; @store, a file in which the pages of
 * @map stand at their addresses. Both are taken, also on failure. 0 or negative. */
int late_pages_add(struct late_pages *l, int uffd, int store, const struct ranges *map);

/* To wait for with poll(): somebody needs a page. */
int late_pages_fd(const struct late_pages *l);
/* Serves who waits, then gives about @bytes of what nobody has asked for. 1: nothing is missing any
 * more, and it is time for late_pages_free(), as processes wait for us until then; 0; or negative.
 */
int late_pages_step(struct late_pages *l, size_t bytes);
/* Until nothing is missing. 0 or negative. */
int late_pages_finish(struct late_pages *l);

#endif
