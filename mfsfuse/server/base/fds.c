/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements fds.h. */
#include "mfsfuse/server/base/fds.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <linux/fs.h>

struct fd_path fd_path(int fd)
{
	struct fd_path p;

	snprintf(p.s, sizeof(p.s), "%d", fd);
	return p;
}

int fd_read_path(int fd, char ret[PATH_MAX])
{
	const ssize_t n = readlink(fd_path(fd).s, ret, PATH_MAX - 1);

	if (n < 0)
		return -errno;
	ret[n] = '\0';
	return 0;
}

int reopen_fd(int fd, int flags)
{
	int r = open(fd_path(fd).s, flags | O_CLOEXEC);

	return r < 0 ? -errno : r;
}

bool has_mode(int fd, mode_t type, mode_t all, mode_t none)
{
	struct stat st;

	return fstat(fd, &st) == 0 && (st.st_mode & S_IFMT) == type && (st.st_mode & all) == all &&
	       !(st.st_mode & none);
}

bool has_xattr(int fd, const char *name)
{
	return getxattr(fd_path(fd).s, name, NULL, 0) >= 0 ||
	       (errno != ENODATA && errno != EOPNOTSUPP);
}

bool dir_ignores_case(int fd)
{
	int flags = 0;

	return ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 && flags & FS_CASEFOLD_FL;
}

/* Seeking data beyond the end takes the inode's lock, and leaves the position as it is. */
void file_await_writes(int fd)
{
	(void)lseek(fd, INT64_MAX, SEEK_DATA);
}
