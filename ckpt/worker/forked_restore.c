/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Plans which process takes a stashed page from its stash, and which inherit it; see
 * forked_restore.h.
 *
 * A parent that has changed a page still carries the old one for its children, because it gets its
 * own only after the restore. Processes without such an ancestor each get a copy.
 *
 * In the images, each mapping concerned looks like one of a file of its own. So criu does not try
 * to share it by itself, and fails rather than leave it empty if the library does not step in.
 */
#include "ckpt/worker/forked_restore.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/memory/saved_pages.h"
#include "ckpt/preload/restore/forked_plan.h"
#include "ckpt/transfer/transfer.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/pack.h"

#define STATUS_ANONYMOUS (1u << 9) /* and private */
#define AREAS_MAX (1u << 20)
#define NONE SIZE_MAX

struct area {
	struct range range;
	uint32_t flags;
	size_t position; /* among the mappings in its image */
	size_t parent;   /* the area from which it can inherit, or NONE */
	struct ranges
		held[XFER_STASHES]; /* pages of each stash that it has when its process forks */
	struct ranges spare;        /* pages that it can still carry for its children */
	uint64_t offset;            /* in the plan */
};

struct process {
	uint32_t pid;
	size_t first, end; /* its areas, in ascending order */
};

struct plan {
	int images;
	struct page_store *store;
	struct process *processes; /* parents before their children */
	size_t process_count, process_size;
	struct area *areas;
	size_t area_count, area_size;
	struct process current, parent;    /* whose image is being read or changed */
	struct ranges saved;               /* pages of the current process that criu has saved */
	uint64_t found_bytes;              /* stashed pages that lie in the areas */
	struct ranges taken[XFER_STASHES]; /* pages that some area moves out of its stash */
	struct packer file;
};

static void area_done(struct area *a)
{
	for (unsigned int k = 0; k < XFER_STASHES; k++)
		ranges_done(&a->held[k]);
	ranges_done(&a->spare);
}

static void plan_done(struct plan *p)
{
	for (size_t i = 0; i < p->area_count; i++)
		area_done(&p->areas[i]);
	for (unsigned int k = 0; k < XFER_STASHES; k++)
		ranges_done(&p->taken[k]);
	ranges_done(&p->saved);
	free(p->processes);
	free(p->areas);
	free(p->file.data);
}

static uint64_t held_bytes(const struct area *a)
{
	uint64_t bytes = 0;

	for (unsigned int k = 0; k < XFER_STASHES; k++)
		bytes += ranges_bytes(&a->held[k]);
	return bytes;
}

static int edit_memory(struct plan *p, image_editor *fn)
{
	char name[IMAGE_NAME_MAX];

	snprintf(name, sizeof(name), "mm-%u.img", p->current.pid);
	return image_edit(p->images, name, IMAGE_MAGIC_MEMORY, &image__memory__descriptor, fn, p);
}

/* ------------------------------------------------------------------ finding areas */

/* mremap() can extend a mapping only at its end, and keeps its flags. fork() drops the lock. */
static size_t find_parent_area(struct plan *p, const struct area *a)
{
	const uint32_t inheritable = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_GROWSDOWN;

	for (; p->parent.first < p->parent.end; p->parent.first++) {
		const struct area *other = &p->areas[p->parent.first];

		if (other->range.end <= a->range.start)
			continue;
		if (other->range.start > a->range.start || a->flags & ~inheritable ||
		    (other->flags & ~(uint32_t)MAP_LOCKED) != a->flags)
			break;
		return p->parent.first;
	}
	return NONE;
}

static int add_area(struct plan *p, const Image__Mapping *m, size_t position)
{
	struct area a = {{m->start, m->end}, m->flags, .position = position};
	const struct ranges whole = {&a.range, 1, 1};
	const uint32_t pid = p->current.pid;
	int r = ranges_split(&whole, page_store_map_of(p->store, pid), &a.spare, NULL);

	if (r == 0)
		r = ranges_remove(&a.spare, &p->saved);
	for (unsigned int k = 0; r == 0 && k < XFER_STASHES; k++)
		r = ranges_split(&whole, page_store_map_of(p->store, XFER_STASH(k) | pid),
				 &a.held[k], NULL);
	if (r == 0 && p->area_count == AREAS_MAX)
		r = -E2BIG;
	if (r == 0 && (a.spare.count || held_bytes(&a))) {
		p->found_bytes += held_bytes(&a);
		a.parent = find_parent_area(p, &a);
		r = ARRAY_APPEND(p->areas, p->area_size, p->area_count, a);
		if (r == 0)
			return 0;
	}
	area_done(&a);
	return r;
}

