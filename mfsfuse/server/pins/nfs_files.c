/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds files on NFS by the kernel's handles; see nfs_files.h. */
#include "mfsfuse/server/pins/nfs_files.h"

#include <errno.h>
#include <string.h>

#include "mfsfuse/server/server.h"

int nfs_handle_of(int fd, union nfs_handle *ret)
{
	int mount;

	memset(ret, 0, sizeof(*ret));
	ret->fh.handle_bytes = MAX_HANDLE_SZ;
	return name_to_handle_at(fd, "", &ret->fh, &mount, AT_EMPTY_PATH) < 0 ? -errno : mount;
}

int nfs_open_directory(int dir, int mount)
{
	union nfs_handle unused;

	if (nfs_handle_of(dir, &unused) != mount)
		return -ESTALE;
	/* open_by_handle_at() does not accept an O_PATH descriptor. */
	return reopen_fd(dir, O_RDONLY | O_DIRECTORY);
}

int nfs_handle_open(int dir, union nfs_handle *handle)
{
	const int fd = open_by_handle_at(dir, &handle->fh, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}
