/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks /dev and its own folders, such as /dev/infiniband; see node_devices.h. */
#include "job/container/node_devices.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "job/gpus/discovery.h"

#define FOR_ALL 0666
#define OPEN_FOLDER 0111

/* An access list might shut somebody out. */
static bool is_public(int dir, const char *name, const struct stat *st, mode_t rights)
{
	char path[NAME_MAX + 32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", dir, name);
	return (st->st_mode & rights) == rights &&
	       lgetxattr(path, "system.posix_acl_access", NULL, 0) < 0 &&
	       (errno == ENODATA || errno == ENOTSUP);
}

/* Creates the folder @to with its first device. The job's own devices and links stay. */
static int copy_device(const char *to, const char *name, dev_t number)
{
	char path[PATH_MAX];
	const int r = mkdir_p(to, 0755);

	if (r < 0)
		return r;
	if ((size_t)snprintf(path, sizeof(path), "%s/%s", to, name) >= sizeof(path))
		return -ENAMETOOLONG;
	if (mknod(path, S_IFCHR, number) < 0)
		return errno == EEXIST ? 0 : -errno;
	return chmod(path, FOR_ALL) < 0 ? -errno : 0;
}

static int copy_if_public(int from, const char *name, const char *to)
{
	struct stat st;

	if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISCHR(st.st_mode) ||
	    !is_public(from, name, &st, FOR_ALL))
		return 0;
	return copy_device(to, name, st.st_rdev);
}

static int copy_devices(int from, const char *to)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	int r = fd_opendir(from, ".", &dir);

	while (r == 0 && (e = readdir(dir)))
		if (!gpu_is_in_entry(e->d_name))
			r = copy_if_public(from, e->d_name, to);
	return r;
}

/* Leaves out other file systems, such as /dev/pts, and folders that not everybody may enter. */
static int copy_folder(int top, const char *name, const char *dev)
{
	_cleanup_fd_ int from = open_resolved(top, name, O_PATH | O_DIRECTORY,
					      RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS);
	char to[PATH_MAX];
	struct stat st;

	if (from < 0 || fstat(from, &st) < 0 || !is_public(top, name, &st, OPEN_FOLDER))
		return 0;
	snprintf(to, sizeof(to), "%s/%s", dev, name);
	return copy_devices(from, to);
}

int node_devices_copy(const char *dev)
{
	_cleanup_fd_ int top = open("/dev", O_PATH | O_DIRECTORY | O_CLOEXEC);
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	int r;

	if (top < 0)
		return -errno;
	r = copy_devices(top, dev);
	if (r == 0)
		r = fd_opendir(top, ".", &dir);
	while (r == 0 && (e = readdir(dir)))
		if (e->d_type == DT_DIR && e->d_name[0] != '.' && !gpu_is_in_entry(e->d_name))
			r = copy_folder(top, e->d_name, dev);
	return r;
}

int node_devices_copy_fuse(const char *dev)
{
	_cleanup_fd_ int top = open("/dev", O_PATH | O_DIRECTORY | O_CLOEXEC);

	return top < 0 ? -errno : copy_if_public(top, "fuse", dev);
}

int node_devices_give(const char *dev, const char *name, uid_t owner, struct err *e)
{
	char from[PATH_MAX], to[PATH_MAX], folder[PATH_MAX];
	struct stat st;
	int r;

	snprintf(from, sizeof(from), "/dev/%s", name);
	snprintf(to, sizeof(to), "%s/%s", dev, name);
	strlcpy(folder, to, sizeof(folder));
	*strrchr(folder, '/') = '\0';
	if (stat(from, &st) < 0 || !S_ISCHR(st.st_mode))
		return err_set(e, -ENODEV, "the node has lost its device %s; run 'mosixctl check'",
			       from);
	r = mkdir_p(folder, 0755);
	if (r == 0 &&
	    (mknod(to, S_IFCHR, st.st_rdev) < 0 || chmod(to, 0600) < 0 || chown(to, owner, 0) < 0))
		r = -errno;
	return r < 0 ? err_sys(e, r, "cannot create %s for the job", from) : 0;
}
