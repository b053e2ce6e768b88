/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists and fetches the file pages that a job uses; see mapped_files.h. */
#include "ckpt/worker/mapped_files.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <linux/openat2.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/process/job_tree.h"
#include "ckpt/process/snapshot.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define PROCESSES_MAX 32 /* further ones mostly run the same programs */
#define FILES_MAX 256
#define RANGES_MAX 256          /* of one file */
#define OFFSET_MAX (256u << 20) /* a file that is mapped beyond this holds data, not a program */
#define PIECE (1u << 20)
#define FETCH_MS TEST_NUMBER("ckpt/fetch-ms", 1000)

/* ------------------------------------------------------------------ source */

struct mapped_file {
	dev_t dev;
	uint64_t inode;
	char *name;
	struct ranges offsets;
};

struct survey {
	const struct open_files_job *job;
	int pagemap;
	struct mapped_file files[FILES_MAX];
	size_t count;
};

static struct mapped_file *find_or_add_file(struct survey *s, const struct proc_mapping *m)
{
	char *name;

	for (size_t i = 0; i < s->count; i++)
		if (s->files[i].dev == m->dev && s->files[i].inode == m->inode)
			return &s->files[i];
	if (s->count == FILES_MAX || !(name = strdup(m->name)))
		return NULL;
	s->files[s->count] = (struct mapped_file){.dev = m->dev, .inode = m->inode, .name = name};
	return &s->files[s->count++];
}

static bool is_worth_fetching(const struct survey *s, const struct proc_mapping *m)
{
	return m->name && m->name[0] == '/' && !(m->shared && m->writable) &&
	       m->offset < OFFSET_MAX && m->end - m->start <= OFFSET_MAX - m->offset &&
	       !m->name[proc_name_length(m->name)] && open_files_covers(s->job, m->name);
}

static int add_mapping(struct survey *s, const struct proc_mapping *m)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	struct mapped_file *f = is_worth_fetching(s, m) ? find_or_add_file(s, m) : NULL;
	int r = f ? memory_pages(s->pagemap, m->start, m->end, &pages) : 0;

	for (size_t i = 0; r == 0 && f && i < pages.count; i++)
		r = ranges_add(&f->offsets, pages.list[i].start - m->start + m->offset,
			       pages.list[i].end - m->start + m->offset);
	return r;
}

static void add_process(struct survey *s, struct job_process *p)
{
	_cleanup_fd_ int pagemap = proc_open(process_pid(p), "pagemap");
	int r = pagemap < 0 ? pagemap : 0;

	s->pagemap = pagemap;
	for (struct holding *h = NULL; r == 0 && process_next(p, HOLDS_MAPPING, &h);) {
		struct proc_mapping named = *h->mapping;

		named.name = holding_name(h);
		r = add_mapping(s, &named);
	}
}

static void append_file(Worker__MappedFiles *to, struct mapped_file *f)
{
	Worker__MappedFile m = WORKER__MAPPED_FILE__INIT;
	uint32_t bounds[2 * RANGES_MAX];

	ranges_sort(&f->offsets);
	for (size_t i = 0; i < f->offsets.count && i < RANGES_MAX; i++) {
		bounds[m.n_bounds++] = (uint32_t)f->offsets.list[i].start;
		bounds[m.n_bounds++] = (uint32_t)f->offsets.list[i].end;
	}
	m.name = f->name;
	m.bounds = bounds;
	(void)MSG_APPEND(to, files, &m);
}

Worker__MappedFiles *mapped_files_list(const struct open_files_job *job)
{
	const Worker__MappedFiles empty = WORKER__MAPPED_FILES__INIT;
	Worker__MappedFiles *list = msg_copy(&empty.base);
	_cleanup_snapshot_ struct snapshot *all = snapshot_take(job->cgroup);
	struct survey s = {.job = job};
	struct job_process *p = NULL;

	for (int i = 0; list && i < PROCESSES_MAX && snapshot_next_process(all, &p); i++)
		add_process(&s, p);
	for (size_t i = 0; i < s.count; i++) {
		append_file(list, &s.files[i]);
		free(s.files[i].name);
		ranges_done(&s.files[i].offsets);
	}
	return list;
}

/* ------------------------------------------------------------------ destination */

/* Returns the mount on which @name lies, opened as root, and the rest of the name. */
static int open_mount(const Worker__Restore *view, const char *name, const char **ret_rest)
{
	const Worker__Mount *m = job_tree_mount_of(view->mounts, view->n_mounts, name);

	*ret_rest = name + (m ? strlen(m->mountpoint) : 0);
	return m && !m->of_home ? -1 : open(m ? m->source : view->root, O_PATH | O_CLOEXEC);
}

/* Looks before it opens, because opening a device or a FIFO has effects. */
static int open_regular(int mount, const char *name)
{
	_cleanup_fd_ int path =
		open_resolved(mount, name, O_PATH, RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);
	struct stat st;

	if (path < 0 || fstat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return -1;
	return fd_reopen(path, O_RDONLY | O_NONBLOCK);
}

static void fetch_pages(int fd, const Worker__MappedFile *f, int64_t until_ms)
{
	uint8_t *map = mmap(NULL, OFFSET_MAX, PROT_READ, MAP_PRIVATE, fd, 0);

	if (map == MAP_FAILED)
		return;
	for (size_t i = 0; i + 1 < f->n_bounds; i += 2) {
		const uint32_t end = f->bounds[i + 1] <= OFFSET_MAX ? f->bounds[i + 1] : 0;

		for (uint32_t at = f->bounds[i]; at < end && clock_ms() < until_ms; at += PIECE) {
			const uint32_t len = end - at < PIECE ? end - at : PIECE;

			/* The first call asks for all pages at once, the second waits for them. */
			(void)posix_fadvise(fd, at, len, POSIX_FADV_WILLNEED);
			(void)madvise(map + at, len, MADV_POPULATE_READ);
		}
	}
	/* Empty page tables make the worker's forks and its end cheaper. */
	(void)madvise(map, OFFSET_MAX, MADV_DONTNEED);
}

static int fetch_file(const Worker__MappedFile *f, const Worker__Restore *view, int64_t until_ms)
{
	const struct file_user user = {view->uid, view->gid, view->groups, view->n_groups};
	const char *rest;
	_cleanup_fd_ int mount = open_mount(view, f->name, &rest), fd = -1;

	if (mount < 0)
		return 0;
	if (file_user_become(&user) == 0)
		fd = open_regular(mount, rest);
	if (fd >= 0)
		fetch_pages(fd, f, until_ms);
	return file_user_become_root();
}

int mapped_files_fetch(const Worker__MappedFiles *files, const Worker__Restore *view)
{
	const int64_t until_ms = clock_ms() + FETCH_MS;
	int r = 0;

	for (size_t i = 0; r == 0 && i < files->n_files && i < FILES_MAX; i++)
		if (files->files[i]->name && clock_ms() < until_ms)
			r = fetch_file(files->files[i], view, until_ms);
	return r;
}
