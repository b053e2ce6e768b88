/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Assembles a job's mounts, adds its /proc, and makes them its root; see namespaces.h.
 *
 * pivot_root() visits every thread of the machine, which takes milliseconds beside thousands of
 * jobs. There the mounts go into an empty namespace instead. Only the real root can empty one,
 * because Linux locks the mounts that a user namespace inherits.
 */
#include "job/container/namespaces.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "ckpt/files/symlinks.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/cgroup.h"
#include "common/system/child_open.h"
#include "common/system/proc.h"
#include "job/init/entry.h"

/* From this many threads on, an empty namespace costs less than pivot_root(). */
#define MANY_THREADS TEST_NUMBER("container/many-threads", 2000)

static struct former_self root;

pid_t namespaces_fork(const struct namespace_owner *owner, const char *cgroup, uint64_t flags)
{
	_cleanup_fd_ int pidfd = -1;
	pid_t pid = namespace_owner_enter(owner, &root);

	if (pid < 0)
		return pid;
	pid = cgroup_fork(cgroup, CLONE_NEWUSER | flags, &pidfd);
	if (pid)
		namespace_owner_leave(&root);
	return pid;
}

int namespaces_map_users(pid_t pid, struct err *e)
{
	int r = file_write_at(AT_FDCWD, proc_path(pid, "uid_map").s, "0 0 4294967295");

	if (r >= 0)
		r = file_write_at(AT_FDCWD, proc_path(pid, "gid_map").s, "0 0 4294967295");
	return r < 0 ? err_sys(e, r, "cannot map the job's users") : 0;
}

/*
 * Runs in a child. The user namespace of process @pid owns the new mount namespace. Fails on a node
 * whose own "/" is locked.
 */
static int open_empty_namespace(void *pid)
{
	_cleanup_fd_ int user = open(proc_path(*(pid_t *)pid, "ns/user").s, O_RDONLY | O_CLOEXEC);
	_cleanup_fd_ int own = open("/proc/self/ns", O_PATH | O_CLOEXEC);
	int empty;

	if (user < 0 || own < 0)
		return -errno;
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    umount2("/", MNT_DETACH) < 0 || setns(user, CLONE_NEWUSER) < 0 ||
	    unshare(CLONE_NEWNS) < 0)
		return -errno;
	empty = openat(own, "mnt", O_RDONLY | O_CLOEXEC);
	return empty < 0 ? -errno : empty;
}

int namespaces_admit(const struct container *c, pid_t pid, int sk)
{
	_cleanup_fd_ int empty = -1;
	struct sysinfo machine;

	/* Only pivot_root() keeps home's mosix-init from unmounting "/" and looking below it. */
	if (!c->is_restricted && sysinfo(&machine) == 0 && machine.procs >= MANY_THREADS)
		empty = child_open(open_empty_namespace, &pid);
	if (empty >= 0 && unix_send_fd(sk, "", 1, empty, 0) == 1)
		return 0;
	if (FAIL_POINT("container/pivot") < 0)
		return -EIO;
	return send(sk, "", 1, MSG_NOSIGNAL) == 1 ? 0 : -errno;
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
	for (size_t i = 0; i < c->mount_count; i++) {
		const struct engine_mount *m = &c->mounts[i];

		errno = -mount_restrict(m->mountpoint, m->no_exec, m->no_symlinks);
		if (errno)
			return step_failed(ret_step, STEP_MOUNT + (uint32_t)i);
	}
	return 0;
}

/* Makes the working directory the only tree of the caller's mount namespace. */
static bool change_root(int empty)
{
	_cleanup_fd_ int tree = -1;

	/* pivot_root() stacks the old root on top of the new one; unmount it from there. */
	if (empty < 0)
		return syscall(SYS_pivot_root, ".", ".") == 0 && umount2(".", MNT_DETACH) == 0 &&
		       chdir("/") == 0;
	tree = open_tree(AT_FDCWD, ".", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
	/* Each setns() takes the caller to the topmost mount on "/". */
	return tree >= 0 && setns(empty, CLONE_NEWNS) == 0 &&
	       move_mount(tree, "", AT_FDCWD, "/", MOVE_MOUNT_F_EMPTY_PATH) == 0 &&
	       setns(empty, CLONE_NEWNS) == 0;
}

int namespaces_enter(const struct container *c, const struct container_start *s, int sk,
		     uint32_t *ret_step)
{
	_cleanup_fd_ int empty = -1, proc = -1;
	int r;

	if (unix_receive_fd(sk, &(char){0}, 1, &empty, 0) != 1)
		return EPIPE;
	/* This child has its own parent, and perhaps a signal for that one's death. */
	root.parent = getppid();
	(void)prctl(PR_GET_PDEATHSIG, &root.death_signal);
	namespace_owner_leave(&root);
	r = assemble(c, ret_step);
	if (r)
		return r;
	proc = entry_create_proc();
	if (proc < 0 || !entry_attach_proc(proc, s->first_pid, s->spec->uid == 0))
		return step_failed(ret_step, STEP_PROC);
	return change_root(empty) ? 0 : step_failed(ret_step, STEP_PIVOT);
}
