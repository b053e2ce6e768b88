/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guest's side of a waiting mosix-init; see ready_init.h. */
#include "job/container/ready_init.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "job/container/namespaces.h"
#include "job/init/entry.h"
#include "job/init/waiting.h"

enum { USER, WITH_PROC, MOUNTS, ROOT, FD_COUNT };

/* Where a path in the container leads. */
struct place {
	uint64_t mount, inode;
};

struct ready_init {
	int fds[FD_COUNT]; /* held to the end, or the job's start would wait for their unmounts */
	int sk;
	pid_t pid;
	struct namespace_owner owner;
	struct place program, points[];
};

/* ------------------------------------------------------------------ the namespaces */

static bool send_file(int sk, const char *path, int flags)
{
	_cleanup_fd_ int fd = open(path, flags | O_CLOEXEC);

	return fd >= 0 && unix_send_fd(sk, "", 1, fd, 0) == 1;
}

/* Enters the container as a job would, and sends the descriptors in the order of their enum. */
static bool build_in_child(const struct container *c, int sk)
{
	const struct init_spec not_root = {.uid = 1};
	uint32_t step;

	return namespaces_enter(c, &(struct container_start){.spec = &not_root}, sk, &step) == 0 &&
	       send_file(sk, "/proc/self/ns/user", O_RDONLY) &&
	       send_file(sk, "/proc/self/ns/mnt", O_RDONLY) && unshare(CLONE_NEWNS) == 0 &&
	       send_file(sk, "/proc/self/ns/mnt", O_RDONLY) && send_file(sk, "/", O_PATH) &&
	       umount2("/proc", MNT_DETACH) == 0;
}

static bool receive_files(struct ready_init *n, const struct container *c, pid_t child, int sk)
{
	struct err e;
	char byte;

	if (namespaces_map_users(child, &e) < 0 || namespaces_admit(c, child, sk) < 0)
		return false;
	for (size_t i = 0; i < FD_COUNT; i++)
		if (unix_receive_fd(sk, &byte, 1, &n->fds[i], 0) != 1 || n->fds[i] < 0)
			return false;
	return true;
}

static bool make_namespaces(struct ready_init *n, const struct container *c)
{
	bool has_files;
	pid_t child;
	int sk[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return false;
	child = namespaces_fork(&n->owner, NULL, CLONE_NEWNS | CLONE_NEWPID);
	if (child == 0) {
		close(sk[0]);
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		_exit(build_in_child(c, sk[1]) ? EXIT_SUCCESS : EXIT_FAILURE);
	}
	close(sk[1]);
	has_files = child > 0 && receive_files(n, c, child, sk[0]);
	close(sk[0]);
	return child > 0 && child_wait(child) == 0 && has_files;
}

/*
 * Away from home, only such a lookup makes Linux notice that a mount point has gone. It fails for a
 * mount whose source has been deleted, which a new container would not bind.
 */
static bool locate(const struct ready_init *n, const char *path, struct place *ret)
{
	_cleanup_fd_ int fd =
		open_resolved(n->fds[ROOT], path, O_PATH, RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);
	struct statx st;

	if (fd < 0 || statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
			    STATX_MNT_ID | STATX_INO | STATX_NLINK, &st) < 0)
		return false;
	*ret = (struct place){st.stx_mnt_id, st.stx_ino};
	return st.stx_nlink > 0;
}

static bool note_places(struct ready_init *n, const struct container *c)
{
	for (size_t i = 0; i < c->mount_count; i++)
		if (!locate(n, c->mounts[i].mountpoint, &n->points[i]))
			return false;
	return locate(n, INIT_PATH, &n->program);
}

static bool is_at(const struct ready_init *n, const char *path, struct place before)
{
	struct place now;

	return locate(n, path, &now) && now.mount == before.mount && now.inode == before.inode;
}

bool ready_init_is_intact(const struct ready_init *n, const struct container *c)
{
	for (size_t i = 0; i < c->mount_count; i++)
		if (!is_at(n, c->mounts[i].mountpoint, n->points[i]))
			return false;
	return is_at(n, INIT_PATH, n->program) && !fd_poll(n->sk, POLLIN, 0);
}

bool ready_init_has_owner(const struct ready_init *n, const struct namespace_owner *owner)
{
	return n->owner.user == owner->user && n->owner.max_processes == owner->max_processes;
}

/* ------------------------------------------------------------------ mosix-init */

