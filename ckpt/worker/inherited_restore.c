/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the mappings that the restored processes inherit; see inherited_restore.h.
 *
 * Adjacent anonymous mappings form a run, and are inherited together or not at all. Only then can
 * the kernel join them again when mprotect() makes them alike, and mremap() needs one mapping.
 *
 * In the images, each mapping of a run looks like one of a file of its own, as in forked_restore.c.
 * criu must also map it before it leaves the C library behind, which it does for a stack that
 * directly follows another entry. So the mapping is marked as a stack, and follows an empty entry.
 */
#include "ckpt/worker/inherited_restore.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/sysinfo.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/memory/saved_pages.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/pack.h"

#define STATUS_HEAP (1u << 5)
#define STATUS_PLAIN (1u << 0 | 1u << 9) /* regular, anonymous and private */
#define RUNS_MAX 4096u                   /* each is a mapping in criu */
#define RUN_BYTES_MIN MEMORY_AREA_MIN    /* of pages to inherit; fewer are copied as fast */
#define FIRST_FILE_ID (UINT64_MAX / 2)
#define ENTRIES_PER_AREA 4
#define MAPPINGS_MAX 8192u /* of a process; the worker must be able to read its image again */

struct process {
	uint32_t pid, parent, session;
};

struct plan {
	int images;
	struct page_store *store;
	struct page_pool *pool;
	struct process *processes;
	size_t process_count, process_size;
	uint64_t zone_bytes; /* the most that the processes so far reserve in the waiting zone */
	struct inherited_head head;
	struct packer runs, areas, steps;

	/* Of the process whose image is being changed: */
	uint32_t pid;
	struct inherited_run lineage; /* what all its runs have in common */
	struct ranges saved;          /* pages that criu has saved */
	struct ranges taken;          /* pages that it inherits */
	bool is_image_read;
	Image__Mapping **entries; /* its new list of mappings */
	size_t entry_count;
};

static void plan_done(struct plan *p)
{
	free(p->processes);
	free(p->runs.data);
	free(p->areas.data);
	free(p->steps.data);
	ranges_done(&p->saved);
	ranges_done(&p->taken);
}

/* ------------------------------------------------------------------ what can be inherited */

static const struct process *find_process(const struct plan *p, uint32_t pid)
{
	for (size_t i = 0; i < p->process_count; i++)
		if (p->processes[i].pid == pid)
			return &p->processes[i];
	return NULL;
}

/* Returns false if the process has too many ancestors, or if criu would fork it from another. */
static bool find_lineage(const struct plan *p, const struct process *process,
			 struct inherited_run *ret)
{
	const struct process *line[INHERITED_GENERATIONS], *init, *top;
	uint32_t count = 0;

	for (; process && count < INHERITED_GENERATIONS; process = find_process(p, process->parent))
		line[count++] = process;
	if (count < 2 || line[count - 1]->parent)
		return false;
	init = line[count - 1];
	top = line[count - 2];
	/* An orphan from another session comes from a helper in that session. */
	if (top->session != init->session && top->session != top->pid)
		return false;
	*ret = (struct inherited_run){.generations = count};
	for (uint32_t i = 0; i < count; i++)
		ret->lineage[i] = line[count - 1 - i]->pid;
	return true;
}

/* Returns false if the process has a mapping in the waiting zone, or does not fit into it. */
static bool reserve_zone(struct plan *p, const Image__Memory *memory)
{
	uint64_t bytes = p->zone_bytes;

	for (size_t i = 0; i < memory->n_mappings; i++) {
		const Image__Mapping *m = memory->mappings[i];

		if (m->end <= m->start || (m->start | m->end) % PAGE_SIZE ||
		    (m->start < WAITING_ZONE_END && m->end > WAITING_ZONE_START) ||
		    m->end - m->start > WAITING_ZONE_END)
			return false;
		bytes += m->end - m->start + BLOCK_BYTES;
		if (bytes > WAITING_ZONE_END - WAITING_ZONE_START)
			return false;
	}
	p->zone_bytes = bytes;
	return true;
}

static bool is_anonymous(const Image__Mapping *m)
{
	return (m->status & ~STATUS_HEAP) == STATUS_PLAIN &&
	       (m->flags & ~(uint32_t)(MAP_NORESERVE | MAP_LOCKED)) ==
		       (MAP_PRIVATE | MAP_ANONYMOUS);
}

static bool continues_run(const Image__Mapping *before, const Image__Mapping *m)
{
	return is_anonymous(before) && is_anonymous(m) && before->end == m->start &&
	       !((before->flags ^ m->flags) & MAP_NORESERVE);
}

static bool has_saved_pages(const struct plan *p, const Image__Mapping *m)
{
	_cleanup_(ranges_done) struct ranges found = {0};
	struct range whole = {m->start, m->end};

	return ranges_split(&(struct ranges){&whole, 1, 1}, &p->saved, &found, NULL) < 0 ||
	       found.count;
}

