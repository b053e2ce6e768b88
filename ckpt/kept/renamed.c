/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits files.img as the list of a holder demands; see renamed.h. */
#include "ckpt/kept/renamed.h"

#include <errno.h>
#include <string.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/kept/outcome.h"
#include "ckpt/kept/plan.h"
#include "ckpt/kept/stand_in.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"

struct renaming {
	const Kept__List *list;
	uint32_t *deleted; /* the IDs of the entries whose contents are in the images */
	size_t count, capacity;
	const struct open_files_job *job; /* this and the next only for the check */
	struct err *e;
};

bool renamed_has_new_name(const Kept__File *f)
{
	return f && f->state == KEPT_SAME && f->new_path;
}

static int note_deleted(ProtobufCMessage *entry, void *arg)
{
	struct renaming *g = arg;

	return ARRAY_APPEND(g->deleted, g->capacity, g->count, ((Image__Remap *)entry)->orig_id);
}

static bool is_deleted(const struct renaming *g, uint32_t id)
{
	for (size_t i = 0; i < g->count; i++)
		if (g->deleted[i] == id)
			return true;
	return false;
}

static int each_entry(int images, image_editor *fn, struct renaming g)
{
	int r = image_edit(images, "remap-fpath.img", IMAGE_MAGIC_REMAP_FPATH,
			   &image__remap__descriptor, note_deleted, &g);

	if (r == 0 || r == -ENOENT)
		r = image_edit(images, "files.img", IMAGE_MAGIC_FILES, &image__file__descriptor, fn,
			       &g);
	free(g.deleted);
	return r;
}

static int check_entry(ProtobufCMessage *entry, void *arg)
{
	const Image__File *file = (Image__File *)entry;
	const Image__RegFile *reg = file->reg;
	const struct renaming *g = arg;
	const Kept__File *f;

	if (!reg || !reg->name || *reg->name != '/' || path_is_within(reg->name, "/proc") ||
	    !open_files_covers(g->job, reg->name))
		return 0;
	f = kept_list_find(g->list, reg->name);
	/* No restore makes a deleted directory. */
	if (is_deleted(g, file->id) ? !S_ISDIR(reg->mode) : f && f->uses & KEPT_HELD)
		return 0;
	return err_set(g->e, -ESTALE, "%s has just been renamed or removed; try again", reg->name);
}

int renamed_check_list(int images, const Kept__List *list, const struct open_files_job *job,
		       struct err *e)
{
	int r;

	if (list->is_cut_short)
		return err_set(e, -E2BIG, "it has more files open than its home can hold for it");
	r = each_entry(images, check_entry, (struct renaming){.list = list, .job = job, .e = e});
	return r < 0 && r != -ESTALE ? err_sys(e, r, "cannot read the job's images") : r;
}

static int rename_entry(ProtobufCMessage *entry, void *arg)
{
	const Image__File *file = (Image__File *)entry;
	const struct renaming *g = arg;
	Image__RegFile *reg = file->reg;
	const Kept__File *f = reg && reg->name ? kept_list_find(g->list, reg->name) : NULL;

	if (!f || f->state != KEPT_SAME || is_deleted(g, file->id))
		return 0;
	/* criu takes any file with a build ID for a program, whose size must not change. */
	if (!(f->uses & KEPT_RUNS))
		reg->has_size = false;
	if (!f->new_path)
		return 1;
	reg->has_mode = false;
	free(reg->name);
	reg->name = strdup(f->new_path);
	return reg->name ? 1 : -ENOMEM;
}

int renamed_take(int images, Kept__List **ret)
{
	_cleanup_(msg_freep) Kept__List *list = NULL;
	int r = kept_outcome_read(images, RENAMED_IMAGE, &list);

	if (!list)
		return r;
	r = each_entry(images, rename_entry, (struct renaming){.list = list});
	if (r == 0)
		*ret = steal_ptr(list);
	return r;
}

bool renamed_is_approved(const Kept__List *list, const char *path, uint64_t inode)
{
	for (size_t i = 0; list && path && i < list->n_files; i++) {
		const Kept__File *f = list->files[i];

		if (renamed_has_new_name(f) && f->inode == inode && strcmp(f->new_path, path) == 0)
			return true;
	}
	return false;
}

/* The holder removes those that remain. */
void renamed_remove_stand_ins(const Kept__List *list, const struct job_tree *tree)
{
	for (size_t i = 0; list && i < list->n_files; i++) {
		const Kept__File *f = list->files[i];

		if (renamed_has_new_name(f) && f->is_stand_in)
			(void)job_tree_at(tree, f->new_path, stand_in_remove);
	}
}
