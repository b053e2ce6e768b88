/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds a file once, checks that criu has made it, and changes it by descriptor; see file_owner.h.
 */
#include "ckpt/preload/file_owner.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452 /* Linux 6.6 */
#endif

/* The file that criu has created last. */
static dev_t made_dev;
static ino_t made_ino;

void file_owner_note_created(int fd)
{
	struct stat st;

	if (fstat(fd, &st) == 0) {
		made_dev = st.st_dev;
		made_ino = st.st_ino;
	}
}

static bool is_created_by_criu(const struct stat *st)
{
	if (S_ISREG(st->st_mode))
		return st->st_dev == made_dev && st->st_ino == made_ino;
	return !S_ISDIR(st->st_mode);
}

static int open_created_file(int dir, const char *path)
{
	int fd = (int)syscall(SYS_openat, dir, path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || (fstat(fd, &st) == 0 && is_created_by_criu(&st)))
		return fd;
	close(fd);
	errno = EACCES;
	return -1;
}

int file_owner_chown(int dir, const char *path, uid_t uid, gid_t gid)
{
	int fd = *path ? open_created_file(dir, path) : dir, r;

	if (fd < 0)
		return -1;
	r = (int)syscall(SYS_fchownat, fd, "", uid, gid, AT_EMPTY_PATH);
	if (fd != dir)
		close(fd);
	return r;
}

int file_owner_chmod(int dir, const char *path, mode_t mode)
{
	int fd = open_created_file(dir, path), r;

	if (fd < 0)
		return -1;
	r = (int)syscall(SYS_fchmodat2, fd, "", mode, AT_EMPTY_PATH);
	close(fd);
	return r;
}
