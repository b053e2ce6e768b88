/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the write locks that a process holds through a descriptor, whether this node's kernel has
 * them or a server of /mfs. The guest and the source's worker use this.
 */
#ifndef MOSIX_CKPT_LOCKS_DESCRIPTOR_LOCKS_H
#define MOSIX_CKPT_LOCKS_DESCRIPTOR_LOCKS_H

#include "ckpt/locks/remote_locks.h"
#include "common/system/proc.h"

struct descriptor_name {
	char s[200];
};

/* Returns the name of the open file for a message. */
struct descriptor_name descriptor_name(pid_t pid, int fd);
/* Gets the next POSIX lock in the fdinfo *@info, and advances that. Returns false at the end. */
bool descriptor_locks_next_posix(const char **info, struct mfs_record_lock *ret);
/* Fills @ret with the locks in this node's kernel that the fdinfo @info lists. */
void descriptor_locks_get_local(const char *info, struct descriptor_locks *ret);
/* Any open() of the file then sends SIGIO to the holder, which dies unless it expects that. */
bool descriptor_locks_has_write_lease(const char *info);
/* Returns true, and fills @ret, if the descriptor with the fdinfo @info holds a write lock. */
bool descriptor_locks_get(struct remote_locks *remote, pid_t pid, int fd, const char *info,
			  struct descriptor_locks *ret);
/* True for POSIX write locks in this node's kernel, which leave by MFS_LOCKS_PLEDGE. */
bool descriptor_locks_need_pledge(const struct descriptor_locks *l);
/* Returns the kinds of lock that criu cannot take while the old copy lives: enum lock_kind. */
unsigned int descriptor_locks_to_offer(const struct descriptor_locks *l);

#endif
