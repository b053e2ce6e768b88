/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * no_root DIRECTORY MOUNT-POINT: shows a directory the way that NFS with root_squash does. Each
 * call runs with the caller's user and group, without capabilities, and root counts as nobody.
 * Nothing is cached, so every use of a path is checked.
 *
 * Some names fail. As on NFS beyond a quota, writes to *.late succeed but store nothing, and the
 * next close() says so. In *.badN, the block of 4 KiB with the number N cannot be read.
 */
#define FUSE_USE_VERSION 31
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <unistd.h>

#define NOBODY 65534
#define BLOCK 4096
#define FILES_MAX 65536

static atomic_int late_errors[FILES_MAX]; /* by descriptor */

/* Becomes the caller, and returns @path relative to the working directory. */
static const char *enter(const char *path)
{
	const struct fuse_context *caller = fuse_get_context();

	setfsgid(caller->uid ? caller->gid : NOBODY);
	setfsuid(caller->uid ? caller->uid : NOBODY);
	return path[1] ? path + 1 : ".";
}

static int result(ssize_t n)
{
	return n < 0 ? -errno : (int)n;
}

static void *on_init(struct fuse_conn_info *connection, struct fuse_config *config)
{
	if (chdir(fuse_get_context()->private_data) < 0)
		exit(1);
	config->use_ino = 1;
	/* An unlink may overtake a release, which runs as root and would leave .fuse_hidden. */
	config->hard_remove = 1;
	config->entry_timeout = config->attr_timeout = 0;
	return NULL;
}

static int on_getattr(const char *path, struct stat *st, struct fuse_file_info *file)
{
	return result(file ? fstat((int)file->fh, st) : lstat(enter(path), st));
}

static int on_access(const char *path, int mask)
{
	return result(faccessat(AT_FDCWD, enter(path), mask, AT_EACCESS));
}

static int on_create(const char *path, mode_t mode, struct fuse_file_info *file)
{
	const int fd = open(enter(path), file->flags, mode);

	file->fh = (uint64_t)fd;
	return fd < 0 ? -errno : 0;
}

static int on_open(const char *path, struct fuse_file_info *file)
{
	return on_create(path, 0, file);
}

static int on_flush(const char *path, struct fuse_file_info *file)
{
	return atomic_exchange(&late_errors[file->fh % FILES_MAX], 0);
}

static int on_truncate(const char *path, off_t size, struct fuse_file_info *file)
{
	return result(file ? ftruncate((int)file->fh, size) : truncate(enter(path), size));
}

static int on_release(const char *path, struct fuse_file_info *file)
{
	return result(close((int)file->fh));
}

static int on_readdir(const char *path, void *list, fuse_fill_dir_t add, off_t at,
		      struct fuse_file_info *file, enum fuse_readdir_flags flags)
{
	DIR *dir = opendir(enter(path));

	if (!dir)
		return -errno;
	for (const struct dirent *e; (e = readdir(dir));)
		add(list, e->d_name, NULL, 0, 0);
	return result(closedir(dir));
}

static int on_read(const char *path, char *data, size_t size, off_t at, struct fuse_file_info *file)
{
	const char *bad = path ? strstr(path, ".bad") : NULL;
	const off_t block = bad ? strtol(bad + strlen(".bad"), NULL, 10) * BLOCK : -BLOCK;

	if (at < block + BLOCK && at + (off_t)size > block)
		return -EIO;
	return result(pread((int)file->fh, data, size, at));
}

static int on_write(const char *path, const char *data, size_t size, off_t at,
		    struct fuse_file_info *file)
{
	if (path && strstr(path, ".late")) {
		late_errors[file->fh % FILES_MAX] = -EDQUOT;
		return (int)size;
	}
	return result(pwrite((int)file->fh, data, size, at));
}

static int on_rmdir(const char *path)
{
	return result(rmdir(enter(path)));
}

static int on_mkdir(const char *path, mode_t mode)
{
	return result(mkdir(enter(path), mode));
}

static int on_unlink(const char *path)
{
	return result(unlink(enter(path)));
}

static int on_rename(const char *from, const char *to, unsigned int flags)
{
	return result(renameat2(AT_FDCWD, enter(from), AT_FDCWD, enter(to), flags));
}

int main(int argc, char **argv)
{
	static const struct fuse_operations operations = {
		.init = on_init,
		.getattr = on_getattr,
		.access = on_access,
		.create = on_create,
		.open = on_open,
		.flush = on_flush,
		.truncate = on_truncate,
		.release = on_release,
		.readdir = on_readdir,
		.read = on_read,
		.write = on_write,
		.mkdir = on_mkdir,
		.rmdir = on_rmdir,
		.unlink = on_unlink,
		.rename = on_rename,
	};
	char *arguments[] = {argv[0], "-f", "-oallow_other", argv[argc - 1], NULL};

	if (argc != 3)
		return 2;
	umask(0);
	return fuse_main(4, arguments, &operations, argv[1]);
}
