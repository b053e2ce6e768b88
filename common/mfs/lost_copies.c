/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a directory of records for each node that has any; see lost_copies.h. */
#include "common/mfs/lost_copies.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/number.h"

#define TOP CONF_RUN "/lost-copies"
#define TOP_ON_DISK CONF_STATE "/lost-copies"

static atomic_bool has_changed;

struct path {
	char s[sizeof(TOP) + 40];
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

static struct path fence_of(uint32_t node, uint64_t job)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), TOP "/%u/%u.%u", node, jobid_home(job), jobid_seq(job));
	return p;
}

static int add(uint32_t node, struct path record)
{
	(void)mkdir(TOP, 0700);
	(void)mkdir(directory_of(node).s, 0700);
	if (symlink("lost", record.s) < 0)
		return errno == EEXIST ? 0 : -errno;
	has_changed = true;
	return 0;
}

int lost_copy_add(uint32_t node, uint32_t seq)
{
	return add(node, record_of(node, seq));
}

bool lost_copy_exists(uint32_t node, uint32_t seq)
{
	struct stat st;

	return lstat(record_of(node, seq).s, &st) == 0;
}

void lost_copy_remove(uint32_t node, uint32_t seq)
{
	if (unlink(record_of(node, seq).s) == 0)
		has_changed = true;
}

int lost_copy_fence(uint32_t node, uint64_t job)
{
	return add(node, fence_of(node, job));
}

bool lost_copy_is_fenced(uint32_t node, uint64_t job)
{
	struct stat st;

	return lstat(fence_of(node, job).s, &st) == 0;
}

void lost_copy_lift_fence(uint32_t node, uint64_t job)
{
	if (unlink(fence_of(node, job).s) == 0)
		has_changed = true;
}

void lost_copies_each_fence(uint32_t home, void (*visit)(void *arg, uint32_t node, uint64_t job),
			    void *arg)
{
	_cleanup_dir_ DIR *nodes = NULL;

	if (fd_opendir(AT_FDCWD, TOP, &nodes) < 0)
		return;
	for (const struct dirent *n; (n = readdir(nodes));) {
		_cleanup_dir_ DIR *records = NULL;

		if (n->d_name[0] == '.' || fd_opendir(dirfd(nodes), n->d_name, &records) < 0)
			continue;
		for (const struct dirent *e; (e = readdir(records));) {
			const char *rest = e->d_name;
			uint64_t number;

			if (number_take(&rest, 10, &number) && number == home && *rest == '.')
				visit(arg, (uint32_t)number_after(n->d_name, "", 10),
				      jobid_make(home, (uint32_t)number_after(rest, ".", 10)));
		}
	}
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
		if (fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_mtime < before &&
		    unlinkat(fd, e->d_name, 0) == 0)
			has_changed = true;
}

/* Makes the directory of @node in @to_top equal to that in @from_top. */
static int copy_node(const char *from_top, const char *to_top, const char *node)
{
	_cleanup_dir_ DIR *source = NULL, *target = NULL;
	char path[sizeof(TOP_ON_DISK) + NAME_MAX + 8];
	const struct dirent *e;
	struct stat st;
	int from, to, r;

	snprintf(path, sizeof(path), "%s/%s", from_top, node);
	from = fd_opendir(AT_FDCWD, path, &source) < 0 ? -1 : dirfd(source);
	snprintf(path, sizeof(path), "%s/%s", to_top, node);
	r = mkdir_p(path, 0700);
	to = r < 0 || fd_opendir(AT_FDCWD, path, &target) < 0 ? -1 : dirfd(target);
	if (from < 0 || to < 0)
		return r < 0 ? r : -EIO;
	while ((e = readdir(target)))
		if (fstatat(from, e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 && errno == ENOENT &&
		    unlinkat(to, e->d_name, 0) < 0)
			r = -errno;
	while ((e = readdir(source)))
		if (symlinkat("lost", to, e->d_name) < 0 && errno != EEXIST)
			r = -errno;
	return fsync(to) < 0 ? -errno : r;
}

static int copy_all(const char *from, const char *to)
{
	_cleanup_dir_ DIR *nodes = NULL;
	int r = fd_opendir(AT_FDCWD, from, &nodes);

	for (const struct dirent *e; r == 0 && (e = readdir(nodes));)
		if (e->d_name[0] != '.')
			r = copy_node(from, to, e->d_name);
	return r;
}

void lost_copies_load(void)
{
	/* An earlier daemon may have died before it could save them. */
	has_changed = path_exists(TOP);
	if (!has_changed && copy_all(TOP_ON_DISK, TOP ".new") == 0)
		(void)rename(TOP ".new", TOP);
}

bool lost_copies_are_saved(void)
{
	return !has_changed;
}

int lost_copies_save(void)
{
	const int r = atomic_exchange(&has_changed, false) ? copy_all(TOP, TOP_ON_DISK) : 0;

	if (r < 0)
		has_changed = true;
	return r;
}
