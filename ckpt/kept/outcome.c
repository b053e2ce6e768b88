/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits files.img as mosix-store's list demands; see outcome.h. */
#include "ckpt/kept/outcome.h"

#include <errno.h>
#include <stdio.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/ghost_files.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/kept/plan.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/witness/request.h"

/* criu would refuse an object file that the job has gone on writing. */
static int drop_checks(ProtobufCMessage *entry, void *list)
{
	Image__RegFile *reg = ((Image__File *)entry)->reg;
	const Kept__File *f = reg && reg->name ? kept_list_find(list, reg->name) : NULL;

	if (!f || f->action != KEPT_USE || kept_is_program(f) || !reg->has_size)
		return 0;
	reg->has_size = false;
	return 1;
}

int kept_outcome_read(int images, const char *name, Kept__List **ret)
{
	Kept__List *list;
	_cleanup_free_ uint8_t *data = NULL;
	size_t len;
	int r = images_read(images, name, CHAN_FRAME_MAX, &data, &len);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	list = kept_list_unpack(data, len);
	if (!list)
		return -EBADMSG;
	*ret = list;
	return 0;
}

int kept_outcome_take(int images, Kept__List **ret)
{
	_cleanup_(msg_freep) Kept__List *list = NULL;
	int r = kept_outcome_read(images, KEPT_LIST_IMAGE, &list);

	if (!list)
		return r;
	r = image_edit(images, "files.img", IMAGE_MAGIC_FILES, &image__file__descriptor,
		       drop_checks, list);
	for (size_t i = 0; r == 0 && i < list->n_files; i++) {
		char name[IMAGE_NAME_MAX];

		if (list->files[i]->action != KEPT_COPY)
			continue;
		snprintf(name, sizeof(name), KEPT_COPY_IMAGE, i);
		r = ghost_files_substitute(images, list->files[i]->path, name, (uint32_t)i);
	}
	if (r == 0)
		*ret = steal_ptr(list);
	return r;
}

static bool is_approved(const Kept__File *f, uint64_t inode)
{
	return f && f->new_inode == inode &&
	       (f->action == KEPT_USE || f->action == KEPT_PUT_BACK || f->action == KEPT_ROLL_BACK);
}

bool kept_outcome_is_approved(const void *list, const char *path, uint64_t inode)
{
	const Kept__List *l = list;

	if (path)
		return is_approved(kept_list_find(l, path), inode);
	for (size_t i = 0; i < l->n_files; i++)
		if (is_approved(l->files[i], inode))
			return true;
	return false;
}

/* A file that is gone and stays so may lie behind a new symbolic link. */
static bool may_be_rewritten(const Kept__File *f)
{
	return S_ISREG(f->mode) &&
	       (f->uses & (KEPT_SCRATCH | KEPT_GUESSED | KEPT_HELD)) == KEPT_SCRATCH &&
	       (f->action == KEPT_USE || f->action == KEPT_SKIP) && f->state != KEPT_SAME &&
	       f->state != KEPT_UNREACHABLE;
}

void kept_name_for_witness(const Kept__File *f, struct packer *p)
{
	const uint64_t offset = f->state == KEPT_GROWN ? f->size : 0;

	if (f->action == KEPT_PUT_BACK || f->action == KEPT_ROLL_BACK)
		witness_pack_file(p, &(struct witness_file){WITNESS_COMES_BACK, 0, f->path});
	else if (f->differs || may_be_rewritten(f))
		witness_pack_file(p, &(struct witness_file){WITNESS_MAY_WRITE, offset, f->path});
}
