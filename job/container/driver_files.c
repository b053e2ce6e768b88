/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Binds each file of the driver into the job's /run; see driver_files.h. */
#include "job/container/driver_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "job/gpus/driver.h"

#define POINT_SIZE (sizeof(DRIVER_LIB_IN_JOB "/") + NAME_MAX)

static int add_file(struct container *c, const char *path, const char *point, struct err *e)
{
	char source[PATH_MAX];

	if (!realpath(path, source))
		return err_sys(e, -errno, "cannot find the node's %s", path);
	return container_add_file(c, source, point, e);
}

/* Reads the cache that the job would see. Root must show it nothing that it could not read. */
static int read_home_cache(const struct container *c, char **ret, size_t *ret_size)
{
	_cleanup_fd_ int found = -1, fd = -1;
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s" LD_CACHE_FILE, c->root);
	for (const struct engine_mount *m = c->mounts; m < c->mounts + c->mount_count; m++)
		if (path_is_within(LD_CACHE_FILE, m->mountpoint))
			snprintf(path, sizeof(path), "%s%s", m->source,
				 &LD_CACHE_FILE[strlen(m->mountpoint)]);
	found = open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_SYMLINKS);
	if (found < 0)
		return found;
	if (fstat(found, &st) < 0 || !S_ISREG(st.st_mode) || !(st.st_mode & S_IROTH))
		return -EACCES;
	fd = fd_reopen(found, O_RDONLY);
	return fd < 0 ? fd : fd_read_all(fd, LD_CACHE_BYTES_MAX, ret, ret_size);
}

static int add_cache(struct container *c, const struct ld_library *added, size_t count,
		     struct err *e)
{
	_cleanup_free_ char *old = NULL, *new = NULL;
	struct ld_cache cache;
	char path[PATH_MAX];
	size_t size = 0;
	int r = read_home_cache(c, &old, &size);

	snprintf(path, sizeof(path), "%s/ld.so.cache", c->dir);
	if (r == 0)
		r = ld_cache_parse(old, size, &cache);
	/* The linker does without such a file too, and LD_LIBRARY_PATH remains. */
	if (r == -ENOENT || r == -EACCES || r == -ELOOP || r == -EFBIG || r == -EBADMSG)
		return 0;
	if (r == 0)
		r = ld_cache_extend(&cache, added, count, &new, &size);
	if (r == 0)
		r = file_replace_at(AT_FDCWD, path, new, size, 0644);
	if (r < 0)
		return err_sys(e, r, "cannot add the node's GPU driver to home's " LD_CACHE_FILE);
	return container_add_file(c, path, LD_CACHE_FILE, e);
}

int driver_files_add(struct container *c, struct err *e)
{
	_cleanup_(driver_done) struct driver d;
	char points[DRIVER_LIBRARIES_MAX][POINT_SIZE];
	int r = 0;

	driver_find(&d);
	if (d.smi)
		r = add_file(c, d.smi, DRIVER_BIN_IN_JOB "/nvidia-smi", e);
	for (size_t i = 0; r >= 0 && i < d.count; i++) {
		snprintf(points[i], POINT_SIZE, DRIVER_LIB_IN_JOB "/%s", d.libraries[i].name);
		r = add_file(c, d.libraries[i].path, points[i], e);
		d.libraries[i].path = points[i];
	}
	return r < 0 || !d.count ? r : add_cache(c, d.libraries, d.count, e);
}
