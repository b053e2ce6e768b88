/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at open files through /proc and kcmp(2); see open_file.h. */
#include "cli/run/user/open_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "cli/run/user/caller.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/files/own_proc.h"
#include "common/number.h"
#include "common/system/proc.h"

#define CALLERS_MAX 16

static long compare(int own, pid_t pid, int other)
{
	return syscall(SYS_kcmp, getpid(), pid, KCMP_FILE, own, other);
}

static bool is_same_inode(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

bool open_file_is_same(int a, int b)
{
	struct stat sa, sb;
	long r;

	if (fstat(a, &sa) < 0 || fstat(b, &sb) < 0 || !is_same_inode(&sa, &sb))
		return false;
	/* A pipe has no offset, and bash opens that of "< <(command)" twice. */
	if (S_ISFIFO(sa.st_mode))
		return (fcntl(a, F_GETFL) & O_ACCMODE) == (fcntl(b, F_GETFL) & O_ACCMODE);
	r = compare(a, getpid(), b);
	return r < 0 ? !S_ISREG(sa.st_mode) : r == 0;
}

bool open_file_appends_alike(int a, int b)
{
	struct stat sa, sb;

	return fstat(a, &sa) == 0 && fstat(b, &sb) == 0 && S_ISREG(sa.st_mode) &&
	       is_same_inode(&sa, &sb) && fcntl(a, F_GETFL) & fcntl(b, F_GETFL) & O_APPEND;
}

static bool reads_pipe(pid_t pid, int fd)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	char name[PATH_MAX] = "";
	struct stat link;

	(void)!readlink(fd_link(fd).s, name, sizeof(name) - 1);
	(void)proc_fds_open(&f, pid);
	while (proc_fds_next(&f))
		if (proc_fds_is(&f, name) &&
		    fstatat(f.dir, f.name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
		    link.st_mode & S_IRUSR)
			return true;
	return false;
}

/* Among the processes that we may not look at, only a caller is likely to have a file. */
static bool may_have(pid_t pid, int fd, bool is_caller)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};

	if (fcntl(fd, F_GETPIPE_SZ) >= 0)
		return reads_pipe(pid, fd);
	if (proc_fds_open(&f, pid) < 0)
		return is_caller;
	while (proc_fds_next(&f)) {
		const long r = compare(fd, pid, f.number);

		if (r == 0 || (r < 0 && errno != EBADF && is_caller))
			return true;
	}
	return false;
}

static bool is_among(pid_t pid, const pid_t *list, size_t count)
{
	while (count && list[count - 1] != pid)
		count--;
	return count > 0;
}

enum file_sharers open_file_sharers(int fd)
{
	_cleanup_dir_ DIR *proc = opendir(own_proc_path());
	pid_t line[CALLERS_MAX + 1] = {getpid()}, pid = getppid();
	const struct dirent *entry;
	struct proc_stat st;
	size_t count = 1;

	/* Ask the callers first: one may hand the file to a new child and then close it. */
	for (; may_have(pid, fd, true); pid = st.parent) {
		if (count > CALLERS_MAX || !caller_is_waiting(pid, line[count - 1]) ||
		    proc_stat(pid, &st) < 0)
			return SHARERS_ACTIVE;
		line[count++] = pid;
	}
	if (!proc)
		return SHARERS_ACTIVE;
	while ((entry = readdir(proc))) {
		pid = (pid_t)number_after(entry->d_name, "", 10);
		if (pid > 0 && !is_among(pid, line, count) && may_have(pid, fd, false))
			return SHARERS_ACTIVE;
	}
	return count > 1 ? SHARERS_WAITING : SHARERS_NONE;
}

bool open_file_has_other_reader(int fd)
{
	return fd_poll(fd, POLLIN, 0) != POLLHUP &&
	       (reads_pipe(getppid(), fd) || open_file_sharers(fd) != SHARERS_NONE);
}

bool open_file_has_rival(int fd)
{
	return fd_poll(fd, POLLIN, 0) != POLLHUP && open_file_sharers(fd) == SHARERS_ACTIVE;
}

bool open_file_is_locked(int fd)
{
	_cleanup_free_ char *info = NULL;
	char name[32];

	snprintf(name, sizeof(name), "fdinfo/%d", fd);
	return proc_read(getpid(), name, &info) < 0 || strstr(info, "\nlock:");
}

/* Otherwise it may be a lent file, whose other writers lie outside our /proc. */
static bool is_on_mount_of(int fd, const char *path)
{
	struct statx open, named;

	return statx(fd, "", AT_EMPTY_PATH, STATX_MNT_ID, &open) == 0 &&
	       statx(AT_FDCWD, path, 0, STATX_MNT_ID, &named) == 0 &&
	       open.stx_mnt_id == named.stx_mnt_id;
}

char *open_file_path(int fd)
{
	const int rights = (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY ? R_OK : W_OK;
	char path[PATH_MAX];
	const ssize_t len = readlink(fd_link(fd).s, path, sizeof(path));
	struct stat open, named;

	if (len <= 0 || len == sizeof(path))
		return NULL;
	path[len] = '\0';
	if (path[0] != '/' || path_is_of_node(path) || fstat(fd, &open) < 0 ||
	    !S_ISREG(open.st_mode) || stat(path, &named) < 0 || !is_same_inode(&open, &named) ||
	    access(path, rights) < 0 || (rights == W_OK && !is_on_mount_of(fd, path)))
		return NULL;
	return strdup(path);
}

uint64_t open_file_number(int fd)
{
	struct statx st, root;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_INO, &st) < 0 ||
	    statx(AT_FDCWD, "/", 0, STATX_INO, &root) < 0)
		return 0;
	return file_number(&st, &root);
}
