/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-scratch, which deletes the scratch folders that have no mark in SCRATCH_MARKS. It
 * moves them into SCRATCH_GONE, and has find(1) empty that. find follows no link, and copes with
 * trees of any depth.
 */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/mount.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/version.h"
#include "job/scratch/folder.h"

static bool is_unused(int marks, const char *name)
{
	char copy[NAME_MAX + 1], marked[NAME_MAX + 1] = "";

	if (name[0] < '0' || name[0] > '9')
		return false;
	snprintf(copy, sizeof(copy), "%.*s", (int)strcspn(name, "-"), name);
	if (readlinkat(marks, copy, marked, sizeof(marked) - 1) < 0)
		return errno == ENOENT;
	return strcmp(marked, name) != 0;
}

/* Its inode number is a name that SCRATCH_GONE cannot have yet. */
static void move_away(const struct dirent *e)
{
	char from[sizeof(CONF_SCRATCH) + NAME_MAX + 1], to[sizeof(SCRATCH_GONE) + 24];

	snprintf(from, sizeof(from), CONF_SCRATCH "/%s", e->d_name);
	snprintf(to, sizeof(to), SCRATCH_GONE "/%" PRIu64, (uint64_t)e->d_ino);
	if (rename(from, to) < 0 && errno != ENOENT)
		log_warn("Cannot move %s away: %s", from, strerror(errno));
}

/* Enters a copy of SCRATCH_GONE's mount that has no mounts below it, so that no path leads into
 * them. */
static bool enter_gone(void)
{
	/* The copy is detached when this descriptor is closed, so find inherits it. */
	const int tree = (int)syscall(SYS_open_tree, AT_FDCWD, SCRATCH_GONE, OPEN_TREE_CLONE);

	return tree >= 0 && fchdir(tree) == 0;
}

int main(int argc, char **argv)
{
	_cleanup_fd_ int marks = open(SCRATCH_MARKS, O_PATH | O_DIRECTORY | O_CLOEXEC);
	_cleanup_dir_ DIR *top = NULL;

	version_exit_if_asked(argc, argv);
	if (!scratch_top_is_ours())
		return EXIT_SUCCESS;
	if (marks >= 0 && mkdir_p(SCRATCH_GONE, 0700) == 0 &&
	    fd_opendir(AT_FDCWD, CONF_SCRATCH, &top) == 0) {
		for (const struct dirent *e; (e = readdir(top));)
			if (is_unused(marks, e->d_name))
				move_away(e);
		if (enter_gone())
			execl("/usr/bin/find", "find", ".", "-xdev", "-mindepth", "1", "-delete",
			      NULL);
	}
	log_warn("Cannot empty " SCRATCH_GONE ": %s", strerror(errno));
	return EXIT_FAILURE;
}