static int add_areas(ProtobufCMessage *entry, void *arg)
{
	const Image__Memory *memory = (Image__Memory *)entry;
	struct plan *p = arg;
	uint64_t end = 0;
	int r = p->area_count == p->current.first ? 0 : -EBADMSG;

	for (size_t i = 0; r == 0 && i < memory->n_mappings; i++) {
		const Image__Mapping *m = memory->mappings[i];

		if (!(m->status & STATUS_ANONYMOUS))
			continue;
		if (m->start < end || m->end <= m->start || (m->start | m->end) % PAGE_SIZE)
			return -EBADMSG;
		end = m->end;
		r = add_area(p, m, i);
	}
	return r;
}

static int add_process(ProtobufCMessage *entry, void *arg)
{
	const Image__Process *m = (Image__Process *)entry;
	struct plan *p = arg;
	size_t ranges = page_store_map_of(p->store, m->pid)->count;
	int r;

	for (unsigned int k = 0; k < XFER_STASHES; k++)
		ranges += page_store_map_of(p->store, XFER_STASH(k) | m->pid)->count;
	if (!ranges)
		return 0;
	p->parent = (struct process){0};
	for (size_t i = 0; i < p->process_count; i++) {
		if (p->processes[i].pid == m->pid)
			return -EBADMSG;
		/* criu may put a helper between init and its children. */
		if (p->processes[i].pid == m->parent && m->parent != 1)
			p->parent = p->processes[i];
	}
	p->current = (struct process){m->pid, p->area_count, 0};
	/*
	 * criu may save a page although it was sent (ckpt/preload/hide_pages.c). It would overwrite
	 * one that the process carries there for its children.
	 */
	r = saved_pages_find(p->images, m->pid, &p->saved);
	if (r == 0)
		r = edit_memory(p, add_areas);
	if (r < 0)
		return r;
	p->current.end = p->area_count;
	return ARRAY_APPEND(p->processes, p->process_size, p->process_count, p->current);
}

static int ask_parent_to_carry(struct plan *p, const struct area *a)
{
	int r = 0;

	for (unsigned int k = 0; r == 0 && a->parent != NONE && k < XFER_STASHES; k++) {
		_cleanup_(ranges_done) struct ranges carried = {0};
		struct area *parent = &p->areas[a->parent];

		r = ranges_split(&a->held[k], &parent->spare, &carried, NULL);
		if (r == 0)
			r = ranges_remove(&parent->spare, &carried);
		if (r == 0)
			r = ranges_merge(&parent->held[k], &carried);
	}
	return r;
}

/* ------------------------------------------------------------------ writing the plan */

static void add_steps(struct plan *p, const struct ranges *pages, uint64_t file)
{
	for (size_t i = 0; i < pages->count; i++) {
		const struct forked_step step = {pages->list[i].start, pages->list[i].end, file};

		pack_raw(&p->file, &step, sizeof(step));
	}
}

/* The first area that needs a page takes it out of stash @k. The others get copies. */
static int add_fill_steps(struct plan *p, const struct area *a, unsigned int k,
			  const struct ranges *inherited)
{
	_cleanup_(ranges_done) struct ranges lacking = {0}, first = {0}, again = {0};
	const unsigned int copies = XFER_STASHES + 1 + (unsigned int)p->current.first;
	int r = ranges_split(&a->held[k], inherited, NULL, &lacking);

	if (r == 0)
		r = ranges_split(&lacking, &p->taken[k], &again, &first);
	if (r == 0 && again.count)
		r = page_store_copy_stashed(p->store, k, &again, copies);
	if (r < 0)
		return r;
	add_steps(p, &first, k + 1);
	add_steps(p, &again, copies);
	return ranges_merge(&p->taken[k], &first);
}

