/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Marks the cgroup of a copy that mosixd has frozen for lack of memory. The mark is an extended
 * attribute, so it outlives mosixd and ends with the copy. The guest keeps a marked job frozen
 * throughout a move or checkpoint.
 */
#ifndef MOSIX_COMMON_SYSTEM_MEMORY_MARK_H
#define MOSIX_COMMON_SYSTEM_MEMORY_MARK_H

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/xattr.h>

#define MEMORY_MARK "user.mosix.awaits_memory"

/* Returns 0 or a negative errno. */
static inline int memory_mark_set(const char *cgroup, bool on)
{
	const int r =
		on ? setxattr(cgroup, MEMORY_MARK, "1", 1, 0) : removexattr(cgroup, MEMORY_MARK);

	return r < 0 && errno != ENODATA ? -errno : 0;
}

static inline bool memory_mark_is_set(const char *cgroup)
{
	return getxattr(cgroup, MEMORY_MARK, NULL, 0) > 0;
}

#endif
