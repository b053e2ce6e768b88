/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the areas from the images, and injects mlock2(); see locked_areas.h. */
#include "ckpt/memory/locked_areas.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/process/inject.h"
#include "common/array.h"

struct search {
	int images;
	uint32_t inner;
	struct locked_areas *found;
};

void locked_areas_done(struct locked_areas *areas)
{
	free(areas->list);
}

static int add_areas(ProtobufCMessage *entry, void *arg)
{
	const Image__Memory *memory = (Image__Memory *)entry;
	const struct search *s = arg;
	int r = 0;

	for (size_t i = 0; r == 0 && i < memory->n_mappings; i++) {
		const Image__Mapping *m = memory->mappings[i];
		const struct locked_area area = {s->inner, m->start, m->end};

		if (m->flags & MAP_LOCKED && m->flags & MAP_PRIVATE)
			r = ARRAY_APPEND(s->found->list, s->found->size, s->found->count, area);
	}
	return r;
}

static int add_process(ProtobufCMessage *entry, void *arg)
{
	const Image__Process *m = (Image__Process *)entry;
	struct search *s = arg;
	char name[IMAGE_NAME_MAX];
	int r;

	if (m->parent <= 1) /* init runs another program */
		return 0;
	s->inner = m->pid;
	snprintf(name, sizeof(name), "mm-%u.img", m->pid);
	r = image_edit(s->images, name, IMAGE_MAGIC_MEMORY, &image__memory__descriptor, add_areas,
		       s);
	return r == -ENOENT ? 0 : r; /* a zombie has no memory */
}

int locked_areas_find(int images, struct locked_areas *ret)
{
	struct search s = {.images = images, .found = ret};

	return image_edit(images, "pstree.img", IMAGE_MAGIC_PROCESSES, &image__process__descriptor,
			  add_process, &s);
}

/* The images do not tell whether an area was filled when it was locked, so this fills none. */
int locked_areas_restore(const struct locked_areas *areas, pid_t pid, pid_t inner)
{
	const struct locked_area *list = areas->list;
	struct injection in;
	bool failed = false;
	size_t i = 0;
	int r;

	while (i < areas->count && list[i].inner != (uint32_t)inner)
		i++;
	if (i == areas->count)
		return 0;
	r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL);
	if (r < 0)
		return r == -ENOTSUP ? 1 : r;
	for (; i < areas->count && list[i].inner == (uint32_t)inner; i++)
		failed |= inject_call(&in, SYS_mlock2, (long)list[i].start,
				      (long)(list[i].end - list[i].start), MLOCK_ONFAULT, 0) < 0;
	r = inject_end(&in);
	return r < 0 ? r : failed;
}
