/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies entries of files.img and remap-fpath.img under new IDs; see held_programs.h. */
#include "ckpt/criu/held_programs.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"

#define FILES_IMAGE "files.img"
#define REMAP_IMAGE "remap-fpath.img"
#define COPY_ID (1u << 29) /* is added to an ID; criu counts from 1 */

struct held {
	uint32_t id;
	bool is_program;
};

struct search {
	int images;
	struct held *list; /* the entries with O_PATH */
	size_t count, capacity;
};

static int compare_ids(const void *a, const void *b)
{
	const struct held *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

static struct held *find_held(const struct search *s, uint32_t id)
{
	return bsearch(&(struct held){.id = id}, s->list, s->count, sizeof(*s->list), compare_ids);
}

static int note_held(ProtobufCMessage *entry, void *arg)
{
	const Image__File *f = (Image__File *)entry;
	struct search *s = arg;

	if (!f->reg || !(f->reg->flags & O_PATH))
		return 0;
	return ARRAY_APPEND(s->list, s->capacity, s->count, (struct held){.id = f->id});
}

static int use_copy(ProtobufCMessage *entry, void *s)
{
	Image__Memory *memory = (Image__Memory *)entry;
	struct held *held = find_held(s, memory->program);

	if (!held)
		return 0;
	held->is_program = true;
	memory->program += COPY_ID;
	return 1;
}

static int edit_process(void *arg, const char *name)
{
	struct search *s = arg;

	if (strncmp(name, "mm-", strlen("mm-")) != 0)
		return 0;
	return image_edit(s->images, name, IMAGE_MAGIC_MEMORY, &image__memory__descriptor, use_copy,
			  s);
}

/* image_edit() has read the whole image, and writes nothing back if its editor returns 0. */
static int append_entry(const struct search *s, const char *name, const ProtobufCMessage *entry)
{
	_cleanup_fd_ int fd = openat(s->images, name, O_WRONLY | O_APPEND | O_CLOEXEC);
	_cleanup_free_ uint8_t *packed = NULL;
	size_t len = 0;
	int r = fd < 0 ? -errno : msg_pack(entry, &packed, &len);

	if (r == 0)
		r = fd_write_full(fd, &(uint32_t){htole32((uint32_t)len)}, sizeof(uint32_t));
	return r < 0 ? r : fd_write_full(fd, packed, len);
}

static int copy_file(ProtobufCMessage *entry, void *s)
{
	Image__File *f = (Image__File *)entry;
	const struct held *held = find_held(s, f->id);

	if (!f->reg || !held || !held->is_program)
		return 0;
	f->id += COPY_ID;
	f->reg->id = f->id;
	f->reg->flags = O_RDONLY;
	return append_entry(s, FILES_IMAGE, entry);
}

static int copy_remap(ProtobufCMessage *entry, void *s)
{
	Image__Remap *remap = (Image__Remap *)entry;
	const struct held *held = find_held(s, remap->orig_id);

	if (!held || !held->is_program)
		return 0;
	remap->orig_id += COPY_ID;
	return append_entry(s, REMAP_IMAGE, entry);
}

static int separate(struct search *s)
{
	int r;

	qsort(s->list, s->count, sizeof(*s->list), compare_ids);
	r = images_each(s->images, edit_process, s);
	if (r == 0)
		r = image_edit(s->images, FILES_IMAGE, IMAGE_MAGIC_FILES, &image__file__descriptor,
			       copy_file, s);
	if (r < 0)
		return r;
	r = image_edit(s->images, REMAP_IMAGE, IMAGE_MAGIC_REMAP_FPATH, &image__remap__descriptor,
		       copy_remap, s);
	return r == -ENOENT ? 0 : r;
}

int held_programs_separate(int images)
{
	struct search s = {.images = images};
	int r = image_edit(images, FILES_IMAGE, IMAGE_MAGIC_FILES, &image__file__descriptor,
			   note_held, &s);

	if (r == 0 && s.count)
		r = separate(&s);
	free(s.list);
	return r;
}
