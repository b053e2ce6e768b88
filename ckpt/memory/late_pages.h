/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a restored job its memory while it already runs; the destination's guest calls this
 * (job/guest/move/late_memory.c). The pages reached this node before the job and wait in files. A
 * page that the job touches is copied at once, and the others follow in the background.
 *
 * The kernel reports each fault through userfaultfd(2). Once the last copy of a process's
 * userfaultfd is closed, its missing pages read as zeros, so the serving process must not be the
 * only one that holds the descriptor.
 *
 * A core dump that is written meanwhile lacks the missing pages.
 */
#ifndef MOSIX_CKPT_MEMORY_LATE_PAGES_H
#define MOSIX_CKPT_MEMORY_LATE_PAGES_H

#include <stdbool.h>
#include <stddef.h>

#include "ckpt/memory/private_memory.h"

/* The userfaultfd must report these events, or the job could get a page that it has discarded. */
#define LATE_PAGES_EVENTS                                                                 \
	(UFFD_FEATURE_EVENT_FORK | UFFD_FEATURE_EVENT_REMAP | UFFD_FEATURE_EVENT_REMOVE | \
	 UFFD_FEATURE_EVENT_UNMAP)

struct late_pages;

/*
 * Creates an empty set of processes. @new_fd, if not NULL, is called with the userfaultfd of each
 * process, including children forked later; a negative result is an error.
 */
int late_pages_new(struct late_pages **ret, int (*new_fd)(void *arg, int fd), void *arg);
/* Stops serving. Pages that are still missing are lost. */
struct late_pages *late_pages_free(struct late_pages *l);
/* While @has_threads returns false for the @arg above, events are known to come in order. */
void late_pages_ask_about_threads(struct late_pages *l, bool (*has_threads)(void *arg));

/*
 * Adds a process. @uffd must be registered and have LATE_PAGES_EVENTS. @store is a file that holds
 * the pages of @map at offsets equal to their addresses. Takes ownership of both descriptors, even
 * on failure. Returns 0 or a negative errno.
 */
int late_pages_add(struct late_pages *l, int uffd, int store, const struct ranges *map);

/* Returns a descriptor for poll() that is readable when a process waits to be served. */
int late_pages_fd(const struct late_pages *l);
/*
 * Serves pending faults, then copies about @bytes of other missing pages. Returns 0 while pages are
 * missing, or a negative errno. Returns 1 when none is missing: the caller must then call
 * late_pages_free(), because faults keep blocking until it does.
 */
int late_pages_step(struct late_pages *l, size_t bytes);

#endif
