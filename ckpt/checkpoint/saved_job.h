/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The frozen job, for the modules that add files to its checkpoint in the source's worker. */
#ifndef MOSIX_CKPT_CHECKPOINT_SAVED_JOB_H
#define MOSIX_CKPT_CHECKPOINT_SAVED_JOB_H

#include <limits.h>

#include "ckpt/kept/list.h"
#include "ckpt/process/job_tree.h"

struct saved_job {
	const Worker__Dump *dump;
	const struct file_user *user;
	int root; /* from leftover_open_root() */
	Kept__List *list;
};

/* True if @path lies on a file system of the job's home. */
bool saved_job_is_home_path(const struct saved_job *job, const char *path);
/*
 * Gets the plain path of the directory to which the job's @path leads, under the RESOLVE_ flags in
 * @resolve. Call it with the user's rights. Returns 0 or a negative errno.
 */
int saved_job_find_directory(const struct saved_job *job, const char *path, uint64_t resolve,
			     char ret[PATH_MAX]);

#endif
