/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds files on NFS by the kernel's handles; see nfs_files.h. */
#include "mfsfuse/server/base/nfs_files.h"

#include <errno.h>
#include <string.h>
#include <sys/xattr.h>

#include "mfsfuse/server/base/fds.h"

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

/* The kernel shows noac as these times too, and lookupcache only if it is restricted. */
bool nfs_allows_caching(const char *options)
{
	return strstr(options, ",sec=sys") && !strstr(options, ",acregmax=0") &&
	       !strstr(options, ",acdirmax=0") && !strstr(options, ",lookupcache=");
}

bool nfs_may_have_acl(int fd)
{
	/* Three entries that allow something. Their flags and rights are shown as dots. */
	static const char plain[] = "\0\0\0\3"
				    "\0\0\0\0........\0\0\0\6OWNER@\0\0"
				    "\0\0\0\0........\0\0\0\6GROUP@\0\0"
				    "\0\0\0\0........\0\0\0\11EVERYONE@\0\0";
	char acl[sizeof(plain)];
	const ssize_t len = getxattr(fd_path(fd).s, "system.nfs4_acl", acl, sizeof(acl));

	if (len < 0 && errno == EOPNOTSUPP)
		return getxattr(fd_path(fd).s, "system.posix_acl_access", NULL, 0) >= 0 ||
		       errno != ENODATA;
	if (len != sizeof(plain))
		return true;
	for (size_t i = 0; i < sizeof(plain); i++)
		if (plain[i] != '.' && plain[i] != acl[i])
			return true;
	return false;
}
