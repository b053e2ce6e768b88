/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates and looks for the file mosix-JOB.new-home-HEX; see fence.h. */
#include "ckpt/checkpoint/fence.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"

struct place {
	char dir[PATH_MAX], name[NAME_MAX + 1];
};

/*
 * Returns a descriptor of the directory, or a negative errno. The name has a random part, so other
 * users cannot foresee it, and no later job has the same. A dot keeps it out of the job's patterns.
 */
static int open_place(int tree, const Mosix__JobSpec *job, struct place *ret)
{
	const char *series = job->checkpoint_file;
	int dir;

	if (!series && (!job->has_fence || job->parent))
		return -ENOENT;
	if (series)
		snprintf(ret->dir, sizeof(ret->dir), "%.*s", (int)(basename(series) - series),
			 series);
	else
		snprintf(ret->dir, sizeof(ret->dir), "%.*s", (int)job->cwd.len,
			 (const char *)job->cwd.data);
	snprintf(ret->name, sizeof(ret->name), "%smosix-%s.new-home-%016" PRIx64, series ? "" : ".",
		 jobid_str(job->job).s, job->fence);
	/* EAGAIN: somebody renamed or mounted something while the kernel followed "..". */
	do
		dir = open_resolved(tree, ret->dir, O_RDONLY | O_DIRECTORY,
				    RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);
	while (dir == -EAGAIN);
	return dir;
}

/*
 * Some file systems change owners. So the owner counts only where other users cannot remove the
 * checkpoints anyway.
 */
static bool is_fence(int dir, const char *name, uid_t user)
{
	struct stat st;

	return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       (st.st_uid == user || fstat(dir, &st) < 0 || !(st.st_mode & S_ISVTX));
}

int fence_put_up(int tree, const Mosix__JobSpec *replaced, struct err *e)
{
	const bool comes_back =
		replaced->checkpoint_file || (replaced->queue && replaced->queue->retries);
	struct place place;
	_cleanup_fd_ int dir = open_place(tree, replaced, &place), fd = -1;
	int r = dir;

	if (dir >= 0 && !is_fence(dir, place.name, replaced->uid)) {
		fd = openat(dir, place.name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		r = fd < 0 || fsync(dir) < 0 ? -errno : 0;
	}
	/* This node need not see the series, and most jobs need not be able to write where they
	 * work. */
	if (r >= 0 || r == -ENOENT || (!comes_back && (r == -EACCES || r == -EROFS)))
		return 0;
	return err_sys(e, r, "cannot create %s in %s", place.name, place.dir);
}

bool fence_is_up(int tree, const Mosix__JobSpec *job)
{
	struct place place;
	_cleanup_fd_ int dir = open_place(tree, job, &place);

	return dir >= 0 && is_fence(dir, place.name, job->uid);
}
