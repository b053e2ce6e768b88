/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the home node's file systems that make up a job's tree; the home daemon puts them into the
 * JobSpec. The tree is "/" and the mounts below it, except those that each node provides itself
 * (/proc, /sys, /dev, /run), MOSIX's own, and automounters with the mounts in their directories
 * (ckpt/files/later_mounts.h).
 */
#ifndef MOSIX_JOB_CONTAINER_HOME_MOUNTS_H
#define MOSIX_JOB_CONTAINER_HOME_MOUNTS_H

#include <stddef.h>

#include "common/system/mountinfo.h"

#define MOUNTS_MAX 1000

/*
 * Mount points as they appear in JobSpec: absolute, unique, never "/", and sorted so that parents
 * come first.
 */
struct mounts {
	char **points;
	size_t count;
};

typedef bool mounts_visible_fn(const struct mount_table *table, const struct mountinfo *m);

/*
 * Lists the current mounts for JobSpec.home_mounts and mfs_mounts. Returns 0 or a negative errno:
 * -ENOSPC if there are more than MOUNTS_MAX. Waits for no file server (visible_mounts.h).
 */
int mounts_home(struct mounts *ret, struct mounts *ret_mfs);
/* Returns the topmost mount at @point, as the last mounts_home() has seen it, or NULL. */
const struct mountinfo *mounts_home_at(const char *point);
/*
 * Like mounts_home(), but parses a text in the format of /proc/PID/mountinfo. @visible returns
 * false if a later mount hides @m; if it is NULL, all mounts are visible.
 */
int mounts_parse(struct mounts *ret, struct mounts *ret_mfs, const char *mountinfo,
		 mounts_visible_fn *visible);
/*
 * Adds the directory @tree to @home (JobSpec.home_mounts), and to @same (same_trees) unless that
 * is NULL. Does nothing if @tree is not a directory or its path contains a symbolic link.
 * Returns the same as mounts_home().
 */
int mounts_add_tree(struct mounts *home, struct mounts *same, const char *tree);
void mounts_done(struct mounts *m);

#endif
