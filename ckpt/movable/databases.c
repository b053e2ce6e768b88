/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognises a database by its first bytes; see databases.h. A new one lacks them until its first
 * commit. While that transaction writes, SQLite's lock shows the file. Before that the file is
 * empty, and counts if the process contains SQLite and has opened it as SQLite does.
 *
 * The bytes are read through a copy of the job's own descriptor. That needs no right which the job
 * lacks, breaks no lease, and leaves the offset alone. Closing the copy ends no POSIX lock, because
 * those belong to the job's processes.
 */
#include "ckpt/movable/databases.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/movable/shared_files.h"
#include "ckpt/movable/sqlite_code.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"

/* From SQLite's description of its file formats. */
#define HEADER "SQLite format 3"
#define LOCK_BYTES_START 0x40000000
#define LOCK_BYTES 512
#define INDEX_LOCK_BYTES_START 120
#define INDEX_LOCK_BYTES 9

/* True if somebody has locked some of these bytes, and none around them. */
static bool has_lock_within(int fd, off_t start, off_t len)
{
	struct flock l = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = start, .l_len = len};

	return fcntl(fd, F_OFD_GETLK, &l) == 0 && l.l_type != F_UNLCK && l.l_start >= start &&
	       l.l_len > 0 && l.l_len <= len - (l.l_start - start);
}

/* Reading a file of the kernel may block, or consume what the job is to read. */
static bool is_made_up(const char *name)
{
	return *name != '/' || path_is_within(name, "/proc") || path_is_within(name, "/sys") ||
	       tasks_is_kernel_file(name);
}

static bool is_regular(int dir, const char *name)
{
	struct statx st;

	return statx(dir, name, AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
	       S_ISREG(st.stx_mode);
}

/*
 * Returns a copy of the descriptor and fills in the name, or returns -ENOENT unless it leads to an
 * ordinary file. A running process may reuse the number at any time, so only the copy counts.
 */
static int copy_ordinary_file(struct numbered_file *db)
{
	_cleanup_fd_ int fd = -1;
	ssize_t len;

	if (!is_regular(AT_FDCWD, proc_path(db->pid, "fd/%d", db->fd).s))
		return -ENOENT;
	fd = tasks_copy_fd(db->pid, db->fd);
	if (fd < 0)
		return fd == -EBADF || fd == -ESRCH ? -ENOENT : fd;
	len = readlink(fd_link(fd).s, db->name, sizeof(db->name) - 1);
	db->name[len < 0 ? 0 : len] = '\0';
	if (!is_regular(fd, "") || (len >= 0 && is_made_up(db->name)))
		return -ENOENT;
	return steal_fd(&fd);
}

/* Returns 1 if @fd is a database, 0 if not, or a negative errno. */
static int recognise(struct numbered_file *db, int fd)
{
	const int flags = fcntl(fd, F_GETFL);
	const bool writes = (flags & O_ACCMODE) == O_RDWR;
	char first[sizeof(HEADER)];
	ssize_t len;

	/* SQLite opens no file in these ways. */
	if (flags & (O_PATH | O_APPEND | O_DIRECT) || (flags & O_ACCMODE) == O_WRONLY)
		return 0;
	/* Locks do not matter for the tables that a package brings, such as those of PROJ. */
	if (!writes && !shared_files_may_change(db->name))
		return 0;
	len = pread(fd, first, sizeof(first), 0);
	if (len < 0)
		return errno == ESPIPE || errno == EINVAL || errno == EBADF ? 0 : -errno;
	/* A program such as gzip reads a database like any other file. */
	if (len == sizeof(first) && memcmp(first, HEADER, sizeof(first)) == 0)
		return writes || sqlite_code_may_have_opened(db->pid, flags);
	if (!writes)
		return 0;
	if (len)
		return has_lock_within(fd, LOCK_BYTES_START, LOCK_BYTES);
	db->is_empty = true;
	/* Nobody can write a database that has lost its name before its first commit. */
	return !db->name[proc_name_length(db->name)] && sqlite_code_may_have_opened(db->pid, flags);
}

/* Takes pid and fd in @db. Returns 1 if that is a database, 0 if not, or a negative errno. */
static int describe(struct numbered_file *db)
{
	_cleanup_fd_ int fd = copy_ordinary_file(db);
	const int r = fd < 0 ? fd : recognise(db, fd);
	struct stat st;

	if (r <= 0)
		return r == -ENOENT ? 0 : r;
	if (fstat(fd, &st) < 0)
		return -errno;
	db->dev = st.st_dev;
	db->inode = st.st_ino;
	db->is_deleted = !st.st_nlink;
	(void)proc_ns_pid(db->pid, &db->inner_pid);
	return 1;
}

static int each_of_process(pid_t pid, numbered_file_fn *fn, void *arg)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	int r = proc_fds_open(&f, pid);

	while (r == 0 && proc_fds_next(&f)) {
		struct numbered_file db = {.pid = pid, .fd = f.number};

		r = describe(&db);
		if (r > 0)
			r = fn(arg, &db);
	}
	return r == -ESRCH ? 0 : r;
}

int databases_each(const char *cgroup, numbered_file_fn *fn, void *arg)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && i < count; i++)
		r = each_of_process(pids[i], fn, arg);
	return r;
}

static int take_first(void *ret, const struct numbered_file *db)
{
	*(struct numbered_file *)ret = *db;
	return 1;
}

int databases_check(const char *cgroup, struct err *e)
{
	struct numbered_file db;
	const int r = databases_each(cgroup, take_first, &db);

	if (r <= 0)
		return r < 0 ? err_sys(e, r, "cannot look for the job's databases") : 0;
	return err_set(
		e, -EBUSY,
		db.is_empty
			? "Process %d may have the empty file %.200s open as an SQLite database: "
			  "%s, so the job stays until it has closed the file; %s."
			: "Process %d has the SQLite database %.200s open: %s, so the job stays "
			  "until it has closed the database; %s.",
		(int)db.inner_pid, db.name, DATABASE_MISMATCH, RENUMBER_ADVICE);
}

bool databases_is_any_open(pid_t pid)
{
	return each_of_process(pid, take_first, &(struct numbered_file){0}) != 0;
}

bool databases_is_shared_file(pid_t tid, int fd)
{
	_cleanup_free_ char *status = NULL;
	_cleanup_fd_ int copy = -1;
	struct numbered_file db = {.fd = fd};

	if (proc_read(tid, "status", &status) < 0)
		return false;
	db.pid = (pid_t)number_after(status, "\nTgid:", 10);
	copy = copy_ordinary_file(&db);
	if (copy < 0)
		return false;
	if (recognise(&db, copy) > 0)
		return !db.is_empty;
	return has_lock_within(copy, INDEX_LOCK_BYTES_START, INDEX_LOCK_BYTES) &&
	       databases_is_any_open(db.pid);
}