/* The kernel refuses a single mapping beyond all memory, unless it has MAP_NORESERVE. */
static bool is_mappable(uint32_t flags, uint64_t bytes)
{
	struct sysinfo node;

	return flags & MAP_NORESERVE ||
	       (sysinfo(&node) == 0 && bytes + BLOCK_BYTES < node.totalram * node.mem_unit);
}

static bool is_inheritable(const struct plan *p, Image__Mapping *const *run, size_t count)
{
	if (!is_anonymous(run[0]) || p->head.run_count == RUNS_MAX)
		return false;
	for (size_t i = 0; i < count; i++) {
		const Image__Mapping *m = run[i];

		/* fork() drops a lock. And criu shares the pages that it has saved with children,
		 * but only in mappings that it has made itself. */
		if (m->flags & MAP_LOCKED ||
		    (m->end - m->start >= MEMORY_AREA_MIN && has_saved_pages(p, m)))
			return false;
	}
	return is_mappable(run[0]->flags, run[count - 1]->end - run[0]->start);
}

/* Finds the pages that have arrived for the mappings of a run, and that may be huge there. */
static int find_pages(const struct plan *p, Image__Mapping *const *run, size_t count,
		      struct ranges *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < count; i++) {
		struct range whole = {run[i]->start, run[i]->end};

		if (!(run[i]->advice & UINT64_C(1) << MADV_NOHUGEPAGE) &&
		    !has_saved_pages(p, run[i]))
			r = ranges_split(&(struct ranges){&whole, 1, 1},
					 page_store_map_of(p->store, p->pid), ret, NULL);
	}
	return r;
}

/* ------------------------------------------------------------------ writing the plan */

static void add_step(struct plan *p, const struct inherited_step *step)
{
	if (step->start == step->end)
		return;
	pack_raw(&p->steps, step, sizeof(*step));
	p->head.step_count++;
}

/* Skips the blocks that the pool has refused. */
static int add_steps(struct plan *p, const struct range *pages)
{
	struct inherited_step step = {0};
	struct block_part part;

	for (uint64_t at = pages->start, from; at < pages->end; at += part.len) {
		int r;

		part = block_part_at(p->pid, at, pages->end);
		r = page_pool_take(p->pool, part, &from);
		if (r == 0)
			continue;
		if (r > 0)
			r = ranges_add(&p->taken, at, at + part.len);
		if (r < 0)
			return r;
		if (step.end != at || step.from + (at - step.start) != from) {
			add_step(p, &step);
			step = (struct inherited_step){at, at, from};
		}
		step.end += part.len;
	}
	add_step(p, &step);
	return 0;
}

/* Appends an entry like @model to the image, and returns it or NULL. */
static Image__Mapping *add_entry(struct plan *p, const Image__Mapping *model, uint64_t start,
				 uint64_t end)
{
	Image__Mapping *m = msg_copy(&model->base);

	if (!m)
		return NULL;
	m->start = start;
	m->end = end;
	p->entries[p->entry_count++] = m;
	return m;
}

/* Appends an entry for which criu calls the library with @fd and @offset. Returns it or NULL. */
static Image__Mapping *add_call(struct plan *p, const Image__Mapping *model, uint64_t start, int fd,
				uint64_t offset)
{
	Image__Mapping *m = add_entry(p, model, start, start);

	if (!m)
		return NULL;
	m->status = 0;
	m->advice = 0;
	m = add_entry(p, model, start, model->end);
	if (!m)
		return NULL;
	m->flags = MAP_PRIVATE | MAP_GROWSDOWN;
	m->file = FIRST_FILE_ID + 2 * p->head.area_count + (fd == PADDING_FD);
	m->fd = fd;
	m->offset = offset;
	return m;
}

/*
 * Padding gives the library room to align the area. Its entry repeats the end of the area, so that
 * criu finds no page and no address that belong to it.
 */
static int add_area(struct plan *p, const Image__Mapping *m)
{
	const struct inherited_area area = {m->start, m->end, p->head.run_count, NULL};
	Image__Mapping *padding;

	if (!add_call(p, m, m->start, INHERITED_FD, p->head.area_count))
		return -ENOMEM;
	if (m->end - m->start >= BLOCK_BYTES) {
		padding = add_call(p, m, m->end - BLOCK_BYTES, PADDING_FD, m->end - BLOCK_BYTES);
		if (!padding)
			return -ENOMEM;
		padding->protection = PROT_READ | PROT_WRITE;
		padding->advice = 0;
	}
	pack_raw(&p->areas, &area, sizeof(area));
	p->head.area_count++;
	return 0;
}

