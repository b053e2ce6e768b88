/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Assembles a job's mounts, adds its /proc, and makes them its root; see namespaces.h. */
#include "job/container/namespaces.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "job/init/entry.h"

int namespaces_map_users(pid_t pid, struct err *e)
{
	int r = file_write_at(AT_FDCWD, proc_path(pid, "uid_map").s, "0 0 4294967295");

	if (r >= 0)
		r = file_write_at(AT_FDCWD, proc_path(pid, "gid_map").s, "0 0 4294967295");
	return r < 0 ? err_sys(e, r, "cannot map the job's users") : 0;
}

static int step_failed(uint32_t *ret_step, uint32_t n)
{
	*ret_step = n;
	return errno;
}

/*
 * Mounts the job's tree, and makes it the working directory. The job's user namespace owns the
 * caller's mount namespace, so these mounts neither change the guest's nor are visible to it.
 */
static int assemble(const struct container *c, uint32_t *ret_step)
{
	struct mount_attr follow = {.attr_clr = MOUNT_ATTR_NOSYMFOLLOW};
	char path[PATH_MAX];

	if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount(c->root, c->root, NULL, MS_BIND, NULL) < 0 || chdir(c->root) < 0)
		return step_failed(ret_step, STEP_ROOT);
	for (size_t i = 0; i < c->mount_count; i++) {
		snprintf(path, sizeof(path), "%s%s", c->root, c->mounts[i].mountpoint);
		if (mount(c->mounts[i].source, path, NULL, MS_BIND, NULL) < 0)
			return step_failed(ret_step, STEP_MOUNT + (uint32_t)i);
	}
	if (mount_setattr(AT_FDCWD, ".", AT_RECURSIVE, &follow, sizeof(follow)) < 0)
		return step_failed(ret_step, STEP_ROOT);
	return 0;
}

int namespaces_enter(const struct container *c, const struct container_start *s, uint32_t *ret_step)
{
	const int r = assemble(c, ret_step);
	_cleanup_fd_ int proc = r ? -1 : entry_create_proc();

	if (r)
		return r;
	if (proc < 0 || !entry_attach_proc(proc, s->first_pid, s->spec->uid == 0))
		return step_failed(ret_step, STEP_PROC);
	/* pivot_root() stacks the old root on top of the new one; unmount it from there. */
	if (syscall(SYS_pivot_root, ".", ".") < 0 || umount2(".", MNT_DETACH) < 0 || chdir("/") < 0)
		return step_failed(ret_step, STEP_PIVOT);
	return 0;
}
