/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exchanges the contents of two inodes by way of a third; see sqlite_inode.h. */
#include "ckpt/kept/sqlite_inode.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/kept/new_file.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"

#define SQLITE_MAGIC "SQLite format 3"

static int open_inode(int dir, const char *name, uint64_t inode, int flags)
{
	struct stat st;
	_cleanup_fd_ int fd = kept_look_up(dir, name, &st);

	if (fd < 0)
		return fd;
	return S_ISREG(st.st_mode) && file_inode(st.st_ino) == inode ? fd_reopen(fd, flags)
								     : -ESTALE;
}

static int flush_directory(int dir)
{
	_cleanup_fd_ int fd = fd_reopen(dir, O_RDONLY);

	if (fd < 0)
		return fd;
	return fsync(fd) < 0 ? -errno : 0;
}

/* Copies contents, mode, group and time from one version of @f to another. */
static int copy_version(const struct kept_restore *restore, Kept__File f, int from, int to)
{
	_cleanup_free_ uint8_t *data = malloc(KEPT_PIECE);
	struct stat st;
	int r = data ? 0 : -ENOMEM;

	if (fstat(from, &st) < 0 || ftruncate(to, st.st_size) < 0)
		return -errno;
	f.size = (uint64_t)st.st_size;
	f.mode = st.st_mode;
	f.gid = st.st_gid;
	f.mtime_ns = kept_time_ns(st.st_mtim);
	for (size_t i = 0; r == 0 && i < kept_piece_count(&f); i++) {
		r = fd_read_full(from, data, kept_piece_bytes(&f, i));
		if (r == 0)
			r = new_file_write_piece(&f, to, i, data);
		(void)kept_pulse(restore); /* it fails while changes are taken back */
	}
	return r < 0 ? r : new_file_set_rights(&f, to, 0);
}

/* Puts a copy of the file @fd in its place, and gets the copy's inode number. */
static int replace_by_copy(const struct kept_restore *restore, const Kept__File *f, int fd, int dir,
			   const char *name, uint64_t *ret)
{
	uint32_t temporary = 0;
	const int copy = new_file_create(dir, &temporary);
	struct stat st = {0};
	int r = MIN(copy, 0);

	if (r == 0)
		r = fstat(copy, &st) < 0 ? -errno : copy_version(restore, *f, fd, copy);
	if (r == 0 && !temporary) {
		temporary = arc4random() | 1;
		r = new_file_link(copy, dir, new_file_temporary_name(temporary).s);
	}
	if (r == 0 && renameat(dir, new_file_temporary_name(temporary).s, dir, name) < 0)
		r = -errno;
	fd_close(copy);
	if (r < 0 && temporary)
		unlinkat(dir, new_file_temporary_name(temporary).s, 0);
	*ret = file_inode(st.st_ino);
	return r;
}

int sqlite_inode_replace(const struct kept_restore *restore, const Kept__File *f, int dir,
			 const char *temporary, uint64_t other)
{
	_cleanup_fd_ int original = open_inode(dir, temporary, f->inode, O_RDWR);
	_cleanup_fd_ int contents = open_inode(dir, basename(f->path), other, O_RDONLY);
	int r;

	if (original < 0 || contents < 0)
		return MIN(original, contents);
	/* The new names must reach the disk before the old bytes are overwritten. */
	r = flush_directory(dir);
	if (r == 0)
		r = copy_version(restore, *f, contents, original);
	FAIL_POINT("store/inode-written");
	return r == 0 && renameat(dir, temporary, dir, basename(f->path)) < 0 ? -errno : r;
}

int sqlite_inode_return(const struct kept_restore *restore, Kept__File *f, int dir,
			const char *beside, uint64_t *ret_copy)
{
	const struct kept_name temporary = new_file_temporary_name(arc4random());
	uint64_t copy;
	char magic[sizeof(SQLITE_MAGIC)];
	_cleanup_fd_ int old = open_inode(dir, beside, f->inode, O_RDWR);
	struct stat st;
	int r;

	if (old < 0 || fstat(old, &st) < 0 || st.st_nlink > 1 ||
	    fd_read_full(old, magic, sizeof(magic)) < 0 ||
	    memcmp(magic, SQLITE_MAGIC, sizeof(magic)) != 0)
		return 0;
	r = lseek(old, 0, SEEK_SET) < 0 ? -errno : new_file_link(old, dir, temporary.s);
	if (r < 0)
		return r;
	r = replace_by_copy(restore, f, old, dir, beside, &copy);
	if (r == 0)
		r = sqlite_inode_replace(restore, f, dir, temporary.s, f->new_inode);
	if (r < 0) {
		unlinkat(dir, temporary.s, 0);
		return r;
	}
	f->new_inode = f->inode;
	*ret_copy = copy;
	return 0;
}
