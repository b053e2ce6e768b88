/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds files on NFS by the kernel's handles; see nfs_files.h. */
#include "mfsfuse/server/pins/nfs_files.h"

#include <errno.h>
#include <string.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/server.h"

int nfs_handle_of(int fd, union nfs_handle *ret)
{
	int mount;

	memset(ret, 0, sizeof(*ret));
	ret->fh.handle_bytes = MAX_HANDLE_SZ;
	return name_to_handle_at(fd, "", &ret->fh, &mount, AT_EMPTY_PATH) < 0 ? -errno : mount;
}

/* The path may change meanwhile, but any directory of the mount will do. */
int nfs_open_directory_of(int fd)
{
	_cleanup_fd_ int dir = -1;
	union nfs_handle unused;
	const int mount = nfs_handle_of(fd, &unused);
	char path[PATH_MAX];
	char *slash = fd_read_path(fd, path) == 0 ? strrchr(path, '/') : NULL;

	if (mount < 0 || !slash)
		return -ESTALE;
	slash[1] = '\0';
	dir = open_resolved(AT_FDCWD, path, O_PATH | O_DIRECTORY, RESOLVE_NO_SYMLINKS);
	if (dir < 0 || nfs_handle_of(dir, &unused) != mount)
		return -ESTALE;
	/* open_by_handle_at() does not accept an O_PATH descriptor. */
	return reopen_fd(dir, O_RDONLY | O_DIRECTORY);
}

int nfs_handle_open(int dir, union nfs_handle *handle)
{
	const int fd = open_by_handle_at(dir, &handle->fh, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}
