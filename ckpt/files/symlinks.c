/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Clears "nosymfollow" on all mounts of a job, from a child inside the job's mount namespace. See
 * symlinks.h.
 */
#include "ckpt/files/symlinks.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/worker.pb-c.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "common/system/proc.h"

struct job_mounts {
	int ns;
	Worker__Mount *const *list;
	size_t count;
};

int mount_restrict(const char *point, bool no_exec, bool no_symlinks)
{
	struct mount_attr attr = {.attr_set = (no_exec ? MOUNT_ATTR_NOEXEC : 0) |
					      (no_symlinks ? MOUNT_ATTR_NOSYMFOLLOW : 0)};
	_cleanup_fd_ int fd = -1;

	if (!attr.attr_set)
		return 0;
	fd = open_resolved(AT_FDCWD, point[1] ? point + 1 : ".", O_PATH, RESOLVE_NO_SYMLINKS);
	if (fd < 0)
		return fd;
	return mount_setattr(fd, "", AT_EMPTY_PATH, &attr, sizeof(attr)) < 0 ? -errno : 0;
}

static int clear_nosymfollow(void *arg)
{
	struct mount_attr attr = {.attr_clr = MOUNT_ATTR_NOSYMFOLLOW};
	const struct job_mounts *m = arg;
	int r = 0;

	if (setns(m->ns, CLONE_NEWNS) < 0 ||
	    mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &attr, sizeof(attr)) < 0)
		return errno;
	for (size_t i = 0; r == 0 && i < m->count; i++)
		r = mount_restrict(m->list[i]->mountpoint, false, m->list[i]->no_symlinks);
	return -r;
}

int symlinks_follow(pid_t init, Worker__Mount *const *mounts, size_t count)
{
	_cleanup_fd_ int ns = open(proc_path(init, "ns/mnt").s, O_RDONLY | O_CLOEXEC);
	int status;
	pid_t pid;

	if (ns < 0)
		return -errno;
	pid = child_vfork(clear_nosymfollow, &(struct job_mounts){ns, mounts, count});
	status = pid < 0 ? pid : child_wait(pid);
	if (status < 0)
		return status;
	return WIFEXITED(status) ? -WEXITSTATUS(status) : -EIO;
}
