/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the directory of a stand-in, and links or copies the file there; see stand_in.h. */
#include "ckpt/kept/stand_in.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/sparse_copy.h"

#define PREFIX ".mosix-parked."

struct original {
	const Kept__File *file;
	int fd;
	struct stat st;
};

bool stand_in_has_name(const char *path)
{
	return strncmp(basename(path), PREFIX, strlen(PREFIX)) == 0;
}

int stand_in_remove(int dir, const char *name)
{
	if (unlinkat(dir, name, 0) == 0)
		return 0;
	return errno == EISDIR && unlinkat(dir, name, AT_REMOVEDIR) == 0 ? 0 : -errno;
}

/* Only the user may open the copy: a directory that is gone may have protected the original. */
static int make_copy(const struct original *o, int dir, const char *name)
{
	const int from = fcntl(o->fd, F_GETFL) & O_PATH ? -1 : o->fd;
	_cleanup_fd_ int to = -1;
	struct statvfs fs;
	int r;

	if (from < 0 && o->file->uses & KEPT_READS)
		return -EACCES;
	if (o->file->uses & KEPT_RUNS && fstatvfs(dir, &fs) == 0 && fs.f_flag & ST_NOEXEC)
		return -EACCES;
	to = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
		    S_IRUSR | S_IWUSR | (o->st.st_mode & S_IXUSR));
	if (to < 0)
		return -errno;
	r = sparse_copy(from, &o->st, to);
	if (r < 0)
		(void)unlinkat(dir, name, 0);
	return r;
}

static int make_at(const struct original *o, int dir, const char *name)
{
	if (S_ISDIR(o->st.st_mode) && o->st.st_nlink)
		return -EACCES;
	if (S_ISDIR(o->st.st_mode))
		return mkdirat(dir, name, S_IRWXU) < 0 ? -errno : 0;
	if (!S_ISREG(o->st.st_mode))
		return -ENOTSUP;
	if (!o->st.st_nlink)
		return make_copy(o, dir, name);
	if (linkat(AT_FDCWD, fd_link(o->fd).s, dir, name, AT_SYMLINK_FOLLOW) == 0)
		return 0;
	/* The job's writes must show under the file's other name. */
	return o->file->uses & KEPT_WRITES ? -errno : make_copy(o, dir, name);
}

static int make_in(const struct original *o, int root, const char *directory, char ret[PATH_MAX])
{
	struct stat st;
	_cleanup_fd_ int dir = kept_look_up(root, directory, &st);

	if (dir < 0)
		return dir;
	if (snprintf(ret, PATH_MAX, "%s/" PREFIX "%08x%08x", directory, arc4random(),
		     arc4random()) >= PATH_MAX)
		return -ENAMETOOLONG;
	return make_at(o, dir, basename(ret));
}

int stand_in_make(int root, const Kept__File *f, int fd, const char *name, char ret[PATH_MAX])
{
	static const char *const temporary[] = {"/var/tmp", "/tmp"};
	struct original o = {.file = f, .fd = fd};
	char above[PATH_MAX];
	int r = -ENOENT;

	if (fstat(fd, &o.st) < 0)
		return -errno;
	/* Away from home, the job would not see a stand-in in one of the same_trees. */
	snprintf(above, sizeof(above), "%s", f->uses & KEPT_OF_NODE ? "" : name);
	for (char *end; r < 0 && (end = strrchr(above, '/')) && end > above;) {
		*end = '\0';
		r = make_in(&o, root, above, ret);
	}
	for (size_t i = 0; r < 0 && i < ARRAY_SIZE(temporary); i++)
		r = make_in(&o, root, temporary[i], ret);
	return r;
}
