/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: keeps criu from changing the owner or mode of the
 * wrong file. criu recreates deleted files and named sockets, then sets their owner and mode by
 * name, as root. In between, the job's user could move another file, such as one of root's, to that
 * name.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452 /* Linux 6.6 */
#endif

/* The file that criu has created last. */
static dev_t made_dev;
static ino_t made_ino;

/* criu's calls of open() arrive under this large-file name. */
int open64(const char *path, int flags, ...);

int open64(const char *path, int flags, ...)
{
	const int new = O_CREAT | O_EXCL;
	struct stat st;
	mode_t mode;
	va_list ap;
	int fd;

	va_start(ap, flags);
	mode = flags & (O_CREAT | O_TMPFILE) ? va_arg(ap, mode_t) : 0;
	va_end(ap);
	fd = (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
	if (fd >= 0 && (flags & new) == new && fstat(fd, &st) == 0) {
		made_dev = st.st_dev;
		made_ino = st.st_ino;
	}
	return fd;
}

static bool is_created_by_criu(const struct stat *st)
{
	if (S_ISREG(st->st_mode))
		return st->st_dev == made_dev && st->st_ino == made_ino;
	return !S_ISDIR(st->st_mode);
}

static int open_created_file(int dir, const char *path)
{
	int fd = openat(dir, path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || (fstat(fd, &st) == 0 && is_created_by_criu(&st)))
		return fd;
	close(fd);
	errno = EACCES;
	return -1;
}

int fchownat(int dir, const char *path, uid_t uid, gid_t gid, int flags)
{
	int fd = *path ? open_created_file(dir, path) : dir, r;

	(void)flags;
	if (fd < 0)
		return -1;
	r = (int)syscall(SYS_fchownat, fd, "", uid, gid, AT_EMPTY_PATH);
	if (fd != dir)
		close(fd);
	return r;
}

int fchmodat(int dir, const char *path, mode_t mode, int flags)
{
	int fd = open_created_file(dir, path), r;

	(void)flags;
	if (fd < 0)
		return -1;
	r = (int)syscall(SYS_fchmodat2, fd, "", mode, AT_EMPTY_PATH);
	close(fd);
	return r;
}
