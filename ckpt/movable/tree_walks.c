/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects whether a job is walking a directory tree, for a move. Programs that walk (find, rm
 * -r, du, fts(3), Python's rmtree) compare a directory's device number with the one that they saw
 * before, and give up if it has changed. Device numbers differ by node, so a job must not move
 * during a walk.
 *
 * A walk begins with a stat() of a directory, continues with its open(), and lasts while
 * directories are open. opendir(3) and fts(3) pass O_NONBLOCK when they open a directory to read
 * it; programs that open one as a base for paths do not.
 *
 * cp, mv and install compare in the same way for a single file: they stat() its name, open it, and
 * skip it if fstat() gives another device.
 *
 * The kernel reports a thread's last system call only if the thread was stopped as that call ended.
 * A thread that was stopped later, between two calls, may or may not have just stat()ed a
 * directory.
 */
#include "ckpt/movable/tree_walks.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/word_list.h"

/*
 * Counts only directories in trees from the home node. Per-node trees and the job's own are not
 * expected to stay the same.
 */
bool walk_is_open(struct holding *h, const char *info, struct err *ret)
{
	const uint64_t flags = number_after(info, "flags:", 8);
	const char *path;

	if (flags & O_PATH || (!(flags & O_NONBLOCK) && number_after(info, "pos:", 10) == 0))
		return false;
	path = holding_name(h);
	if (!path && errno == ENAMETOOLONG)
		path = "at the end of a very long path";
	if (!path)
		return false;
	err_set(ret, 0, "%.200s", path);
	return !path_is_of_node(path) || path_is_within(path, "/run/lock") ||
	       path_is_within(path, "/run/user");
}

/* A buffer that is too small for any entry shows whether there is one, and leaves it unread. */
bool walk_is_within_listing(struct holding *h, const char *info)
{
	_cleanup_fd_ int fd = -1;
	char nothing;

	if (number_after(info, "pos:", 10) == 0)
		return false;
	fd = tasks_copy_fd(h->pid, h->number);
	return fd >= 0 && getdents64(fd, &nothing, sizeof(nothing)) < 0 && errno != ENOENT;
}

/* ------------------------------------------------------------------ the last system call */

/* Returns the address at which the stat call @nr stored the file's mode, or 0 for other calls. */
static uint64_t stat_mode_address(long nr, const uint64_t arg[6])
{
	switch (nr) {
#ifdef SYS_stat
	case SYS_stat:
	case SYS_lstat:
#endif
	case SYS_fstat:
		return arg[1] + offsetof(struct stat, st_mode);
	case SYS_newfstatat:
		return arg[2] + offsetof(struct stat, st_mode);
	case SYS_statx:
		return arg[4] + offsetof(struct statx, stx_mode);
	default:
		return 0;
	}
}

/* Reads the name at address @at into @name (PATH_MAX bytes). Returns false if there is none. */
static bool read_name(int mem, uint64_t at, char *name)
{
	const ssize_t n = pread(mem, name, PATH_MAX - 1, (off_t)at);

	name[n > 0 ? n : 0] = '\0';
	return name[0];
}

/* Tells an open() of a regular file from one that has failed, or that waits at a FIFO for hours. */
static bool is_regular(int tasks, const char *tid, int dir, const char *name)
{
	_cleanup_fd_ int base = -1;
	char link[64];
	struct stat st;

	if (name[0] == '/' || dir == AT_FDCWD)
		snprintf(link, sizeof(link), "%.20s/%s", tid, name[0] == '/' ? "root" : "cwd");
	else
		snprintf(link, sizeof(link), "%.20s/fd/%d", tid, dir);
	base = openat(tasks, link, O_PATH | O_CLOEXEC);
	return base >= 0 && fstatat(base, name + strspn(name, "/"), &st, 0) == 0 &&
	       S_ISREG(st.st_mode);
}

/* True for the calls that cp and mv make from the stat() of their source to its open(). */
static bool is_at_file(int tasks, const char *tid, int mem, long nr, const uint64_t arg[6])
{
	char name[PATH_MAX];

	switch (nr) {
#ifdef SYS_stat
	case SYS_open:
		return read_name(mem, arg[0], name) && is_regular(tasks, tid, AT_FDCWD, name);
	case SYS_stat:
	case SYS_lstat:
	case SYS_renameat:
#endif
	case SYS_renameat2:
	case SYS_unlinkat:
		return true;
	case SYS_newfstatat:
	case SYS_statx:
		return read_name(mem, arg[1], name);
	case SYS_openat:
		return read_name(mem, arg[1], name) && is_regular(tasks, tid, (int)arg[0], name);
	default:
		return false;
	}
}

static bool is_copier(pid_t pid)
{
	static const char *const names[] = {"cp\n", "mv\n", "install\n", "ginstall\n", NULL};
	_cleanup_free_ char *name = NULL;

	return proc_read(pid, "comm", &name) == 0 && word_list_has(names, name);
}

/*
 * With -v or -b, a copier makes many other calls before its open(). It is past that when it
 * works on the open file or its copy, or waits for strip(1).
 */
static bool is_copying(long nr, const uint64_t arg[6])
{
	switch (nr) {
	case SYS_close:
	case SYS_copy_file_range:
	case SYS_fadvise64:
	case SYS_ioctl:
	case SYS_lseek:
	case SYS_read:
	case SYS_write:
		return (int)arg[0] > STDERR_FILENO;
	case SYS_openat:
		return arg[2] & O_CREAT;
	case SYS_fchmodat:
	case SYS_fsetxattr:
	case SYS_utimensat:
	case SYS_wait4:
		return true;
	default:
		return false;
	}
}

static enum walk_begun thread_walk_begun(pid_t pid, int tasks, const char *tid, int mem)
{
	_cleanup_free_ char *text = NULL;
	uint64_t arg[6], at;
	uint16_t mode; /* the low half of struct stat's wider st_mode */
	long nr;
	int n, r;

	r = tasks_read_last_call(tasks, tid, &text);
	if (r < 0)
		return r == -EBUSY ? WALK_PERHAPS_BEGUN : WALK_NOT_BEGUN;
	/* The number of the call has a sign, which common/number.h does not read. */
	n = sscanf(text, "%ld %" SCNx64 " %" SCNx64 " %" SCNx64 " %" SCNx64 " %" SCNx64 " %" SCNx64,
		   &nr, &arg[0], &arg[1], &arg[2], &arg[3], &arg[4], &arg[5]);
	if (n > 0 && nr < 0)
		return WALK_PERHAPS_BEGUN;
	if (n != 7)
		return WALK_NOT_BEGUN;
	at = stat_mode_address(nr, arg);
	if (at && pread(mem, &mode, sizeof(mode), (off_t)at) == sizeof(mode) && S_ISDIR(mode))
		return WALK_BEGUN;
	if (is_copier(pid))
		return is_copying(nr, arg) ? WALK_NOT_BEGUN : WALK_AT_FILE;
	return is_at_file(tasks, tid, mem, nr, arg) ? WALK_AT_FILE : WALK_NOT_BEGUN;
}

enum walk_begun walk_begun(pid_t pid)
{
	enum walk_begun one, all = WALK_NOT_BEGUN;
	_cleanup_dir_ DIR *tasks = opendir(proc_path(pid, "task").s);
	_cleanup_fd_ int mem = proc_open(pid, "mem");
	const struct dirent *e;

	if (mem < 0 || !tasks)
		return WALK_NOT_BEGUN;
	while (all != WALK_BEGUN && (e = readdir(tasks))) {
		one = e->d_name[0] == '.' ? all
					  : thread_walk_begun(pid, dirfd(tasks), e->d_name, mem);
		all = one > all ? one : all;
	}
	return all;
}
