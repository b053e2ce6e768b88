/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads files.img before a checkpoint is written. See special_files.h. */
#include "ckpt/checkpoint/special_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <linux/openat2.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/criu/leftover_files.h"
#include "ckpt/process/snapshot.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"

#define CANNOT_HOLD "A checkpoint cannot hold "
#define CANNOT_PARK "A parked job cannot keep "
#define LINKS_MAX 64       /* each costs a look at all of the job's files */
#define ENTRIES_MAX 100000 /* that all searches for a file's other name read */

struct reading {
	const struct saved_job *job;
	size_t entries, links;
	struct err *e;
};

/* Returns the length of the directory in the absolute @path, with its last slash. */
static int directory_length(const char *path)
{
	return (int)(basename(path) - path);
}

static int keep(const struct reading *g, const char *path, unsigned int uses)
{
	const int r = saved_job_is_home_path(g->job, path)
			      ? kept_list_add(g->job->list, path, KEPT_HELD | uses, NULL)
			      : 0;

	return r < 0 ? err_sys(g->e, r, "cannot keep %s", path) : 0;
}

/* ------------------------------------------------------------------ sockets */

bool special_files_socket_path(const Image__UnixSocket *s, char ret[PATH_MAX])
{
	if (!s || s->deleted || !s->name.len || !s->name.data[0])
		return false;
	snprintf(ret, PATH_MAX, "%s%s%.*s", s->name_dir ? s->name_dir : "", s->name_dir ? "/" : "",
		 (int)s->name.len, (const char *)s->name.data);
	return true;
}

/* criu follows no link when it binds the socket again (ckpt/files/symlinks.h). */
static int add_socket(const struct reading *g, const char *path)
{
	char given[PATH_MAX], plain[PATH_MAX];
	int r = file_user_become(g->job->user);

	snprintf(given, sizeof(given), "%.*s", directory_length(path), path);
	if (r == 0)
		r = saved_job_find_directory(g->job, given, RESOLVE_NO_SYMLINKS, plain);
	(void)file_user_become_root();
	if (r < 0)
		return err_set(g->e, -ENOTSUP, CANNOT_HOLD "the job's socket %s: %s.", path,
			       r == -ELOOP ? "its path has a symbolic link" : strerror(-r));
	return keep(g, plain, 0);
}

/* ------------------------------------------------------------------ watches */

/* Without a path, criu would open the file by its handle, as root. */
static int add_watches(const struct reading *g, const Image__Inotify *instance)
{
	for (size_t i = 0; i < instance->n_watches; i++) {
		const Image__FileHandle *file = instance->watches[i]->file;

		if (!file || !file->path)
			return err_set(g->e, -ENOTSUP,
				       CANNOT_HOLD "the job's watch (inotify) on a file that has "
						   "no name within its user's reach.");
		/* A file that does not fit into the list must still exist at the restore. */
		if (saved_job_is_home_path(g->job, file->path))
			(void)kept_list_add(g->job->list, file->path, KEPT_WATCHED, NULL);
	}
	return 0;
}

/* ------------------------------------------------------------------ files with another name */

static bool is_link_name(const char *name)
{
	return strncmp(name, LEFTOVER_LINK, strlen(LEFTOVER_LINK)) == 0;
}

/*
 * True for a temporary link that criu removes when the job continues. Those in the job's own
 * /dev/shm are saved with the images.
 */
static bool is_criu_link(const struct saved_job *job, const Image__RegFile *f)
{
	return f && f->name && !f->has_mode && is_link_name(basename(f->name)) &&
	       (saved_job_is_home_path(job, f->name) || !path_is_of_node(f->name));
}

