/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reaches a job's directories from outside its mount namespace, with the rights of its user. The
 * worker and the guest use this while the job has no processes.
 */
#ifndef MOSIX_CKPT_PROCESS_JOB_TREE_H
#define MOSIX_CKPT_PROCESS_JOB_TREE_H

#include <stddef.h>

#include "ckpt/worker.pb-c.h"
#include "common/rights/file_user.h"
#include "common/system/mountinfo.h"

struct job_tree {
	const char *root; /* the job's "/", as a path in the caller's mount namespace */
	Worker__Mount *const *mounts;
	size_t mount_count;
	struct file_user user;
	const struct mount_table *home; /* the mounts of home, or NULL */
};

/* Returns the mount on which the job's @path lies, or NULL for the job's "/". */
const Worker__Mount *job_tree_mount_of(Worker__Mount *const *mounts, size_t count,
				       const char *path);

/*
 * Calls @fn as the user, with the directory of @path and the last part of @path. If the directory
 * is missing, @fn gets the nearest one above it, in which criu would create the file. Follows no
 * symbolic link. Returns the result of @fn, or a negative errno: -EXDEV if @path lies on a mount of
 * @tree->home that is none of @tree->mounts.
 */
int job_tree_at(const struct job_tree *tree, const char *path,
		int (*fn)(int dir, const char *name));

#endif
