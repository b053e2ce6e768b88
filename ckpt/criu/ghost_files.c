/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Derives the temporary paths of criu's ghost files from files.img and remap-fpath.img, so that
 * leftovers can be removed and restored files recognised. Refuses the move if a ghost is a deleted
 * directory. See ghost_files.h.
 */
#include "ckpt/criu/ghost_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/images.pb-c.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"

#define IMAGE_MAX (64u << 20)
#define REMAP_IMAGE "remap-fpath.img"
#define REMAP_GHOST 1
/*
 * Bytes to read from the start of a ghost image. They must include its first entry, which holds the
 * file's mode; the file's content follows and is not needed.
 */
#define ENTRY_MAX 8192

struct img {
	uint8_t *data;
	size_t len;
};

static void find_file_name(const struct img *files, uint32_t id, char *ret, size_t size)
{
	size_t pos = IMAGE_HEADER, len;
	const uint8_t *entry;

	*ret = '\0';
	while (image_next(files->data, files->len, &pos, &entry, &len) > 0) {
		_cleanup_(msg_freep) Image__File *f =
			msg_unpack(&image__file__descriptor, entry, len);

		if (f && f->has_id && f->id == id && f->reg && f->reg->name) {
			snprintf(ret, size, "%s", f->reg->name);
			return;
		}
	}
}

static bool is_directory(int images, uint32_t id)
{
	_cleanup_(msg_freep) Image__Ghost *g = NULL;
	size_t pos = IMAGE_HEADER, len;
	uint8_t buf[ENTRY_MAX];
	_cleanup_fd_ int fd = -1;
	const uint8_t *entry;
	char name[32];
	ssize_t n;

	snprintf(name, sizeof(name), "ghost-file-%x.img", id);
	fd = openat(images, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	n = fd < 0 ? -1 : read(fd, buf, sizeof(buf));
	if (n > IMAGE_HEADER && image_next(buf, (size_t)n, &pos, &entry, &len) > 0)
		g = msg_unpack(&image__ghost__descriptor, entry, len);
	return g && S_ISDIR(g->mode);
}

static int write_list(int images, const struct img *remaps, const struct img *files, FILE *list,
		      struct err *e)
{
	size_t pos = IMAGE_HEADER, len;
	const uint8_t *entry;
	char name[PATH_MAX];

	while (image_next(remaps->data, remaps->len, &pos, &entry, &len) > 0) {
		_cleanup_(msg_freep) Image__Remap *m =
			msg_unpack(&image__remap__descriptor, entry, len);

		if (!m || m->remap_type != REMAP_GHOST)
			continue;
		find_file_name(files, m->orig_id, name, sizeof(name));
		/*
		 * Refuse a deleted directory. criu would create it under its old name, change the
		 * owner of whatever has that name, and then remove it. By now the name may belong
		 * to anybody.
		 */
		if (is_directory(images, m->remap_id))
			return err_set(e, -EISDIR,
				       "the job uses the directory %s%s, which has been deleted: "
				       "this cannot move",
				       *name == '/' ? "" : "/", name);
		if (*name)
			fprintf(list, "%s%s.cr.%x.ghost%c", *name == '/' ? "" : "/", name,
				m->remap_id, '\0');
	}
	return ferror(list) ? -ENOMEM : 0;
}

static int read_image(int dir, const char *name, uint32_t magic, struct img *ret)
{
	int r;

	r = images_read(dir, name, IMAGE_MAX, &ret->data, &ret->len);
	return r < 0 ? r : image_check(ret->data, ret->len, magic);
}

bool ghost_files_may_exist(int images)
{
	return faccessat(images, REMAP_IMAGE, F_OK, 0) == 0;
}

int ghost_files_list(int images, char **ret, size_t *ret_len, struct err *e)
{
	struct img remaps = {0}, files = {0};
	FILE *list = open_memstream(ret, ret_len);
	int r = 0;

	if (!list)
		return -ENOMEM;
	if (read_image(images, REMAP_IMAGE, IMAGE_MAGIC_REMAP_FPATH, &remaps) == 0 &&
	    read_image(images, "files.img", IMAGE_MAGIC_FILES, &files) == 0)
		r = write_list(images, &remaps, &files, list, e);
	free(remaps.data);
	free(files.data);
	if (fclose(list) != 0)
		r = -ENOMEM;
	return r;
}
