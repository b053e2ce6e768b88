/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Goes through files.img, and opens no file; see named_files.h. */
#include "ckpt/verify/named_files.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/files/former_init.h"
#include "ckpt/files/open_files.h"
#include "ckpt/files/saved_output.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/kept/plan.h"
#include "common/cleanup.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"

#define IDS_MAX (16u << 20)

enum { WAS_DESCRIPTOR = 1, IS_DESCRIPTOR = 2, IS_DELETED = 4 };

struct walk {
	const struct named_files *job;
	uint8_t *marks; /* for each File.id */
	uint8_t mark;   /* the one that is being set */
};

static int set_mark(struct walk *w, uint32_t id)
{
	if (id >= IDS_MAX)
		return -E2BIG;
	w->marks[id] |= w->mark;
	return 0;
}

static int mark_descriptor(ProtobufCMessage *entry, void *w)
{
	return set_mark(w, ((Image__Fd *)entry)->id);
}

static int mark_table(void *arg, const char *name)
{
	struct walk *w = arg;

	if (strncmp(name, "fdinfo-", strlen("fdinfo-")) != 0)
		return 0;
	return image_edit(w->job->images, name, IMAGE_MAGIC_FDINFO, &image__fd__descriptor,
			  mark_descriptor, w);
}

/* The job may get a pipe in place of its former output, which nobody opens then. */
static int mark_descriptors(struct walk *w)
{
	int r;

	w->mark = WAS_DESCRIPTOR;
	r = images_each(w->job->images, mark_table, w);
	if (r == 0)
		r = saved_output_redirect(w->job->images, w->job->extra);
	w->mark = IS_DESCRIPTOR;
	return r < 0 ? r : images_each(w->job->images, mark_table, w);
}

static int mark_deleted(ProtobufCMessage *entry, void *w)
{
	return set_mark(w, ((Image__Remap *)entry)->orig_id);
}

/* Returns NULL unless criu would look for this entry among the files of home. */
static const Image__RegFile *named_file(const struct walk *w, const Image__File *f)
{
	const uint8_t marks = f->id < IDS_MAX ? w->marks[f->id] : 0;
	const char *name = f->reg ? f->reg->name : NULL;

	if (!name || *name != '/' || marks & IS_DELETED || marks == WAS_DESCRIPTOR)
		return NULL;
	if (path_is_within(name, "/run/lock") || path_is_within(name, "/run/user"))
		return f->reg;
	return path_is_of_node(name) ? NULL : f->reg;
}

static int each_file(const struct named_files *job, bool redirects, image_editor *fn)
{
	_cleanup_free_ uint8_t *marks = calloc(IDS_MAX, 1);
	struct walk w = {job, marks, IS_DELETED};
	int r;

	if (!marks)
		return -ENOMEM;
	r = image_edit(job->images, "remap-fpath.img", IMAGE_MAGIC_REMAP_FPATH,
		       &image__remap__descriptor, mark_deleted, &w);
	if (r == 0 || r == -ENOENT)
		r = redirects ? mark_descriptors(&w) : 0;
	if (r < 0)
		return r;
	return image_edit(job->images, "files.img", IMAGE_MAGIC_FILES, &image__file__descriptor, fn,
			  &w);
}

/* ------------------------------------------------------------------ the list */

static int list_file(ProtobufCMessage *entry, void *arg)
{
	const struct walk *w = arg;
	const Image__RegFile *f = named_file(w, (Image__File *)entry);
	Mosix__SavedFile row = MOSIX__SAVED_FILE__INIT;

	if (!f || !S_ISREG(f->mode))
		return 0;
	row.name = f->name;
	row.size = f->size;
	row.is_written = (f->flags & O_ACCMODE) != O_RDONLY;
	verify_report_file(w->job->report, &row);
	return 0;
}

int named_files_list(const struct named_files *job)
{
	for (size_t i = 0; job->kept && i < job->kept->n_files; i++) {
		const Kept__File *f = job->kept->files[i];
		Mosix__SavedFile row = MOSIX__SAVED_FILE__INIT;

		row.name = f->path;
		row.size = f->size;
		row.is_written = (f->uses & (KEPT_WRITES | KEPT_SCRATCH)) != 0;
		row.is_kept = f->has_sums;
		if (S_ISREG(f->mode))
			verify_report_file(job->report, &row);
	}
	return each_file(job, false, list_file);
}

/* ------------------------------------------------------------------ the checks */

/* The record has no names, so two of the job's files that have swapped theirs pass. */
static bool is_recorded(const struct named_files *job, const char *name, const struct stat *st)
{
	const struct open_files_job of = {.mounts = (Worker__Mount **)job->tree->mounts,
					  .mount_count = job->tree->mount_count};

	for (size_t i = 0; i < job->extra->n_files; i++)
		for (size_t k = 0; k < job->extra->files[i]->n_inodes; k++)
			if (job->extra->files[i]->inodes[k] == file_inode(st->st_ino))
				return true;
	return !job->extra->n_files || !open_files_covers(&of, name) || is_former_init(name);
}

/* See doc/jobs.md. */
static bool may_open(const Image__RegFile *f, const struct stat *st)
{
	const uint32_t access = f->flags & O_ACCMODE;
	const int mode = (access == O_WRONLY ? 0 : R_OK) | (access == O_RDONLY ? 0 : W_OK);

	return f->flags & O_PATH || S_ISDIR(st->st_mode) ||
	       faccessat(AT_FDCWD, f->name, mode, AT_EACCESS) == 0 ||
	       (errno == EACCES && st->st_uid == geteuid());
}

/* Returns the end of a sentence about @f, or NULL if nothing is in the way. */
static const char *find_obstacle(const struct named_files *job, const Image__RegFile *f)
{
	const Kept__File *kept = kept_list_find(job->kept, f->name);
	const uint32_t action = kept ? kept->action : KEPT_SKIP;
	struct stat st;

	if (action != KEPT_SKIP && action != KEPT_USE)
		return NULL;
	if (fstatat(AT_FDCWD, f->name, &st, S_ISLNK(f->mode) ? AT_SYMLINK_NOFOLLOW : 0) < 0)
		return errno == ENOENT
			       ? "is gone, and the checkpoint does not hold it; move it back"
			       : "cannot be reached; check the directories on its path";
	if (!may_open(f, &st))
		return "is closed to you now, or read-only; ask its owner for the former access";
	if (action == KEPT_USE)
		return NULL;
	if (!is_recorded(job, f->name, &st))
		return "was replaced by another file after the checkpoint; move the original back";
	if (f->n_build_id && f->has_size && f->size != (uint64_t)st.st_size)
		return "has changed since the checkpoint; copy the former version over it";
	return NULL;
}

static int check_file(ProtobufCMessage *entry, void *arg)
{
	const struct walk *w = arg;
	const Image__RegFile *f = named_file(w, (Image__File *)entry);
	const char *obstacle = f ? find_obstacle(w->job, f) : NULL;

	if (obstacle && strcmp(f->name, MOSIX_LIBEXECDIR "/mosix-init") == 0)
		verify_report_add(w->job->report, "init", true,
				  "%s is not the file that the job ran, and no copy of that lies "
				  "beside it; see mosix-checkpoints(7)",
				  f->name);
	else if (obstacle)
		verify_report_add(w->job->report, "files", true, "%.400s %s", f->name, obstacle);
	return 0;
}

int named_files_check(const struct named_files *job)
{
	return each_file(job, !job->keeps_output, check_file);
}
