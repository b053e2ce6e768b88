/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares /proc/locks with the open files of all processes; see waiters.h. */
#include "mfsfuse/server/locks/waiters.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc_files.h"

#define LOCKS_MAX (16u << 20) /* bytes */

struct waiters {
	struct stat file;
	pid_t *pids;
	size_t count, size;
};

/* Takes "7: -> POSIX ADVISORY WRITE 359 00:13:11691 0 EOF". On btrfs, stat() has other devices. */
static bool add_waiter(struct waiters *w, const char *line)
{
	char pid[16], inode[24], end[4];

	if (sscanf(line, "%*s -> %*s %*s %*s %15s %*[^:]:%*[^:]:%23s %*s %3s", pid, inode, end) !=
		    3 ||
	    number_after(inode, "", 10) != w->file.st_ino)
		return true;
	return !strcmp(end, "EOF") &&
	       (!strstr(line, " POSIX ") ||
		ARRAY_APPEND(w->pids, w->size, w->count, (pid_t)number_after(pid, "", 10)) >= 0);
}

static int find_other_user(void *waiters, const struct proc_file *file)
{
	const struct waiters *w = waiters;

	for (size_t i = 0; i < w->count; i++)
		if (w->pids[i] == file->pid)
			return 0;
	return file->dev == w->file.st_dev && file->ino == w->file.st_ino;
}

bool waiters_all_want_end(int fd)
{
	_cleanup_free_ char *text = nullptr;
	struct waiters w = {};
	bool holds = fstat(fd, &w.file) == 0 &&
		     file_read_at(AT_FDCWD, "/proc/locks", LOCKS_MAX, &text, nullptr) >= 0;

	for (char *rest = text; holds && rest;)
		holds = add_waiter(&w, strsep(&rest, "\n"));
	holds = holds && proc_files_of_others(find_other_user, &w) == 0;
	free(w.pids);
	return holds;
}
