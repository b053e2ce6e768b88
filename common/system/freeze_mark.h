/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Marks on the cgroup of a copy, by which mosixd and the guest tell each other why it must stay
 * frozen. A mark is an extended attribute, so it outlives both and ends with the copy.
 */
#ifndef MOSIX_COMMON_SYSTEM_FREEZE_MARK_H
#define MOSIX_COMMON_SYSTEM_FREEZE_MARK_H

#include <errno.h>
#include <stddef.h>
#include <sys/xattr.h>

/* By mosixd. The guest keeps such a job frozen throughout a move or checkpoint. */
#define MARK_MEMORY "user.mosix.awaits_memory"
/* By the guest; see job/guest/lease.h. */
#define MARK_LEASE "user.mosix.awaits_lease"

/* Returns 0 or a negative errno. */
static inline int freeze_mark_set(const char *cgroup, const char *mark, bool on)
{
	const int r = on ? setxattr(cgroup, mark, "1", 1, 0) : removexattr(cgroup, mark);

	return r < 0 && errno != ENODATA ? -errno : 0;
}

static inline bool freeze_mark_is_set(const char *cgroup, const char *mark)
{
	return getxattr(cgroup, mark, NULL, 0) > 0;
}

#endif
