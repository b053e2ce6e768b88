/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads lists of children and of cgroups; see tree.h. */
#include "job/split/tree.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

static int add_child(void *arg, pid_t child)
{
	struct tree *t = arg;

	if (t->count == GRAFTED_MAX)
		return -E2BIG;
	t->pids[t->count++] = child;
	return 0;
}

static int add_children(void *arg, pid_t pid, pid_t tid)
{
	return proc_each_child(tid, add_child, arg);
}

bool tree_list(pid_t top, struct tree *ret)
{
	*ret = (struct tree){{top}, 1};
	for (size_t i = 0; i < ret->count; i++) {
		const int r = tasks_each_thread_of(ret->pids[i], add_children, ret);

		if (r == -E2BIG || (r < 0 && i == 0))
			return false;
	}
	return true;
}

bool tree_has(const struct tree *t, pid_t pid)
{
	for (size_t i = 0; i < t->count; i++)
		if (t->pids[i] == pid)
			return true;
	return false;
}

static bool is_listed(pid_t pid, const pid_t *list, int count)
{
	while (count && list[count - 1] != pid)
		count--;
	return count > 0;
}

/* Returns the new count. A split may end meanwhile, and remove its cgroup. */
static int add_lent(const char *cgroup, const char *name, pid_t **list, int count)
{
	_cleanup_free_ pid_t *lent = NULL;
	char path[PATH_MAX];
	pid_t *all;
	int more;

	snprintf(path, sizeof(path), "%s/%s", cgroup, name);
	more = tasks_list(path, &lent);
	if (more <= 0)
		return count;
	all = reallocarray(*list, (size_t)count + (size_t)more, sizeof(*all));
	if (!all)
		return -ENOMEM;
	for (int i = 0; i < more; i++)
		if ((i >= count || all[i] != lent[i]) && !is_listed(lent[i], all, count))
			all[count++] = lent[i];
	*list = all;
	return count;
}

int tree_list_family(const char *cgroup, pid_t **ret, int *ret_not_lent)
{
	_cleanup_dir_ DIR *dir = opendir(cgroup);
	const struct dirent *e;
	int count;

	if (!dir)
		return -EIO;
	count = *ret_not_lent = tasks_list(cgroup, ret);
	while (count >= 0 && (e = readdir(dir)))
		if (e->d_type == DT_DIR && e->d_name[0] != '.')
			count = add_lent(cgroup, e->d_name, ret, count);
	/* The processes of a split that has ended meanwhile were in neither list. */
	return count < 0 ? count : add_lent(cgroup, ".", ret, count);
}
