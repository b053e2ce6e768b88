/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes one thread of a root process access files as a job's user. In an agent
 * (common/rights/confine.h), "root" means only the capabilities that it has kept.
 */
#ifndef MOSIX_COMMON_RIGHTS_FILE_USER_H
#define MOSIX_COMMON_RIGHTS_FILE_USER_H

#include <stddef.h>
#include <sys/fsuid.h>
#include <sys/types.h>

#include "common/rights/capabilities.h"

struct file_user {
	uid_t uid;
	gid_t gid;
	const gid_t *groups;
	size_t group_count;
};

/* These change only that ID of this thread. They return the former one, even if they fail. */
static inline uid_t file_user_set_uid(uid_t uid)
{
	return (uid_t)setfsuid(uid);
}

static inline gid_t file_user_set_gid(gid_t gid)
{
	return (gid_t)setfsgid(gid);
}

/* The IDs with which this thread accesses files now. */
static inline uid_t file_user_uid(void)
{
	return file_user_set_uid((uid_t)-1);
}

static inline gid_t file_user_gid(void)
{
	return file_user_set_gid((gid_t)-1);
}

/* Both return 0 or a negative errno. Call the second even if the first has failed. */
int file_user_become(const struct file_user *user);
int file_user_become_root(void);

/* Opens @path for reading with the rights of @user. Returns the descriptor or a negative errno. */
int file_user_open(const struct file_user *user, const char *path);

#endif
