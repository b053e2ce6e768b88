/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether an old mosix-mfsd can be killed (retire.h). Clients then open their files again
 * by handle. That works for a deleted file too while somebody holds it, so this process holds them
 * all until the clients are back. It must wait while the server holds a lock, which another process
 * could take in between, or a file that has no handle.
 */
#include "mfsfuse/server/upgrade/retire.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

/* The old server would have kept the files of a silent client for this long. */
#define HOLD_SECONDS TEST_NUMBER("mfs/retire-seconds", 60)
#define ZFS_MAGIC 0x2fc12fc1
#define JFS_MAGIC 0x3153464a
#define GFS2_MAGIC 0x01161970

/* True for the file systems on which the old servers use handles. */
static bool has_handles(int fd)
{
	static const long types[] = {
		EXT4_SUPER_MAGIC,  XFS_SUPER_MAGIC,      BTRFS_SUPER_MAGIC,
		TMPFS_MAGIC,       F2FS_SUPER_MAGIC,     JFS_MAGIC,
		ZFS_MAGIC,         BCACHEFS_SUPER_MAGIC, NILFS_SUPER_MAGIC,
		GFS2_MAGIC,        EROFS_SUPER_MAGIC_V1, SQUASHFS_MAGIC,
		OCFS2_SUPER_MAGIC,
	};
	struct statfs fs;

	if (fstatfs(fd, &fs) < 0)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (fs.f_type == types[i])
			return true;
	return false;
}

/* Checks the current descriptor of @fds. With @hold, leaves a descriptor of its file open. */
static int check_file(pid_t pid, const struct proc_fds *fds, bool hold, struct err *e)
{
	char name[32], path[PATH_MAX] = "";
	_cleanup_free_ char *info = NULL;
	_cleanup_fd_ int fd = -1;
	struct statx x;

	snprintf(name, sizeof(name), "fdinfo/%d", fds->number);
	if (readlinkat(fds->dir, fds->name, path, sizeof(path) - 1) < 0 || path[0] != '/')
		return 0;
	/* Only a very long list of locks makes this file too large. */
	if (proc_read(pid, name, &info) == -EFBIG ||
	    (info && (strstr(info, " OFDLCK ") || strstr(info, " FLOCK "))))
		return err_set(e, -EBUSY, "a program holds a lock on %s through it", path);
	if (!info || number_after(info, "\nflags:", 8) & O_PATH || fds->number <= STDERR_FILENO)
		return 0;
	fd = openat(fds->dir, fds->name, O_PATH | O_CLOEXEC);
	if (fd < 0)
		return errno == ENOENT ? 0 : err_sys(e, -errno, "%s cannot be kept open", path);
	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &x) < 0 ||
	    !S_ISREG(x.stx_mode) || !strncmp(path, "/proc/", 6))
		return 0;
	if (!has_handles(fd))
		return err_set(e, -EBUSY,
			       "a program has %s open through it, on a file system without handles",
			       path);
	if (hold)
		(void)steal_fd(&fd);
	return 0;
}

static int check_files(pid_t pid, bool hold, struct err *e)
{
	_cleanup_(proc_fds_done) struct proc_fds fds = {0};
	int r = proc_fds_open(&fds, pid);

	if (r < 0)
		return err_sys(e, r, "its files cannot be listed");
	while (r == 0 && proc_fds_next(&fds))
		r = check_file(pid, &fds, hold, e);
	return r;
}

/* True for the system calls in which the server's threads wait for work or for a file lock. */
static bool is_waiting_call(long number)
{
	static const long calls[] = {
		SYS_accept4,         SYS_clock_nanosleep,
		SYS_epoll_pwait,     SYS_epoll_wait,
		SYS_fcntl,           SYS_flock,
		SYS_futex,           SYS_poll,
		SYS_ppoll,           SYS_read,
		SYS_restart_syscall, SYS_rt_sigtimedwait,
	};

	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		if (number == calls[i])
			return true;
	return false;
}

/* The new server has no record of requests that have run, so none must be half done. */
static int check_idle(pid_t pid, struct err *e)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *entry;
	char path[NAME_MAX + 32];
	int r;

	r = fd_opendir(AT_FDCWD, proc_path(pid, "task").s, &dir);
	if (r < 0)
		return err_sys(e, r, "its threads cannot be listed");
	while ((entry = readdir(dir))) {
		_cleanup_free_ char *text = NULL;

		if (entry->d_name[0] == '.')
			continue;
		snprintf(path, sizeof(path), "task/%s/syscall", entry->d_name);
		/* The number has a sign: it is -1 for a thread that waits outside a system call. */
		if (proc_read(pid, path, &text) < 0 || !is_waiting_call(strtol(text, NULL, 10)))
			return err_set(e, -EBUSY, "it is busy");
	}
	return 0;
}

static bool has_unread_data(int number)
{
	_cleanup_fd_ int fd = pidfd_getfd(RETIRE_PIDFD, number, 0);
	socklen_t len = sizeof(int);
	int type, unread;

	return fd >= 0 && getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &len) == 0 &&
	       type == SOCK_STREAM && ioctl(fd, FIONREAD, &unread) == 0 && unread > 0;
}

/* The new server would have to guess whether a request that the old one never read has run. */
static int check_sockets(pid_t pid, struct err *e)
{
	_cleanup_(proc_fds_done) struct proc_fds fds = {0};
	const int r = proc_fds_open(&fds, pid);
	char first;

	if (r < 0)
		return err_sys(e, r, "its files cannot be listed");
	while (proc_fds_next(&fds)) {
		/* Copy no file: closing the copy would flush it. Sockets are "socket:[…]". */
		if (readlinkat(fds.dir, fds.name, &first, 1) == 1 && first == 's' &&
		    has_unread_data(fds.number))
			return err_set(e, -EBUSY, "requests keep arriving");
	}
	return 0;
}

int server_retire(pid_t pid, struct err *e)
{
	/* Look first while it runs: most attempts end here, and need not hold anybody up. */
	int r = check_files(pid, false, e);

	if (r == 0)
		r = retire_freeze(pid, e);
	if (r == 0)
		r = check_idle(pid, e);
	if (r == 0)
		r = check_files(pid, true, e);
	if (r == 0)
		r = check_sockets(pid, e);
	if (r == 0)
		r = retire_kill(e);
	if (r == 0)
		sleep(HOLD_SECONDS);
	return r;
}
