/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the directory of copies, and fills and empties it; see copies.h. */
#include "mfsfuse/server/tracker/copies.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/sparse_copy.h"
#include "mfsfuse/server/files/exports.h"

#define NUMBERS_MAX 100000u

/* Shortens the first @len bytes of @place until the job will not clear that directory. */
static int leave_cleared(const struct plan *p, const char *place, int len)
{
	for (const struct step *s = p->steps; s < p->steps + p->of_log; s++)
		if (s->may_be_cleared && path_is_within(place, s->path))
			len = MIN(len, (int)(strrchr(s->path, '/') - s->path));
	return len;
}

static int make_top_in(struct plan *p, const char *place, int len)
{
	len = leave_cleared(p, place, len);
	for (unsigned int n = 1; n < NUMBERS_MAX; n++) {
		char path[PATH_MAX];
		LOCAL_FILE(file);

		if (snprintf(path, sizeof(path), "%.*s/" COPIES_PREFIX "%u", len, place, n) >=
			    PATH_MAX ||
		    (p->peer && !exports_can_move(p->peer, path)))
			return -EACCES;
		(void)local_files_open(watch_files(p->w), path, &file);
		if (file.dir < 0)
			return -EACCES;
		if (mkdirat(file.dir, file.name, S_IRWXU) == 0) {
			memcpy(p->copies_dir, path, sizeof(path));
			return 0;
		}
		if (errno != EEXIST)
			return -errno;
	}
	return -EEXIST;
}

/* If the user cannot write beside the checkpoint, a working directory or that of @first will do. */
static int make_top(struct plan *p, const struct local_file *first)
{
	struct witness_file f;
	struct unpacker u;
	int r = -EACCES;

	for (u = plan_further_files(p); r < 0 && witness_next_file(&u, &f);)
		if (f.use == WITNESS_RESTORES)
			r = make_top_in(p, f.path, (int)(strrchr(f.path, '/') - f.path));
	for (u = witness_data(p->request); r < 0 && witness_next_file(&u, &f);)
		if (f.use == WITNESS_WORKS_IN)
			r = make_top_in(p, f.path, f.path[1] ? (int)strlen(f.path) : 0);
	return r < 0 ? make_top_in(p, first->path, (int)(first->name - first->path) - 1) : 0;
}

/* Another user may have put a directory in its place. */
static int open_top(const struct plan *p)
{
	_cleanup_fd_ int top =
		open_resolved(AT_FDCWD, p->copies_dir, O_RDONLY | O_DIRECTORY, RESOLVE_NO_SYMLINKS);
	struct stat st;

	if (top >= 0 && (fstat(top, &st) < 0 || st.st_uid != local_files_user(watch_files(p->w))))
		return -EPERM;
	return steal_fd(&top);
}

/* Makes the directories on the way to @path below @dir, which it takes, and opens the last. */
static int make_way(int dir, const char *path)
{
	for (const char *end; dir >= 0 && (end = strchr(++path, '/')); path = end) {
		_cleanup_fd_ int above = dir;
		char name[NAME_MAX + 1];

		snprintf(name, sizeof(name), "%.*s", (int)(end - path), path);
		if (mkdirat(above, name, S_IRWXU) == 0 ? fsync(above) < 0 : errno != EEXIST)
			return -errno;
		dir = open_resolved(above, name, O_RDONLY | O_DIRECTORY,
				    RESOLVE_NO_SYMLINKS | RESOLVE_BENEATH);
	}
	return dir;
}

int copies_add(struct plan *p, const struct local_file *f)
{
	_cleanup_fd_ int from = local_file_read(f), dir = -1, to = -1;
	int r = *p->copies_dir ? 0 : make_top(p, f);
	char name[NAME_MAX + 1];
	struct stat st;

	if (r < 0 || from < 0)
		return r < 0 ? r : from;
	dir = make_way(open_top(p), f->path);
	if (dir < 0)
		return dir;
	snprintf(name, sizeof(name), "%.254s~", f->name);
	to = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, f->st.st_mode & S_IRWXU);
	/* Several files of the write log may have had this name. */
	if (to < 0 && errno == EEXIST)
		return fstatat(dir, name, &st, 0) == 0 && S_ISREG(st.st_mode) ? 0 : -EEXIST;
	if (to < 0)
		return -errno;
	r = sparse_copy(from, &f->st, to);
	return r == 0 && fsync(dir) < 0 ? -errno : r;
}

void copies_remove(struct plan *p)
{
	_cleanup_fd_ int top = -1;

	if (!*p->copies_dir || local_files_become_user(watch_files(p->w)) < 0)
		return;
	top = open_top(p);
	for (const struct step *s = p->steps; top >= 0 && s < p->steps + p->count; s++) {
		char path[PATH_MAX];
		int flags = 0;

		if (s->keep != KEEP_WHOLE)
			continue;
		snprintf(path, sizeof(path), ".%s~", s->path);
		for (char *end; (end = strrchr(path, '/')); *end = '\0', flags = AT_REMOVEDIR)
			(void)unlinkat(top, path, flags);
	}
	(void)rmdir(p->copies_dir);
	*p->copies_dir = '\0';
}
