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

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "common/system/proc.h"

static int clear_nosymfollow(void *ns)
{
	struct mount_attr attr = {.attr_clr = MOUNT_ATTR_NOSYMFOLLOW};

	if (setns(*(const int *)ns, CLONE_NEWNS) < 0 ||
	    mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &attr, sizeof(attr)) < 0)
		return errno;
	return 0;
}

int symlinks_follow(pid_t init)
{
	_cleanup_fd_ int ns = open(proc_path(init, "ns/mnt").s, O_RDONLY | O_CLOEXEC);
	int status;
	pid_t pid;

	if (ns < 0)
		return -errno;
	pid = child_vfork(clear_nosymfollow, &ns);
	status = pid < 0 ? pid : child_wait(pid);
	if (status < 0)
		return status;
	return WIFEXITED(status) ? -WEXITSTATUS(status) : -EIO;
}
