/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists a job's sockets or pipes by inode, and recognises the pipes that lead out of it. */
#ifndef MOSIX_CKPT_MOVABLE_ENDS_H
#define MOSIX_CKPT_MOVABLE_ENDS_H

#include "ckpt/movable/look.h"

struct end {
	uint64_t inode;
	struct holding *holding;
};

/* Sorted by inode. Starts zeroed. */
struct ends {
	struct end *list;
	size_t count, capacity;
};

/* @prefix is "socket:[" or "pipe:[". Returns 0 or -ENOMEM. */
int ends_list(struct ends *ret, struct snapshot *s, const char *prefix);
void ends_done(struct ends *all);
/* Returns the first entry after @e that has another inode, or the end of the list. */
const struct end *ends_next(const struct ends *all, const struct end *e);
/*
 * Returns a copy of a descriptor with the inode of *@e, and advances *@e to its holder. Returns
 * -ESRCH if all have been closed, or another negative errno.
 */
int ends_copy(const struct ends *all, const struct end **e);
/* True if the job holds the socket, perhaps in a process that is younger than the snapshot. */
bool ends_has_socket(const struct look *l, const struct ends *sockets, uint64_t inode);

/* Returns 0 or a negative errno. */
int ends_check_pipes(struct look *l);

#endif
