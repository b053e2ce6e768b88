/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Assembles a job's mounts, adds its /proc, and makes them its root; see namespaces.h. */
#include "job/container/namespaces.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/proc.h"

/*
 * Linux lets a user namespace mount a /proc only where a whole one is visible. So the job's first
 * process creates its own in WITH_PROC, which is MOUNTS plus the /proc of an empty PID namespace,
 * and takes it along. MOUNTINFO reports the changes in MOUNTS.
 */
enum { USER, WITH_PROC, MOUNTS, MOUNTINFO, FD_COUNT };

struct ready_namespaces {
	int fds[FD_COUNT];
};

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
 * Makes read-only those parts of /proc that affect the whole node and check only for uid 0. Other
 * users cannot write them anyway, so their jobs skip these mounts.
 */
static int protect_proc(void)
{
	static const char *const paths[] = {
		"proc/sys", "proc/sysrq-trigger", "proc/irq",  "proc/bus",
		"proc/fs",  "proc/acpi",          "proc/scsi", "proc/asound",
	};

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
		if (mount(paths[i], paths[i], NULL, MS_BIND, NULL) < 0) {
			if (errno == ENOENT)
				continue;
			return -errno;
		}
		if (mount(NULL, paths[i], NULL,
			  MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC,
			  NULL) < 0)
			return -errno;
	}
	return 0;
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

/* Returns a detached mount for the caller's PID namespace, or -1 with errno set. */
static int create_proc(void)
{
	_cleanup_fd_ int fs = fsopen("proc", FSOPEN_CLOEXEC);

	if (fs < 0 || fsconfig(fs, FSCONFIG_SET_STRING, "source", "proc", 0) < 0 ||
	    fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -1;
	return fsmount(fs, FSMOUNT_CLOEXEC,
		       MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
}

/* Mounts @proc in the working directory. */
static bool attach_proc(int proc, const struct container_start *s)
{
	char last_pid[16];

	if (move_mount(proc, "", AT_FDCWD, "proc", MOVE_MOUNT_F_EMPTY_PATH) < 0)
		return false;
	/* If this node has no such PIDs, mosix-init chooses others. */
	snprintf(last_pid, sizeof(last_pid), "%u", s->first_pid - 1);
	if (s->first_pid)
		(void)file_write_at(proc, "sys/kernel/ns_last_pid", last_pid);
	return s->spec->uid != 0 || protect_proc() == 0;
}

int namespaces_enter(const struct container *c, const struct container_start *s, uint32_t *ret_step)
{
	const int r = assemble(c, ret_step);
	_cleanup_fd_ int proc = r ? -1 : create_proc();

	if (r)
		return r;
	if (proc < 0 || !attach_proc(proc, s))
		return step_failed(ret_step, STEP_PROC);
	/* pivot_root() stacks the old root on top of the new one; unmount it from there. */
	if (syscall(SYS_pivot_root, ".", ".") < 0 || umount2(".", MNT_DETACH) < 0 || chdir("/") < 0)
		return step_failed(ret_step, STEP_PIVOT);
	return 0;
}

/* --------------------------------------------------------------------- ready namespaces */

static bool send_file(int sk, const char *path)
{
	_cleanup_fd_ int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd >= 0 && unix_send_fd(sk, "", 1, fd, 0) == 1;
}

/* Enters the container as a job would, and sends the descriptors in the order of their enum. */
static bool build_in_child(const struct container *c, int sk)
{
	const struct init_spec not_root = {.uid = 1};
	uint32_t step;
	char go;

	return prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && read(sk, &go, 1) == 1 &&
	       namespaces_enter(c, &(struct container_start){.spec = &not_root}, &step) == 0 &&
	       send_file(sk, "/proc/self/ns/user") && send_file(sk, "/proc/self/ns/mnt") &&
	       unshare(CLONE_NEWNS) == 0 && send_file(sk, "/proc/self/ns/mnt") &&
	       send_file(sk, "/proc/self/mountinfo") && umount2("/proc", MNT_DETACH) == 0;
}

static int receive_files(struct ready_namespaces *n, pid_t child, int sk)
{
	struct err e;
	int r = namespaces_map_users(child, &e);
	char byte;

	if (r == 0 && send(sk, "", 1, MSG_NOSIGNAL) != 1)
		r = -errno;
	for (size_t i = 0; r == 0 && i < FD_COUNT; i++)
		if (unix_receive_fd(sk, &byte, 1, &n->fds[i], 0) != 1 || n->fds[i] < 0)
			r = -ECHILD;
	return r;
}

static int make_ready(struct ready_namespaces *n, const struct container *c)
{
	_cleanup_fd_ int pidfd = -1;
	int sk[2], r;
	pid_t child;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	child = cgroup_fork(NULL, CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID, &pidfd);
	if (child == 0) {
		close(sk[0]);
		_exit(build_in_child(c, sk[1]) ? EXIT_SUCCESS : EXIT_FAILURE);
	}
	close(sk[1]);
	r = child < 0 ? child : receive_files(n, child, sk[0]);
	close(sk[0]);
	if (child > 0 && child_wait(child) != 0)
		return -ECHILD;
	if (r == 0)
		(void)namespaces_poll_change(n); /* the child's last step */
	return r;
}

int namespaces_make_ready(struct ready_namespaces **ret, const struct container *c)
{
	struct ready_namespaces *n = malloc(sizeof(*n));
	int r;

	if (!n)
		return -ENOMEM;
	*n = (struct ready_namespaces){{-1, -1, -1, -1}};
	r = make_ready(n, c);
	if (r < 0)
		namespaces_free(n);
	else
		*ret = n;
	return r;
}

struct ready_namespaces *namespaces_free(struct ready_namespaces *n)
{
	for (size_t i = 0; n && i < FD_COUNT; i++)
		fd_close(n->fds[i]);
	free(n);
	return NULL;
}

bool namespaces_poll_change(const struct ready_namespaces *n)
{
	return fd_poll(n->fds[MOUNTINFO], POLLPRI, 0);
}

int namespaces_join_ready(const struct ready_namespaces *n)
{
	if (setns(n->fds[USER], CLONE_NEWUSER) < 0 || setns(n->fds[WITH_PROC], CLONE_NEWNS) < 0)
		return -errno;
	return 0;
}

int namespaces_enter_ready(const struct container_start *s, uint32_t *ret_step)
{
	_cleanup_fd_ int proc = create_proc();

	if (proc < 0)
		return step_failed(ret_step, STEP_PROC);
	if (setns(s->ready->fds[MOUNTS], CLONE_NEWNS) < 0)
		return step_failed(ret_step, STEP_PIVOT);
	return attach_proc(proc, s) ? 0 : step_failed(ret_step, STEP_PROC);
}
