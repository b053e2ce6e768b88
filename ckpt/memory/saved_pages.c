/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads pagemap-*.img; see saved_pages.h. */
#include "ckpt/memory/saved_pages.h"

#include <errno.h>
#include <stdio.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"

static int add_saved_pages(ProtobufCMessage *entry, void *arg)
{
	const Image__SavedPages *m = (Image__SavedPages *)entry;
	const uint64_t count = m->has_count ? m->count : m->old_count;

	if (!count)
		return 0;
	if (m->start % PAGE_SIZE || count > (UINT64_MAX - m->start) / PAGE_SIZE)
		return -EBADMSG;
	return ranges_add(arg, m->start, m->start + count * PAGE_SIZE);
}

int saved_pages_find(int images, uint32_t pid, struct ranges *ret)
{
	char name[IMAGE_NAME_MAX];
	int r;

	snprintf(name, sizeof(name), "pagemap-%u.img", pid);
	ret->count = 0;
	r = image_edit(images, name, IMAGE_MAGIC_PAGEMAP, &image__saved_pages__descriptor,
		       add_saved_pages, ret);
	ranges_sort(ret);
	return r;
}
