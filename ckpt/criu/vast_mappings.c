/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits mm-*.img; see vast_mappings.h. */
#include "ckpt/criu/vast_mappings.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "common/array.h"
#include "common/net/message.h"

#define PART_BYTES (UINT64_C(8191) << 30)
#define DIVISIONS_MAX 16 /* enough for all 128 TiB of a process */

static bool is_vast(const Image__Mapping *m)
{
	return (m->flags & (MAP_TYPE | MAP_ANONYMOUS | MAP_GROWSDOWN)) ==
		       (MAP_PRIVATE | MAP_ANONYMOUS) &&
	       m->end > m->start && m->end - m->start > PART_BYTES;
}

static int divide(ProtobufCMessage *entry, void *arg)
{
	Image__Memory *memory = (Image__Memory *)entry;
	unsigned int divisions = 0;

	for (size_t i = 0; i < memory->n_mappings && divisions < DIVISIONS_MAX; i++) {
		Image__Mapping *m = memory->mappings[i], *rest;

		if (!is_vast(m))
			continue;
		rest = msg_copy(&m->base);
		if (!rest || ARRAY_APPEND(memory->mappings, ARRAY_NO_CAPACITY, memory->n_mappings,
					  rest) < 0) {
			msg_free(rest);
			return -ENOMEM;
		}
		for (size_t k = memory->n_mappings - 1; k > i + 1; k--)
			memory->mappings[k] = memory->mappings[k - 1];
		memory->mappings[i + 1] = rest;
		m->end = rest->start = m->start + PART_BYTES;
		divisions++;
	}
	return divisions > 0;
}

static int edit_process(void *images, const char *name)
{
	int r;

	if (strncmp(name, "mm-", strlen("mm-")) != 0)
		return 0;
	r = image_edit(*(int *)images, name, IMAGE_MAGIC_MEMORY, &image__memory__descriptor, divide,
		       NULL);
	return r == -EBADMSG ? 0 : r; /* criu can read more mappings than we do */
}

int vast_mappings_divide(int images)
{
	return images_each(images, edit_process, &images);
}