static int write_area(struct plan *p, struct area *a)
{
	_cleanup_(ranges_done) struct ranges inherited = {0}, foreign = {0};
	const struct area *parent = a->parent == NONE ? NULL : &p->areas[a->parent];
	struct forked_area head = {.start = a->range.start, .end = a->range.end};
	int r = 0;

	a->offset = p->file.len;
	pack_raw(&p->file, &head, sizeof(head));
	for (unsigned int k = 0; r == 0 && parent && k < XFER_STASHES; k++)
		r = ranges_split(&a->held[k], &parent->held[k], &inherited, NULL);
	ranges_sort(&inherited);
	if (r == 0 && parent && inherited.count) {
		struct range common = {head.start, MIN(head.end, parent->range.end)};

		head.parent = parent->offset;
		head.inherited_bytes = common.end - common.start;
		r = ranges_split(&(struct ranges){&common, 1, 1}, &inherited, NULL, &foreign);
		add_steps(p, &foreign, 0);
	}
	for (unsigned int k = 0; r == 0 && k < XFER_STASHES; k++)
		r = add_fill_steps(p, a, k, &inherited);
	if (p->file.failed)
		return -ENOMEM;
	head.step_count = (p->file.len - a->offset - sizeof(head)) / sizeof(struct forked_step);
	memcpy(p->file.data + a->offset, &head, sizeof(head));
	return r;
}

/*
 * Gives the process an empty earlier dump. criu then makes all its mappings before it forks, not
 * only those that it wants to share.
 */
static int add_earlier_dump(const struct plan *p)
{
	/* The only entry has two bytes, and names pages-1.img. */
	uint8_t image[] = {[IMAGE_HEADER] = 2, 0, 0, 0, 8, 1};
	char name[IMAGE_NAME_MAX];
	int r;

	le_put(image, IMAGE_MAGIC_COMMON, 4);
	le_put(image + 4, IMAGE_MAGIC_PAGEMAP, 4);
	snprintf(name, sizeof(name), "parent/pagemap-%u.img", p->current.pid);
	if (mkdirat(p->images, "parent", 0700) < 0 && errno != EEXIST)
		return -errno;
	r = images_write(p->images, "parent/pages-1.img", image, 0);
	return r < 0 ? r : images_write(p->images, name, image, sizeof(image));
}

static int write_areas(ProtobufCMessage *entry, void *arg)
{
	Image__Memory *memory = (Image__Memory *)entry;
	struct plan *p = arg;
	bool changed = false;
	int r = 0;

	for (size_t i = p->current.first; r == 0 && i < p->current.end; i++) {
		struct area *a = &p->areas[i];
		Image__Mapping *m;

		if (!held_bytes(a))
			continue;
		if (a->position >= memory->n_mappings)
			return -EBADMSG;
		r = write_area(p, a);
		m = memory->mappings[a->position];
		m->flags &= ~(uint32_t)MAP_ANONYMOUS;
		m->file = UINT64_MAX - i;
		m->fd = FORKED_FD;
		m->offset = a->offset;
		changed = true;
	}
	p->current.first = p->current.end;
	if (r == 0 && changed)
		r = add_earlier_dump(p);
	return r < 0 ? r : changed;
}

int forked_restore_plan(int images, struct page_store *store)
{
	_cleanup_(plan_done) struct plan p = {.images = images, .store = store};
	uint64_t stashed_bytes;
	int r = page_store_settle_stashes(store, &stashed_bytes);

	if (r < 0 || !stashed_bytes)
		return r;
	r = image_edit(images, "pstree.img", IMAGE_MAGIC_PROCESSES, &image__process__descriptor,
		       add_process, &p);
	if (r == 0 && p.found_bytes != stashed_bytes)
		return -EBADMSG;
	for (size_t i = p.area_count; r == 0 && i > 0; i--)
		r = ask_parent_to_carry(&p, &p.areas[i - 1]);
	for (size_t i = 0; r == 0 && i < p.process_count; i++) {
		p.current = p.processes[i];
		r = edit_memory(&p, write_areas);
	}
	return r < 0 ? r : images_write(images, FORKED_PLAN, p.file.data, p.file.len);
}
