/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the stand-ins for home's devices, and reads their times; see device_stand_ins.h. */
#include "job/container/device_stand_ins.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/files/stat_shim_layout.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/word_list.h"
#include "job/container/job_spec.h"

/* Links lead to these. Their folder does not exist, so not even root can create them. */
#define NO_CARD "absent/no-gpu-without-option--gpus"
#define HIDDEN "absent/the-job-cannot-come-home"
#define NEW_NAME ".new"

/* CUDA and ROCm look for a GPU by opening these. */
static const char *const control_devices[] = {"nvidiactl", "kfd", nullptr};

static int open_dev(const struct container *c)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/ext/dev", c->dir);
	return open_resolved(AT_FDCWD, path, O_PATH | O_DIRECTORY, 0);
}

/*
 * Makes and opens the folder of @path, and leaves its last name in @ret. The path comes from a
 * peer, and some links in @dev lead into our own /proc.
 */
static int open_folder(int dev, const char *path, char ret[NAME_MAX])
{
	_cleanup_fd_ int dir = fcntl(dev, F_DUPFD_CLOEXEC, 0);

	for (;; path += strlen(ret) + 1) {
		_cleanup_fd_ int above = -1;

		snprintf(ret, NAME_MAX, "%.*s", (int)strcspn(path, "/"), path);
		if (dir < 0 || path[strlen(ret)] != '/')
			return steal_fd(&dir);
		above = dir;
		dir = mkdirat(above, ret, 0) == 0 && fchmodat(above, ret, 0755, 0) < 0
			      ? -errno
			      : open_resolved(above, ret, O_PATH | O_DIRECTORY,
					      RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS);
	}
}

/* Returns -1 on a node that allows no leases. */
static int make_file(int dev)
{
	const struct timespec times[2] = {{KEPT_ATIME_SECONDS, KEY_OF_DEVICE}};
	_cleanup_fd_ int fd = openat(dev, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0);

	if (fd < 0 || fchmod(fd, 0666) < 0 || futimens(fd, times) < 0 ||
	    fcntl(fd, F_SETSIG, SIGCHLD) < 0 || fcntl(fd, F_SETLEASE, F_WRLCK) < 0)
		return -1;
	return steal_fd(&fd);
}

static int add_stand_in(int dev, const char *path, int file)
{
	char name[NAME_MAX], target[sizeof(HIDDEN)] = "";
	_cleanup_fd_ int dir = open_folder(dev, path, name);

	if (dir < 0)
		return dir;
	if (linkat(file, "", dir, name, AT_EMPTY_PATH) == 0)
		return 0;
	if (errno != EEXIST)
		return -errno;
	if (readlinkat(dir, name, target, sizeof(target) - 1) < 0 || strcmp(target, HIDDEN) != 0)
		return 0;
	return linkat(file, "", dir, NEW_NAME, AT_EMPTY_PATH) < 0 ||
			       renameat(dir, NEW_NAME, dir, name) < 0
		       ? -errno
		       : 0;
}

static int add_link(int dev, const char *name)
{
	const struct timespec never[2] = {};

	if (symlinkat(NO_CARD, dev, name) < 0)
		return errno == EEXIST ? 0 : -errno;
	return utimensat(dev, name, never, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
}

/* Returns the path after @former, or the first one for NULL. Returns NULL at the end. */
static const char *next_device(const Mosix__JobSpec *spec, const char *former)
{
	const char *list = (const char *)spec->home_devices.data;
	const size_t len = spec->home_devices.len;
	const char *next = former ? former + strlen(former) + 1 : list;

	return len && !list[len - 1] && next < list + len ? next : nullptr;
}

int device_stand_ins_add(const struct container *c, const Mosix__JobSpec *spec, bool at_home,
			 int *ret_lease, struct err *e)
{
	_cleanup_fd_ int dev = -1, file = -1;

	if (spec->cards || (at_home && job_spec_has_home_dev(spec)))
		return 0;
	dev = open_dev(c);
	if (spec->home_dev && spec->tethered && !spec->lock)
		file = make_file(dev);
	for (const char *path = nullptr; (path = next_device(spec, path));) {
		int r = 0;

		if (file >= 0)
			r = add_stand_in(dev, path, file);
		else if (word_list_has(control_devices, path))
			r = add_link(dev, path);
		if (r < 0)
			return err_sys(e, r, "cannot create the job's /dev/%s", path);
	}
	*ret_lease = steal_fd(&file);
	return 0;
}

void device_stand_ins_hide(const struct container *c, const Mosix__JobSpec *spec, int lease)
{
	_cleanup_fd_ int dev = open_dev(c);

	for (const char *path = nullptr; (path = next_device(spec, path));) {
		char name[NAME_MAX];
		_cleanup_fd_ int dir = open_folder(dev, path, name);
		struct stat st;

		if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
		    symlinkat(HIDDEN, dir, NEW_NAME) == 0)
			(void)renameat(dir, NEW_NAME, dir, name);
	}
	/* The job may have it open with O_PATH. */
	(void)futimens(lease, nullptr);
}

bool device_stand_in_is(const struct stat *st)
{
	return st->st_atim.tv_sec == KEPT_ATIME_SECONDS && st->st_atim.tv_nsec == KEY_OF_DEVICE;
}

const char *device_stand_ins_take_warning(const struct container *c)
{
	_cleanup_fd_ int dev = c->dir ? open_dev(c) : -1;
	bool has_looked = false;
	struct stat st;

	for (const char *const *name = control_devices; dev >= 0 && *name; name++)
		has_looked |= fstatat(dev, *name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
			      S_ISLNK(st.st_mode) && st.st_atim.tv_sec;
	for (const char *const *name = control_devices; has_looked && *name; name++)
		(void)unlinkat(dev, *name, 0);
	return has_looked ? "the job has looked for a GPU, but has none; ask for one with --gpus 1"
			  : nullptr;
}
