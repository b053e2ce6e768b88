/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a restore from harming the processes that use the names of the job's unix sockets and named
 * pipes today. criu removes whatever socket has such a name, and writes the saved data into the
 * pipe.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_TAKEN_NAMES_H
#define MOSIX_CKPT_CHECKPOINT_TAKEN_NAMES_H

#include "ckpt/kept/list.h"
#include "ckpt/process/findings.h"
#include "ckpt/process/job_tree.h"
#include "common/err.h"

struct taken_names_job {
	/* For a caller that may not search /proc itself; or NULL. */
	bool (*is_pipe_open)(dev_t dev, ino_t inode);
	int images;             /* before image_fix_files() */
	const Kept__List *kept; /* or NULL */
	struct job_tree tree;
	const char *home_root;        /* at home: a "/" that has the later mounts too; or NULL */
	const uint64_t *home_sockets; /* see ckpt/state/bound_names.h */
	size_t home_socket_count;
	bool original_runs; /* on any node */
};

/* Reports each name that is taken, and changes nothing. Returns 0 or a negative errno. */
int taken_names_find(const struct taken_names_job *job, struct findings *findings);
/*
 * The same, but fails with -EADDRINUSE if a name is taken. Any failure has a message in @e. Returns
 * 1 with a warning in @e if it cannot tell.
 */
int taken_names_check(const struct taken_names_job *job, struct err *e);

#endif