/* Looks beside @link. Returns 1 with the path in @ret, 0, or a negative errno. */
static int find_other_name(struct reading *g, const char *link, struct stat *ret_st,
			   char ret[PATH_MAX])
{
	const int len = snprintf(ret, PATH_MAX, "%.*s", directory_length(link), link);
	_cleanup_fd_ int place = leftover_open_dir(g->job->root, ret);
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *d;
	struct stat st;

	if (place < 0)
		return place;
	if (fstatat(place, link + len, ret_st, AT_SYMLINK_NOFOLLOW) < 0)
		return -errno;
	if (fd_opendir(place, ".", &dir) < 0)
		return 0;
	while (g->entries++ < ENTRIES_MAX && (d = readdir(dir)))
		if (!is_link_name(d->d_name) &&
		    fstatat(place, d->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    st.st_dev == ret_st->st_dev && st.st_ino == ret_st->st_ino)
			return snprintf(ret, PATH_MAX, "%.*s%s", len, link, d->d_name) < PATH_MAX;
	return 0;
}

static bool may_be_written(const struct saved_job *job, const struct stat *file)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(job->dump->cgroup);
	struct statx st;

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR | HOLDS_MAPPING, &h);)
		if ((!h->mapping || h->mapping->shared) && holding_access(h) & W_OK &&
		    holding_stat(h, &st) && file_dev(&st) == file->st_dev &&
		    st.stx_ino == file->st_ino)
			return true;
	return snapshot_error(s) < 0;
}

/* A restore links the two names again. Without the other name it makes a copy, fit for readers. */
static int add_link(struct reading *g, const char *link)
{
	unsigned int uses = KEPT_READS;
	char other[PATH_MAX];
	struct stat st = {0};
	int r = file_user_become(g->job->user);

	if (r == 0)
		r = find_other_name(g, link, &st, other);
	(void)file_user_become_root();
	if (r < 0)
		return err_sys(g->e, r, "cannot keep %s", link);
	if (may_be_written(g->job, &st))
		uses |= KEPT_OVERWRITES;
	if (!saved_job_is_home_path(g->job, link) || (!r && uses & KEPT_WRITES))
		return err_set(g->e, -ENOTSUP,
			       CANNOT_HOLD "an open file that was deleted in %.*s but has a name "
					   "elsewhere.",
			       directory_length(link), link);
	if (r > 0)
		r = keep(g, other, uses);
	return r < 0 ? r : keep(g, link, uses);
}

/* ------------------------------------------------------------------ the image */

static int check_for_parking(const struct reading *g, const Image__File *f)
{
	char path[PATH_MAX];

	if (f->type == IMAGE_FILE_INOTIFY)
		return err_set(g->e, -ENOTSUP, CANNOT_PARK "its watches on files (inotify).");
	if (f->type == IMAGE_FILE_FIFO)
		return err_set(g->e, -ENOTSUP, CANNOT_PARK "the named pipe that it has open.");
	if (special_files_socket_path(f->usk, path))
		return err_set(g->e, -ENOTSUP, CANNOT_PARK "its socket %s.", path);
	if (is_criu_link(g->job, f->reg))
		return err_set(g->e, -ENOTSUP,
			       CANNOT_PARK "an open file that was deleted but has another name.");
	return 0;
}

static int add_entry(struct reading *g, const uint8_t *entry, size_t len)
{
	_cleanup_(msg_freep) Image__File *f = msg_unpack(&image__file__descriptor, entry, len);
	char path[PATH_MAX];

	/* Only entries with tens of thousands of watches are too large to unpack. */
	if (!f)
		return err_set(g->e, -ENOTSUP, CANNOT_HOLD "so many watches on files (inotify).");
	if (f->type == IMAGE_FILE_FANOTIFY)
		return err_set(g->e, -ENOTSUP,
			       CANNOT_HOLD "the job's watches on files (fanotify).");
	if (g->job->dump->parks)
		return check_for_parking(g, f);
	if (f->ify)
		return add_watches(g, f->ify);
	if (special_files_socket_path(f->usk, path))
		return add_socket(g, path);
	if (!is_criu_link(g->job, f->reg))
		return 0;
	if (g->links++ == LINKS_MAX)
		return err_set(g->e, -ENOTSUP,
			       CANNOT_HOLD "so many deleted files that have another name.");
	return add_link(g, f->reg->name);
}

int special_files_add(const struct saved_job *job, int images, struct err *e)
{
	struct reading g = {.job = job, .e = e};
	_cleanup_free_ uint8_t *img = NULL;
	size_t pos = IMAGE_HEADER, len, size;
	const uint8_t *entry;
	int r = images_read(images, "files.img", IMAGE_FIX_MAX, &img, &len);

	while (r >= 0 && (r = image_next(img, len, &pos, &entry, &size)) > 0) {
		r = add_entry(&g, entry, size);
		if (r < 0)
			return r;
	}
	return r < 0 ? err_sys(e, r, "Cannot read the job's images") : 0;
}
