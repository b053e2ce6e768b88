/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches the files that a process executes for the name of SQLite's table of tables; see
 * sqlite_code.h. Version 3.33 gave that table a second name, and all versions since 3.31 open a
 * database with O_NOFOLLOW. That flag tells a database from most lock files and results.
 */
#include "ckpt/movable/sqlite_code.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/file_reader.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc_maps.h"

#define FIRST_NAME "sqlite_master"
#define SECOND_NAME "sqlite_schema"
#define NAME_BYTES (sizeof(FIRST_NAME) - 1)
#define PIECE_BYTES 65536
#define FILE_BYTES_MAX (128 << 20) /* a search may happen while the job is frozen */
#define KNOWN_MAX 509

/* A file that cannot be searched counts as CODE_RECENT. */
enum code { CODE_NONE, CODE_OLD, CODE_RECENT };

/* The processes of a job mostly execute the same files. */
static struct known {
	dev_t dev;
	ino_t inode;
	struct timespec changed;
	enum code code;
} known[KNOWN_MAX];

static enum code search_file(int fd)
{
	char piece[PIECE_BYTES + NAME_BYTES];
	enum code code = CODE_NONE;

	for (off_t at = 0; at < FILE_BYTES_MAX; at += PIECE_BYTES) {
		const ssize_t len = pread(fd, piece, sizeof(piece), at);

		if (len == 0)
			return code;
		if (len < 0 || memmem(piece, (size_t)len, SECOND_NAME, NAME_BYTES))
			break;
		if (memmem(piece, (size_t)len, FIRST_NAME, NAME_BYTES))
			code = CODE_OLD;
	}
	return CODE_RECENT;
}

static int reopen_place(void *place)
{
	return fd_reopen(*(const int *)place, O_RDONLY | O_NONBLOCK);
}

static enum code code_in(const struct proc_mapping *m)
{
	_cleanup_fd_ int place = -1, fd = -1;
	char link[PROC_MAPS_LINK_MAX];
	struct known *k;
	struct stat st;

	proc_maps_link(m, link);
	place = open(link, O_PATH | O_CLOEXEC);
	if (place < 0 || fstat(place, &st) < 0 || st.st_size >= FILE_BYTES_MAX)
		return CODE_RECENT;
	if (!S_ISREG(st.st_mode))
		return CODE_NONE;
	k = &known[st.st_ino % KNOWN_MAX];
	if (k->dev == st.st_dev && k->inode == st.st_ino &&
	    k->changed.tv_sec == st.st_ctim.tv_sec && k->changed.tv_nsec == st.st_ctim.tv_nsec)
		return k->code;
	fd = file_reader_as_user(reopen_place, &place);
	if (fd < 0)
		return CODE_RECENT;
	*k = (struct known){st.st_dev, st.st_ino, st.st_ctim, search_file(fd)};
	return k->code;
}

static int check_mapping(void *flags, const struct proc_mapping *m)
{
	const enum code code = m->executable && m->inode && !m->shared ? code_in(m) : CODE_NONE;

	return code == CODE_OLD || (code == CODE_RECENT && *(const int *)flags & O_NOFOLLOW);
}

bool sqlite_code_may_have_opened(pid_t pid, int flags)
{
	const int r = proc_maps_each(pid, check_mapping, &flags);

	return r != 0 && r != -ESRCH;
}
