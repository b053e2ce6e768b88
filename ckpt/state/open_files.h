/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files that a job has open, maps, or stands in. criu opens them by name at the destination,
 * and by then a name may belong to another file. The source therefore records which file is in
 * which place of which process, and the destination compares before it votes.
 *
 * A file is known by its inode number, which is the same at home and through /mfs. It cannot be
 * given to another file meanwhile, since the source still has the file open. Only files of the home
 * node are recorded: all others are made anew at each node, or belong to it.
 */
#ifndef MOSIX_CKPT_STATE_OPEN_FILES_H
#define MOSIX_CKPT_STATE_OPEN_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "ckpt/checkpoint/rights.h"
#include "ckpt/worker.pb-c.h"
#include "common/err.h"

struct open_files_job {
	pid_t init;
	const char *cgroup;
	Worker__Mount **mounts;
	size_t mount_count;
	const struct rights_user *user; /* who restores it from a checkpoint, or NULL */
};

/* Adds the files of all processes to @x. 0 or negative. */
int open_files_record(const struct open_files_job *job, Worker__Extra *x);
/* -ESTALE, with a sentence that names the file, if a process has another file than the recorded
 * one.
 * @ghosts: the deleted files that criu has made again (ckpt/criu/ghost_files.h). */
int open_files_compare(const struct open_files_job *job, const Worker__Extra *x, const char *ghosts,
		       size_t ghosts_len, struct err *e);

/* Is the file with this name in the job one that is recorded when it is open? */
bool open_files_covers(const struct open_files_job *job, const char *name);

#endif
