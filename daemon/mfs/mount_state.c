/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates, adopts and stores the file descriptors that outlive mosix-mfs (mount_state.h). */
#include "daemon/mfs/mount_state.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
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
	k->fds[MOUNT_FD_FUSE] = k->fds[MOUNT_FD_STATE] = -1;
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

static void store_fds(struct mfs_mount_state *k, int fuse, int state)
{
	mfs_mount_state_drop(k);
	k->fds[MOUNT_FD_FUSE] = fuse;
	k->fds[MOUNT_FD_STATE] = state;
	for (int i = 0; i < MOUNT_FD_COUNT; i++)
		fd_store_add(names[i], k->fds[i]);
}

/* Returns true if the FUSE connection is mounted, and neither unmounted nor aborted. */
static bool is_connected(int fd)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};

	return fd >= 0 && poll(&p, 1, 0) >= 0 && !(p.revents & (POLLERR | POLLNVAL));
}

bool mfs_mount_state_has_requests(const struct mfs_mount_state *k)
{
	struct pollfd p = {.fd = k->fds[MOUNT_FD_FUSE], .events = POLLIN};

	return poll(&p, 1, 0) > 0 && p.revents == POLLIN;
}

int mfs_mount_state_prepare(struct mfs_mount_state *k)
{
	_cleanup_fd_ int fuse = -1, state = -1;

	if (k->fds[MOUNT_FD_STATE] >= 0 && is_connected(k->fds[MOUNT_FD_FUSE]))
		return 0;
	fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	if (fuse < 0)
		return -errno;
	state = memfd_create("mosix-mfs", MFD_CLOEXEC);
	if (state < 0)
		return -errno;
	store_fds(k, steal_fd(&fuse), steal_fd(&state));
	return 0;
}

int mfs_mount_state_adopt(struct mfs_mount_state *k, const struct process *p)
{
	_cleanup_fd_ int fuse = pidfd_getfd(p->pidfd, FIRST_FD + MOUNT_FD_FUSE, 0);
	_cleanup_fd_ int state = pidfd_getfd(p->pidfd, FIRST_FD + MOUNT_FD_STATE, 0);
	struct stat st, st2;

	if (fuse < 0 || state < 0)
		return -errno;
	if (fstat(fuse, &st) < 0 || fstat(state, &st2) < 0)
		return -errno;
	if (!S_ISCHR(st.st_mode) || st.st_rdev != FUSE_DEVICE || !S_ISREG(st2.st_mode))
		return -EBADF;
	store_fds(k, steal_fd(&fuse), steal_fd(&state));
	return 0;
}
