/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Walks /dev with the rights of a job's user; see home_devices.h. To keep starts short, the last
 * list serves until inotify reports a change, or another user comes.
 */
#include "daemon/home/start/home_devices.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "job/container/job_spec.h"

#define NAMES_BYTES_MAX (32u << 10) /* about 2,000 devices */
#define CHANGES (IN_CREATE | IN_DELETE | IN_MOVE | IN_ATTRIB)

static struct {
	int changes;          /* inotify; closing it would take 10 ms */
	Mosix__JobSpec *user; /* only uid, gid and groups; NULL if there is no list */
	bool is_watched;      /* each folder of the list */
	size_t len;
	char names[NAMES_BYTES_MAX];
} last = {.changes = -1};

static int open_below(int dev, const char *path, int flags)
{
	return open_resolved(dev, path, flags, RESOLVE_BENEATH | RESOLVE_NO_XDEV);
}

/* Follows links as far as they stay in /dev. Another file system might hang. */
static int open_device(int dev, const char *path)
{
	char target[PATH_MAX] = "";
	const int fd = open_below(dev, path, O_PATH);

	if (fd != -EXDEV || readlinkat(dev, path, target, sizeof(target) - 1) < 0 ||
	    strncmp(target, "/dev/", strlen("/dev/")) != 0)
		return fd;
	return open_below(dev, target + strlen("/dev/"), O_PATH);
}

static void add_if_usable(int dev, const char *path)
{
	_cleanup_fd_ int fd = open_device(dev, path);
	const size_t size = strlen(path) + 1;
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0 || !(S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode)) ||
	    size > sizeof(last.names) - last.len)
		return;
	if (faccessat(fd, "", R_OK, AT_EMPTY_PATH | AT_EACCESS) < 0 &&
	    faccessat(fd, "", W_OK, AT_EMPTY_PATH | AT_EACCESS) < 0)
		return;
	memcpy(last.names + last.len, path, size);
	last.len += size;
}

/* @folder is empty or ends with a slash. The length of a path limits the depth. */
static void add_folder(int dev, const char *folder) /* NOLINT(misc-no-recursion) */
{
	_cleanup_fd_ int fd = open_below(dev, *folder ? folder : ".", O_PATH | O_DIRECTORY);
	_cleanup_dir_ DIR *dir = nullptr;
	char path[NAME_MAX];

	if (fd < 0 || fd_opendir(fd, ".", &dir) < 0)
		return;
	last.is_watched &= inotify_add_watch(last.changes, fd_link(fd).s, CHANGES) >= 0;
	for (const struct dirent *e; (e = readdir(dir));) {
		const bool is_folder = e->d_type == DT_DIR;

		if (*e->d_name == '.' ||
		    (size_t)snprintf(path, sizeof(path), "%s%s%s", folder, e->d_name,
				     is_folder ? "/" : "") >= sizeof(path))
			continue;
		(is_folder ? add_folder : add_if_usable)(dev, path);
	}
}

static bool has_changed(void)
{
	char events[4096];
	bool has_any = !last.is_watched;

	while (read(last.changes, events, sizeof(events)) > 0)
		has_any = true;
	return has_any;
}

static int list_devices(const Mosix__JobSpec *s)
{
	const struct file_user user = job_spec_user(s);
	_cleanup_fd_ int dev = open("/dev", O_PATH | O_DIRECTORY | O_CLOEXEC);
	int r;

	if (dev < 0)
		return -errno;
	if (last.changes < 0)
		last.changes = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	msg_free(steal_ptr(last.user));
	last.is_watched = true;
	last.len = 0;
	r = file_user_become(&user);
	if (r == 0)
		add_folder(dev, "");
	file_user_become_root();
	if (r == 0)
		last.user = job_spec_copy_user(s);
	return r;
}

int home_devices_describe(Mosix__JobSpec *s)
{
	const bool is_known = !has_changed() && last.user && job_spec_has_user(s, last.user);
	const int r = is_known ? 0 : list_devices(s);

	if (r < 0)
		return r;
	s->has_home_dev = s->home_dev = !s->queue;
	free(s->home_log);
	s->home_log = realpath(CONF_SYSTEM_LOG, nullptr);
	free(s->home_devices.data);
	s->home_devices.data = malloc(last.len + 1);
	s->has_home_devices = s->home_devices.data != nullptr;
	if (!s->has_home_devices)
		return -ENOMEM;
	memcpy(s->home_devices.data, last.names, s->home_devices.len = last.len);
	return 0;
}
