/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the stand-ins for home's devices, and reads their times; see device_stand_ins.h. */
#include "job/container/device_stand_ins.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/files/stat_shim_layout.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/word_list.h"
#include "job/container/job_spec.h"

#define NO_CARD "no-gpu-without-option--gpus" /* where the link leads */

/* Every program that uses a GPU opens one of these first. */
static const char *const control_devices[] = {"nvidiactl", "kfd", nullptr};

static int open_dev(const struct container *c)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/ext/dev", c->dir);
	return open_resolved(AT_FDCWD, path, O_PATH | O_DIRECTORY, 0);
}

/* The name comes from a peer, and some links in @dev lead into our own /proc. */
static int add_stand_in(int dev, char *path)
{
	const struct timespec times[2] = {{KEPT_ATIME_SECONDS, KEY_OF_DEVICE}};
	_cleanup_fd_ int dir = fcntl(dev, F_DUPFD_CLOEXEC, 0);
	const char *name = strsep(&path, "/");

	for (; dir >= 0 && path; name = strsep(&path, "/")) {
		_cleanup_fd_ int above = dir;

		dir = mkdirat(above, name, 0) == 0 && fchmodat(above, name, 0755, 0) < 0
			      ? -errno
			      : open_resolved(above, name, O_PATH | O_DIRECTORY,
					      RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS);
	}
	if (dir < 0)
		return dir;
	if (mkfifoat(dir, name, 0) < 0)
		return errno == EEXIST ? 0 : -errno;
	return fchmodat(dir, name, 0666, 0) < 0 || utimensat(dir, name, times, 0) < 0 ? -errno : 0;
}

static int add_link(int dev, const char *name)
{
	const struct timespec never[2] = {};

	if (symlinkat(NO_CARD, dev, name) < 0)
		return errno == EEXIST ? 0 : -errno;
	return utimensat(dev, name, never, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
}

int device_stand_ins_add(const struct container *c, const Mosix__JobSpec *spec, bool at_home,
			 struct err *e)
{
	const bool gets_devices = spec->home_dev && spec->tethered && !spec->lock && !spec->cards;
	const char *names = (const char *)spec->home_devices.data;
	const size_t len = spec->home_devices.len;
	_cleanup_fd_ int dev = -1;

	if (!len || names[len - 1] || (at_home && job_spec_has_home_dev(spec)))
		return 0;
	dev = open_dev(c);
	for (const char *name = names; name < names + len; name += strlen(name) + 1) {
		char path[NAME_MAX];
		int r = dev;

		strlcpy(path, name, sizeof(path));
		if (r >= 0 && gets_devices)
			r = add_stand_in(dev, path);
		else if (r >= 0 && !spec->cards && word_list_has(control_devices, name))
			r = add_link(dev, name);
		if (r < 0)
			return err_sys(e, r, "cannot create the job's /dev/%s", name);
	}
	return 0;
}

bool device_stand_in_is(const struct stat *st)
{
	return S_ISFIFO(st->st_mode) && st->st_atim.tv_sec == KEPT_ATIME_SECONDS;
}

const char *device_stand_ins_take_warning(const struct container *c)
{
	_cleanup_fd_ int dev = c->dir ? open_dev(c) : -1;
	bool has_looked = false;
	struct stat st;

	for (const char *const *name = control_devices; *name; name++)
		has_looked |= fstatat(dev, *name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
			      S_ISLNK(st.st_mode) && st.st_atim.tv_sec;
	for (const char *const *name = control_devices; has_looked && *name; name++)
		(void)unlinkat(dev, *name, 0);
	return has_looked ? "the job has looked for a GPU, but has none; ask for one with --gpus 1"
			  : nullptr;
}
