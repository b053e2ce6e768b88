/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates, adopts and stores the file descriptors that outlive mosix-mfs (mount_state.h). */
#include "daemon/mfs/mount_state.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "daemon/base/service_manager.h"

/* The number that spawn_process() gives the first of them in the child. */
#define FIRST_FD 4
#define FUSE_DEVICE makedev(10, 229)

static const char *const names[MOUNT_FD_COUNT] = {
	[MOUNT_FD_FUSE] = "mfs-fuse",
	[MOUNT_FD_STATE] = "mfs-state",
	[MOUNT_FD_SEALED] = "mfs-sealed",
	[MOUNT_FD_EPOLL] = "mfs-epoll",
};

static void take_stored_fd(void *data, const char *name, int fd)
{
	struct mfs_mount_state *k = data;

	for (int i = 0; i < MOUNT_FD_COUNT; i++) {
		if (k->fds[i] < 0 && strcmp(name, names[i]) == 0) {
			k->fds[i] = fd;
			return;
		}
	}
	fd_close(fd);
}

void mfs_mount_state_init(struct mfs_mount_state *k)
{
	for (int i = 0; i < MOUNT_FD_COUNT; i++)
		k->fds[i] = -1;
	fd_store_take_all(take_stored_fd, k);
}

void mfs_mount_state_done(struct mfs_mount_state *k)
{
	for (int i = 0; i < MOUNT_FD_COUNT; i++)
		k->fds[i] = fd_close(k->fds[i]);
}

void mfs_mount_state_drop(struct mfs_mount_state *k)
{
	mfs_mount_state_done(k);
	for (int i = 0; i < MOUNT_FD_COUNT; i++)
		fd_store_remove(names[i]);
}

static void store_fd(struct mfs_mount_state *k, int which, int fd)
{
	fd_close(k->fds[which]);
	k->fds[which] = fd;
	fd_store_remove(names[which]);
	fd_store_add(names[which], fd);
}

/* Returns true if the FUSE connection is mounted, and neither unmounted nor aborted. */
static bool is_connected(int fd)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};

	return fd >= 0 && poll(&p, 1, 0) >= 0 && !(p.revents & (POLLERR | POLLNVAL));
}

static unsigned int bit_if_waiting(const struct mfs_mount_state *k, int which)
{
	return fd_poll(k->fds[which], POLLIN, 0) == POLLIN ? 1u << which : 0;
}

unsigned int mfs_mount_state_waiting(const struct mfs_mount_state *k)
{
	return bit_if_waiting(k, MOUNT_FD_FUSE) | bit_if_waiting(k, MOUNT_FD_SEALED);
}

static int create_fd(int which)
{
	if (which == MOUNT_FD_STATE)
		return memfd_create("mosix-mfs", MFD_CLOEXEC);
	return which == MOUNT_FD_EPOLL ? epoll_create1(EPOLL_CLOEXEC)
				       : open("/dev/fuse", O_RDWR | O_CLOEXEC);
}

int mfs_mount_state_prepare(struct mfs_mount_state *k)
{
	int first = MOUNT_FD_COUNT;

	if (k->fds[MOUNT_FD_EPOLL] < 0 || !is_connected(k->fds[MOUNT_FD_SEALED]))
		first = MOUNT_FD_SEALED;
	if (k->fds[MOUNT_FD_STATE] < 0 || !is_connected(k->fds[MOUNT_FD_FUSE]))
		first = MOUNT_FD_FUSE;
	for (int i = first; i < MOUNT_FD_COUNT; i++) {
		const int fd = create_fd(i);

		if (fd < 0)
			return -errno;
		store_fd(k, i, fd);
	}
	return 0;
}

/* Copies the connection @which and the descriptor after it, whose type must be @type (0: any). */
static int adopt_pair(struct mfs_mount_state *k, const struct process *p, int which, mode_t type)
{
	_cleanup_fd_ int fuse = pidfd_getfd(p->pidfd, FIRST_FD + which, 0);
	_cleanup_fd_ int other = pidfd_getfd(p->pidfd, FIRST_FD + which + 1, 0);
	struct stat st, st2;

	if (fuse < 0 || other < 0)
		return -errno;
	if (fstat(fuse, &st) < 0 || fstat(other, &st2) < 0)
		return -errno;
	if (!S_ISCHR(st.st_mode) || st.st_rdev != FUSE_DEVICE ||
	    (type && (st2.st_mode & S_IFMT) != type))
		return -EBADF;
	store_fd(k, which, steal_fd(&fuse));
	store_fd(k, which + 1, steal_fd(&other));
	return 0;
}

int mfs_mount_state_adopt(struct mfs_mount_state *k, const struct process *p)
{
	/* The process may lack the sealed mount. */
	(void)adopt_pair(k, p, MOUNT_FD_SEALED, 0);
	return adopt_pair(k, p, MOUNT_FD_FUSE, S_IFREG);
}
