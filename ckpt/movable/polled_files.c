/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the lines "tfd: 5 events: 19 … ino:61af sdev:7" of epoll instances; see polled_files.h. */
#include "ckpt/movable/polled_files.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <linux/magic.h>

#include "ckpt/preload/file_watches.h"
#include "ckpt/process/tasks.h"
#include "ckpt/state/descriptor_locks.h"
#include "common/cleanup.h"
#include "common/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"

#define KERNEL_MINOR_BITS 20

/* A watch outlasts its descriptor's number, which a forked child may use for another file. */
static bool is_watched_file(const struct statx *st, const char *watch)
{
	return number_after(watch, "ino:", 16) == st->stx_ino &&
	       number_after(watch, "sdev:", 16) ==
		       ((uint64_t)st->stx_dev_major << KERNEL_MINOR_BITS | st->stx_dev_minor);
}

/* The files of other nodes lie on FUSE at home too. */
static bool watches_file_of_home(pid_t pid, int fd, const char *watch)
{
	const struct proc_path link = proc_path(pid, "fd/%d", fd);
	struct statfs fs;
	struct statx st;

	return statx(AT_FDCWD, link.s, AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &st) == 0 &&
	       S_ISREG(st.stx_mode) && is_watched_file(&st, watch) && statfs(link.s, &fs) == 0 &&
	       fs.f_type == FUSE_SUPER_MAGIC && !path_is_within(descriptor_name(pid, fd).s, "/mfs");
}

/* Returns the descriptor of such a file, or -1. */
static int find_in_instance(pid_t pid, const char *info)
{
	while (info && (info = strstr(info + 1, "\ntfd:"))) {
		const int fd = (int)number_after(info, "tfd:", 10);

		if (!file_watch_reports_once((uint32_t)number_after(info, "events:", 16)) &&
		    watches_file_of_home(pid, fd, info))
			return fd;
	}
	return -1;
}

static int find_in_process(pid_t pid)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	int fd = -1;

	(void)proc_fds_open(&f, pid);
	while (fd < 0 && proc_fds_next(&f)) {
		_cleanup_free_ char *info =
			proc_fds_is(&f, "anon_inode:[eventpoll]") ? descriptor_info(&f) : NULL;

		fd = find_in_instance(pid, info);
	}
	return fd;
}

bool polled_files_find(const char *cgroup, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);

	for (int i = 0; i < count; i++) {
		const int fd = find_in_process(pids[i]);
		pid_t inner;

		if (fd < 0 || proc_ns_pid(pids[i], &inner) < 0)
			continue;
		err_set(e, 0,
			"Process %d waits for the file %.200s with epoll, which a local disk does "
			"not allow: the job cannot come home until it has closed the file.",
			(int)inner, descriptor_name(pids[i], fd).s);
		return true;
	}
	return false;
}
