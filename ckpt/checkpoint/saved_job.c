/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up paths in a job that is being saved; see saved_job.h. */
#include "ckpt/checkpoint/saved_job.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"

bool saved_job_is_home_path(const struct saved_job *job, const char *path)
{
	const Worker__Mount *m = job_tree_mount_of(job->dump->mounts, job->dump->n_mounts, path);

	return m ? m->of_home : !path_is_of_node(path);
}

int saved_job_find_directory(const struct saved_job *job, const char *path, uint64_t resolve,
			     char ret[PATH_MAX])
{
	_cleanup_fd_ int dir = open_resolved(job->root, path, O_PATH | O_DIRECTORY,
					     RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS | resolve);
	ssize_t n;

	if (dir < 0)
		return dir;
	n = readlink(fd_link(dir).s, ret, PATH_MAX - 1);
	if (n < 0)
		return -errno;
	ret[n] = '\0';
	return 0;
}
