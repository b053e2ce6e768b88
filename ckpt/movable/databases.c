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

#include "ckpt/files/shared_files.h"
#include "ckpt/movable/sqlite_code.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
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

static bool is_regular(int fd)
{
	struct statx st;

	return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
	       S_ISREG(st.stx_mode);
}

/*
 * Returns a copy of the descriptor and fills in the name, or returns -ENOENT unless it leads to an
 * ordinary file. A running process may reuse the number at any time, so only the copy counts.
 */
static int copy_ordinary_file(struct holding *h, struct numbered_file *db)
{
	_cleanup_fd_ int fd = -1;
	struct statx st;
	ssize_t len;

	if (!holding_stat(h, &st) || !S_ISREG(st.stx_mode))
		return -ENOENT;
	fd = tasks_copy_fd(h->pid, h->number);
	if (fd < 0)
		return fd == -EBADF || fd == -ESRCH ? -ENOENT : fd;
	len = readlink(fd_link(fd).s, db->name, sizeof(db->name) - 1);
	db->name[len < 0 ? 0 : len] = '\0';
	if (!is_regular(fd) || (len >= 0 && is_made_up(db->name)))
		return -ENOENT;
	return steal_fd(&fd);
}

/* Returns 1 if @fd is a database, 0 if not, or a negative errno. */
static int recognise(struct job_process *p, struct numbered_file *db, int fd)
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
		return writes || sqlite_code_may_have_opened(p, flags);
	if (!writes)
		return 0;
	if (len)
		return has_lock_within(fd, LOCK_BYTES_START, LOCK_BYTES);
	db->is_empty = true;
	/* Nobody can write a database that has lost its name before its first commit. */
	return !db->name[proc_name_length(db->name)] && sqlite_code_may_have_opened(p, flags);
}

/* Returns 1 if @h is a database, 0 if not, or a negative errno. */
static int describe(struct holding *h, struct numbered_file *db)
{
	_cleanup_fd_ int fd = copy_ordinary_file(h, db);
	const int r = fd < 0 ? fd : recognise(h->process, db, fd);
	struct stat st;

	if (r <= 0)
		return r == -ENOENT ? 0 : r;
	if (fstat(fd, &st) < 0)
		return -errno;
	db->dev = st.st_dev;
	db->inode = st.st_ino;
	db->block = (uint32_t)st.st_blksize;
	db->is_deleted = !st.st_nlink;
	(void)process_inner_pid(h->process, &db->inner_pid);
	return 1;
}

static int each_of_process(struct job_process *p, numbered_file_fn *fn, void *arg)
{
	int r = process_list(p, HOLDS_DESCRIPTOR);

	for (struct holding *h = NULL; r == 0 && process_next(p, HOLDS_DESCRIPTOR, &h);) {
		struct numbered_file db = {.pid = h->pid, .fd = h->number};

		r = describe(h, &db);
		if (r > 0)
			r = fn(arg, &db);
	}
	return r == -ESRCH ? 0 : r;
}

int databases_each(struct snapshot *s, numbered_file_fn *fn, void *arg)
{
	int r = 0;

	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(s, &p);)
		r = each_of_process(p, fn, arg);
	return r ? r : snapshot_error(s);
}

static int take_first(void *ret, const struct numbered_file *db)
{
	*(struct numbered_file *)ret = *db;
	return 1;
}

struct endangered_search {
	numbered_file_test *is_safe;
	const void *arg;
	struct numbered_file *found;
};

static int take_endangered(void *search, const struct numbered_file *db)
{
	const struct endangered_search *s = search;

	return s->is_safe && s->is_safe(s->arg, db) ? 0 : take_first(s->found, db);
}

int databases_check(struct snapshot *s, numbered_file_test *is_safe, const void *arg, struct err *e)
{
	struct numbered_file db = {0};
	const int r =
		databases_each(s, take_endangered, &(struct endangered_search){is_safe, arg, &db});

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

bool databases_is_shared_file(pid_t tid, int fd)
{
	_cleanup_snapshot_ struct snapshot *s = NULL;
	_cleanup_free_ char *status = NULL;
	_cleanup_fd_ int copy = -1;
	struct numbered_file db = {0};
	struct job_process *p = NULL;
	struct holding *h;

	if (proc_read(tid, "status", &status) < 0)
		return false;
	db.pid = (pid_t)number_after(status, "\nTgid:", 10);
	s = snapshot_take_of(&db.pid, 1);
	h = snapshot_next_process(s, &p) ? process_find(p, HOLDS_DESCRIPTOR, (uint64_t)fd) : NULL;
	copy = h ? copy_ordinary_file(h, &db) : -1;
	if (copy < 0)
		return false;
	if (recognise(p, &db, copy) > 0)
		return !db.is_empty;
	return has_lock_within(copy, INDEX_LOCK_BYTES_START, INDEX_LOCK_BYTES) &&
	       databases_each(s, take_first, &db) != 0;
}