/* Returns 1 if the process inherits the run, 0 if it does not, or a negative errno. */
static int add_run(struct plan *p, Image__Mapping *const *mappings, size_t count)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	struct inherited_run run = p->lineage;
	int r;

	if (!is_inheritable(p, mappings, count))
		return 0;
	r = find_pages(p, mappings, count, &pages);
	if (r < 0 || ranges_bytes(&pages) < RUN_BYTES_MIN)
		return r;
	run.start = mappings[0]->start;
	run.end = mappings[count - 1]->end;
	run.flags = mappings[0]->flags;
	run.first_step = p->head.step_count;
	for (size_t i = 0; r == 0 && i < pages.count; i++)
		r = add_steps(p, &pages.list[i]);
	run.step_count = p->head.step_count - run.first_step;
	if (r < 0 || !run.step_count)
		return r;
	for (size_t i = 0; r == 0 && i < count; i++)
		r = add_area(p, mappings[i]);
	pack_raw(&p->runs, &run, sizeof(run));
	p->head.run_count++;
	return r < 0 ? r : 1;
}

/* criu fills a locked mapping at once, so its pages in the pool would count twice for the job. */
static int take_back_locked(const struct plan *p, const Image__Memory *memory)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < memory->n_mappings; i++) {
		const Image__Mapping *m = memory->mappings[i];

		if (m->flags & MAP_LOCKED && m->start < m->end)
			r = page_store_take_back(p->store, p->pid,
						 (struct range){m->start, m->end});
	}
	return r;
}

/* Moves each mapping to the new list, or replaces it by the entries of its area. */
static int add_runs(ProtobufCMessage *entry, void *arg)
{
	Image__Memory *memory = (Image__Memory *)entry;
	Image__Mapping **old = memory->mappings;
	struct plan *p = arg;
	int r;

	if (p->is_image_read)
		return -EBADMSG;
	p->is_image_read = true;
	r = take_back_locked(p, memory);
	if (r < 0)
		return r;
	if (memory->thp_disabled || !memory->n_mappings || memory->n_mappings > MAPPINGS_MAX ||
	    !reserve_zone(p, memory))
		return 0;
	p->entries = calloc(memory->n_mappings * ENTRIES_PER_AREA, sizeof(Image__Mapping *));
	if (!p->entries)
		return -ENOMEM;
	p->entry_count = 0;
	for (size_t i = 0, end = 1; i < memory->n_mappings; end++) {
		if (end < memory->n_mappings && continues_run(old[end - 1], old[end]))
			continue;
		if (r >= 0)
			r = add_run(p, old + i, end - i);
		for (; i < end; i++) {
			if (r)
				msg_free(old[i]);
			else
				p->entries[p->entry_count++] = old[i];
		}
	}
	free((void *)old);
	memory->mappings = steal_ptr(p->entries);
	memory->n_mappings = p->entry_count;
	return r < 0 ? r : p->taken.count > 0;
}

static int plan_process(struct plan *p, const struct process *process)
{
	char name[IMAGE_NAME_MAX];
	int r;

	p->pid = process->pid;
	if (ranges_bytes(page_store_map_of(p->store, p->pid)) < RUN_BYTES_MIN ||
	    !find_lineage(p, process, &p->lineage))
		return 0;
	p->taken.count = 0;
	p->is_image_read = false;
	snprintf(name, sizeof(name), "mm-%u.img", p->pid);
	r = saved_pages_find(p->images, p->pid, &p->saved);
	if (r == 0)
		r = image_edit(p->images, name, IMAGE_MAGIC_MEMORY, &image__memory__descriptor,
			       add_runs, p);
	/* criu can read larger images than we do. */
	if (r < 0)
		return p->is_image_read ? r : 0;
	ranges_sort(&p->taken);
	return page_store_forget(p->store, p->pid, &p->taken);
}

static int add_process(ProtobufCMessage *entry, void *arg)
{
	const Image__Process *m = (Image__Process *)entry;
	const struct process process = {m->pid, m->parent, m->session};
	struct plan *p = arg;

	return ARRAY_APPEND(p->processes, p->process_size, p->process_count, process);
}

static int hand_plan_over(struct plan *p)
{
	const struct packer *parts[] = {&p->runs, &p->areas, &p->steps};
	struct packer file = {0};
	int r;

	for (size_t i = 0; p->head.run_count && i < ARRAY_SIZE(parts); i++) {
		if (i == 0)
			pack_raw(&file, &p->head, sizeof(p->head));
		pack_raw(&file, parts[i]->data, parts[i]->len);
		file.failed |= parts[i]->failed;
	}
	r = file.failed ? -ENOMEM : page_store_keep_rest(p->store);
	if (r == 0)
		r = page_pool_hand_over(p->pool, file.data, file.len);
	free(file.data);
	return r;
}

int inherited_restore_plan(int images, struct page_store *store, struct page_pool *pool)
{
	_cleanup_(plan_done) struct plan p = {.images = images, .store = store, .pool = pool};
	int r = 0;

	if (page_pool_bytes(pool) >= RUN_BYTES_MIN)
		r = image_edit(images, "pstree.img", IMAGE_MAGIC_PROCESSES,
			       &image__process__descriptor, add_process, &p);
	for (size_t i = 0; r == 0 && i < p.process_count; i++)
		r = plan_process(&p, &p.processes[i]);
	return r < 0 ? r : hand_plan_over(&p);
}