/* Returns the PID of the sender, as the kernel tells it, or a negative errno. */
static pid_t await_greeting(int sk)
{
	union {
		struct cmsghdr header;
		char buf[CMSG_SPACE(sizeof(struct ucred))];
	} control = {0};
	char version = 0;
	struct iovec iov = {&version, 1};
	struct msghdr m = {.msg_iov = &iov,
			   .msg_iovlen = 1,
			   .msg_control = &control,
			   .msg_controllen = sizeof(control)};
	struct ucred sender;

	if (TEMP_FAILURE_RETRY(recvmsg(sk, &m, 0)) != 1 || version != WAITING_VERSION ||
	    control.header.cmsg_type != SCM_CREDENTIALS)
		return -ECHILD;
	memcpy(&sender, control.buf + CMSG_LEN(0), sizeof(sender));
	return sender.pid;
}

static void exec_waiting(const struct ready_init *n, int sk, const char *hostname, bool shares_ipc)
{
	int fds[LINK_STREAM_END];

	memset(fds, -1, sizeof(fds));
	fds[WAITING_SOCKET_FD] = sk;
	fds[WAITING_WITH_PROC_FD] = n->fds[WITH_PROC];
	fds[WAITING_MOUNTS_FD] = n->fds[MOUNTS];
	if (setns(n->fds[USER], CLONE_NEWUSER) == 0 && setns(n->fds[MOUNTS], CLONE_NEWNS) == 0 &&
	    unshare(CLONE_NEWUTS | (shares_ipc ? 0 : CLONE_NEWIPC)) == 0 &&
	    sethostname(hostname, strlen(hostname)) == 0 && entry_install_fds(fds, NULL))
		execle(INIT_PATH, "mosix-init", NULL, (char *[]){NULL});
}

static bool spawn_waiting(struct ready_init *n, const char *hostname, bool shares_ipc)
{
	const struct child_setup setup = {.name = WAITING_NAME, .dies_with_parent = true};
	int sk[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return false;
	n->sk = sk[0];
	(void)socket_set_int(n->sk, SOL_SOCKET, SO_PASSCRED, 1);
	n->pid = child_fork(&setup, NULL);
	if (n->pid == 0) {
		exec_waiting(n, sk[1], hostname, shares_ipc);
		_exit(CHILD_FAILED);
	}
	close(sk[1]);
	return await_greeting(n->sk) > 0;
}

struct ready_init *ready_init_new(const struct container *c, struct namespace_owner owner,
				  const char *hostname, bool shares_ipc)
{
	struct ready_init *n = malloc(sizeof(*n) + c->mount_count * sizeof(*n->points));

	if (!n)
		return NULL;
	*n = (struct ready_init){.fds = {-1, -1, -1, -1}, .sk = -1, .owner = owner};
	if (make_namespaces(n, c) && note_places(n, c) && spawn_waiting(n, hostname, shares_ipc))
		return n;
	return ready_init_free(n);
}

struct ready_init *ready_init_free(struct ready_init *n)
{
	if (!n)
		return NULL;
	for (size_t i = 0; i < FD_COUNT; i++)
		fd_close(n->fds[i]);
	fd_close(n->sk);
	free(n);
	return NULL;
}

pid_t ready_init_pid(const struct ready_init *n)
{
	return n->pid;
}

pid_t ready_init_start(struct ready_init *n, const struct container_start *s, const int *fds)
{
	_cleanup_fd_ int cgroup = open(s->cgroup, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	_cleanup_fd_ int sk = steal_fd(&n->sk);
	struct waiting_order o = {.first_pid = s->first_pid, .for_root = s->spec->uid == 0};
	ssize_t r;
	pid_t pid;

	memcpy(o.fds, fds, sizeof(o.fds));
	snprintf(o.tty, sizeof(o.tty), "%s", s->tty);
	r = unix_send_fd(sk, &o, sizeof(o), cgroup, 0);
	pid = r < 0 ? (pid_t)r : await_greeting(sk);
	if (pid < 0)
		return pid;
	r = s->take_proc ? s->take_proc(s->mounts_arg, pid, &(struct err){}) : 0;
	for (int i = 0; r >= 0 && i < LINK_STREAM_END; i++)
		if (fds[i] >= 0)
			r = unix_send_fd(sk, "", 1, fds[i], 0);
	if (r >= 0)
		return pid;
	(void)kill(pid, SIGKILL);
	(void)child_wait(pid);
	return (pid_t)r;
}
