/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Selects the mounts of a job's tree from /proc/self/mountinfo. See home_mounts.h. */
#include "job/container/home_mounts.h"

#include <errno.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "job/container/visible_mounts.h"

static struct mount_table home_table;

static int compare_points(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static int mounts_add(struct mounts *m, const char *point)
{
	for (size_t i = 0; i < m->count; i++)
		if (!strcmp(m->points[i], point))
			return 0;
	if (m->count == MOUNTS_MAX)
		return -ENOSPC;
	if (ARRAY_RESERVE(m->points, ARRAY_NO_CAPACITY, m->count + 1) < 0)
		return -ENOMEM;
	m->points[m->count] = strdup(point);
	if (!m->points[m->count])
		return -ENOMEM;
	m->count++;
	return 0;
}

static void mounts_sort(struct mounts *m)
{
	if (m->count)
		qsort(m->points, m->count, sizeof(*m->points), compare_points);
}

static int select_mounts(struct mounts *ret, struct mounts *ret_mfs,
			 const struct mount_table *table, mounts_visible_fn *visible)
{
	struct mounts m = {0}, mfs = {0};
	const char *left_out = NULL;
	int r = 0;

	for (size_t i = 0; r == 0 && i < table->count; i++) {
		const struct mountinfo *line = &table->lines[i];

		/* Such a mount point exists only in a file system that the job's tree lacks. */
		if (left_out && path_is_within(line->point, left_out) &&
		    strcmp(line->point, left_out) != 0)
			continue;
		if (strcmp(line->type, MOUNT_TYPE_AUTOFS) == 0 ||
		    !mount_type_has_user_files(line->type))
			left_out = line->point;
		else if (mount_point_is_valid(line->point) && (!visible || visible(table, line)))
			r = mounts_add(strcmp(line->type, MOUNT_TYPE_MFS) != 0 ? &m : &mfs,
				       line->point);
	}
	if (r < 0) {
		mounts_done(&m);
		mounts_done(&mfs);
		return r;
	}
	mounts_sort(&m);
	mounts_sort(&mfs);
	*ret = m;
	*ret_mfs = mfs;
	return 0;
}

int mounts_parse(struct mounts *ret, struct mounts *ret_mfs, const char *mountinfo,
		 mounts_visible_fn *visible)
{
	_cleanup_(mount_table_done) struct mount_table table = {0};
	char *text = strdup(mountinfo);
	const int r = text ? mount_table_parse(&table, text) : -ENOMEM;

	return r < 0 ? r : select_mounts(ret, ret_mfs, &table, visible);
}

int mounts_home(struct mounts *ret, struct mounts *ret_mfs)
{
	static int watch = -1;
	int r;

	/* Only a walk shows that a directory above a mount has been renamed. */
	if (!mountinfo_has_changed(&watch) && home_table.count &&
	    visible_mounts_has_all(&home_table))
		return select_mounts(ret, ret_mfs, &home_table, NULL);
	mount_table_done(&home_table);
	r = mount_table_read(&home_table, 0);
	if (r < 0)
		return r;
	visible_mounts_refresh(&home_table);
	return select_mounts(ret, ret_mfs, &home_table, visible_mounts_has);
}

const struct mountinfo *mounts_home_at(const char *point)
{
	const struct mountinfo *end = home_table.lines + home_table.count;
	const struct mountinfo *top = mount_table_at(&home_table, point);

	for (const struct mountinfo *m = top; m && m < end && !strcmp(m->point, point); m++)
		if (m->parent == top->id)
			top = m;
	return top;
}

int mounts_add_tree(struct mounts *home, struct mounts *same, const char *tree)
{
	int r;

	if (!visible_mounts_has_tree(&home_table, tree))
		return 0;
	r = same ? mounts_add(same, tree) : 0;
	if (r == 0)
		r = mounts_add(home, tree);
	mounts_sort(home);
	return r;
}

void mounts_done(struct mounts *m)
{
	for (size_t i = 0; i < m->count; i++)
		free(m->points[i]);
	free(m->points);
	*m = (struct mounts){0};
}
