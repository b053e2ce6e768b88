/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The home node's file systems that make up a job's tree: "/" and what is mounted below it, without
 * what belongs to each node (/proc, /sys, /dev, /run) or is MOSIX's own.
 */
#ifndef MOSIX_JOB_CONTAINER_MOUNTS_H
#define MOSIX_JOB_CONTAINER_MOUNTS_H

#include <stdbool.h>
#include <stddef.h>

#define MOUNTS_MAX 1000

/* Mount points as they appear in JobSpec: absolute, sorted so that parents come first, none twice,
 * never "/". */
struct mounts {
	char **points;
	size_t count;
};

/* JobSpec.home_mounts and mfs_mounts, as the kernel has them now. 0; -ENOSPC when there are more
 * than MOUNTS_MAX; other negative errno. */
int mounts_home(struct mounts *ret, struct mounts *ret_mfs);
/* From a text in the format of /proc/PID/mountinfo. @visible says whether the mount with that
 * number is what one finds at that path (others are hidden below later mounts); NULL = all are. */
int mounts_parse(struct mounts *ret, struct mounts *ret_mfs, const char *mountinfo,
		 bool (*visible)(const char *point, unsigned long mount_id));
/* Makes a directory one of both: JobSpec.home_mounts, if it is none yet, and same_trees. Nothing
 * happens if it is no directory, or there is a symbolic link on the way to it. 0 or as above. */
int mounts_add_same(struct mounts *home, struct mounts *same, const char *tree);
void mounts_done(struct mounts *m);

#endif
