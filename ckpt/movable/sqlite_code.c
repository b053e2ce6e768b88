/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches the files that a process executes for the name of SQLite's table of tables; see
 * sqlite_code.h. Version 3.33 gave that table a second name, and all versions since 3.31 open a
 * database with O_NOFOLLOW. That flag tells a database from most lock files and results.
 *
 * Many users of SQLite, such as PROJ, have the first name in a query. So an old version must also
 * show the prefix of its temporary files.
 */
#include "ckpt/movable/sqlite_code.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/movable/code_search.h"

#define FIRST_NAME "sqlite_master"
#define SECOND_NAME "sqlite_schema"
#define NAME_BYTES (sizeof(FIRST_NAME) - 1)
#define TEMPORARY_PREFIX "etilqs_"
#define PIECE_BYTES 65536
#define FILE_BYTES_MAX (128 << 20) /* a search may happen while the job is frozen */

/* A file that cannot be searched counts as CODE_RECENT. */
enum code { CODE_NONE, CODE_OLD, CODE_RECENT };

static int search_file(int fd)
{
	char piece[PIECE_BYTES + NAME_BYTES];
	bool has_name = false, has_prefix = false;
	struct stat st;

	if (fstat(fd, &st) < 0 || st.st_size >= FILE_BYTES_MAX)
		return CODE_RECENT;
	for (off_t at = 0; at < st.st_size; at += PIECE_BYTES) {
		const ssize_t len = pread(fd, piece, sizeof(piece), at);

		if (len < 0 || memmem(piece, (size_t)len, SECOND_NAME, NAME_BYTES))
			return CODE_RECENT;
		if (memmem(piece, (size_t)len, FIRST_NAME, NAME_BYTES))
			has_name = true;
		if (memmem(piece, (size_t)len, TEMPORARY_PREFIX, strlen(TEMPORARY_PREFIX)))
			has_prefix = true;
	}
	return has_name && has_prefix ? CODE_OLD : CODE_NONE;
}

bool sqlite_code_may_have_opened(struct job_process *p, int flags)
{
	static struct code_search search;
	const int r = process_list(p, HOLDS_MAPPING);

	for (struct holding *h = NULL; process_next(p, HOLDS_MAPPING, &h);) {
		const int code = code_search_mapping(&search, h->mapping, search_file);

		if (code == CODE_OLD || (code != CODE_NONE && flags & O_NOFOLLOW))
			return true;
	}
	return r != 0 && r != -ESRCH;
}
