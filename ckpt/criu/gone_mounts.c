/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Removes entries from the images mountpoints-*; see gone_mounts.h. */
#include "ckpt/criu/gone_mounts.h"

#include <errno.h>
#include <string.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"
#include "common/pack.h"

struct removal {
	int images;
	const struct job_tree *tree;
	const Image__Mount *mount;
	struct err *e;
};

static bool is_gone(const struct job_tree *tree, const char *point)
{
	for (size_t i = 0; i < tree->mount_count; i++)
		if (strcmp(tree->mounts[i]->mountpoint, point) == 0)
			return false;
	return mount_point_is_valid(point);
}

static int check_file(ProtobufCMessage *entry, void *arg)
{
	const Image__RegFile *file = ((Image__File *)entry)->reg;
	const struct removal *all = arg;

	if (!file || !file->name || (uint32_t)file->mount != all->mount->id)
		return 0;
	return err_set(all->e, -ENXIO,
		       "the job uses %s, but the mount point %s does not exist; mount that again",
		       file->name, all->mount->mountpoint);
}

/* Returns 1 if the entry must go, 0 if it stays, or a negative errno. */
static int judge_entry(struct removal all, const uint8_t *entry, size_t len)
{
	_cleanup_(msg_freep) Image__Mount *m = msg_unpack(&image__mount__descriptor, entry, len);
	int r;

	if (!m || !m->mountpoint || !is_gone(all.tree, m->mountpoint))
		return 0;
	all.mount = m;
	r = image_edit(all.images, "files.img", IMAGE_MAGIC_FILES, &image__file__descriptor,
		       check_file, &all);
	return r < 0 ? r : 1;
}

static int filter_image(void *arg, const char *name)
{
	_cleanup_free_ uint8_t *img = NULL;
	const struct removal *all = arg;
	size_t pos = IMAGE_HEADER, len, size;
	struct packer out = {0};
	const uint8_t *entry;
	int r;

	if (strncmp(name, "mountpoints-", strlen("mountpoints-")) != 0)
		return 0;
	r = images_read(all->images, name, IMAGE_FIX_MAX, &img, &len);
	if (r == 0)
		r = image_check(img, len, IMAGE_MAGIC_MOUNTS);
	if (r < 0)
		return r;
	pack_raw(&out, img, IMAGE_HEADER);
	while (r >= 0 && (r = image_next(img, len, &pos, &entry, &size)) > 0) {
		r = judge_entry(*all, entry, size);
		if (r == 0)
			pack_blob(&out, entry, size);
	}
	if (r == 0)
		r = out.failed ? -ENOMEM : images_write(all->images, name, out.data, out.len);
	free(out.data);
	return r;
}

int gone_mounts_remove(int images, const struct job_tree *tree, struct err *e)
{
	struct removal all = {images, tree, NULL, e};
	const int r = images_each(images, filter_image, &all);

	return r < 0 && r != -ENXIO ? err_sys(e, r, "cannot read the saved job's mounts") : r;
}
