/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates, fills and links a file; see new_file.h. */
#include "ckpt/kept/new_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/fail_point.h"
#include "common/fd.h"

struct kept_name new_file_temporary_name(uint32_t number)
{
	struct kept_name name;

	snprintf(name.s, sizeof(name.s), ".mosix-restore-%08x", number);
	return name;
}

int new_file_create(int dir, uint32_t *ret_temporary)
{
	const uint32_t number = arc4random() | 1;
	int fd = -1;

	if (TEST_NUMBER("store/tmpfile", 1))
		fd = openat(dir, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
	if (fd >= 0)
		return fd;
	fd = openat(dir, new_file_temporary_name(number).s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
		    0600);
	if (fd < 0)
		return -errno;
	*ret_temporary = number;
	return fd;
}

int new_file_write_piece(const Kept__File *f, int fd, size_t i, const uint8_t *data)
{
	const int r = data ? fd_pwrite_full(fd, data, kept_piece_bytes(f, i), i * KEPT_PIECE) : 0;

	/* One flush at the end could outlast the worker's patience. */
	if (r == 0 && (i % 32 == 31 || i + 1 == kept_piece_count(f)) && fdatasync(fd) < 0)
		return -errno;
	return r;
}

int new_file_set_time(const Kept__File *f, int dir, const char *name, int flags)
{
	struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
				    {f->mtime_ns / KEPT_SECOND_NS, f->mtime_ns % KEPT_SECOND_NS}};

	if (times[1].tv_nsec < 0) {
		times[1].tv_sec--;
		times[1].tv_nsec += KEPT_SECOND_NS;
	}
	return utimensat(dir, name, times, flags) < 0 ? -errno : 0;
}

int new_file_set_rights(const Kept__File *f, int fd, mode_t more)
{
	const struct fd_link link = fd_link(fd);
	mode_t mode = (f->mode & ALLPERMS) | more;

	(void)removexattr(link.s, KEPT_ACL); /* from the directory's default */
	if (chown(link.s, f->uid, f->gid) < 0 ||
	    (f->has_acl && setxattr(link.s, KEPT_ACL, f->acl.data, f->acl.len, 0) < 0))
		mode &= S_IRWXU;
	if (!S_ISDIR(f->mode))
		mode &= ACCESSPERMS;
	return chmod(link.s, mode) < 0 ? -errno : new_file_set_time(f, AT_FDCWD, link.s, 0);
}

int new_file_link(int fd, int dir, const char *name)
{
	return linkat(AT_FDCWD, fd_link(fd).s, dir, name, AT_SYMLINK_FOLLOW) < 0 ? -errno : 0;
}
