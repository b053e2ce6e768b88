/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a directory of records for each node that has any; see lost_copies.h. */
#include "common/mfs/lost_copies.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"

#define TOP CONF_STATE "/lost-copies"

struct path {
	char s[sizeof(TOP) + 24];
};

static struct path directory_of(uint32_t node)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), TOP "/%u", node);
	return p;
}

static struct path record_of(uint32_t node, uint32_t seq)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), TOP "/%u/%u", node, seq);
	return p;
}

int lost_copy_add(uint32_t node, uint32_t seq)
{
	(void)mkdir(TOP, 0700);
	(void)mkdir(directory_of(node).s, 0700);
	return symlink("lost", record_of(node, seq).s) < 0 && errno != EEXIST ? -errno : 0;
}

bool lost_copy_exists(uint32_t node, uint32_t seq)
{
	struct stat st;

	return lstat(record_of(node, seq).s, &st) == 0;
}

void lost_copy_remove(uint32_t node, uint32_t seq)
{
	const struct path record = record_of(node, seq);

	/* A record that came back after a power cut would shut out the job's next copy. */
	if (unlink(record.s) == 0)
		(void)sync_parent(AT_FDCWD, record.s);
}

void lost_copies_forget(uint32_t node, int64_t age_ms)
{
	const time_t before = time(NULL) - age_ms / 1000;
	_cleanup_dir_ DIR *dir = NULL;
	const int fd = fd_opendir(AT_FDCWD, directory_of(node).s, &dir) < 0 ? -1 : dirfd(dir);
	struct stat st;

	if (fd < 0)
		return;
	for (const struct dirent *e; (e = readdir(dir));)
		if (fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_mtime < before)
			(void)unlinkat(fd, e->d_name, 0);
}
