/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads smaps around the huge mappings; see quick_smaps.h.
 *
 * The kernel writes the record of a mapping when the reader reaches it. A bookmark is an open smaps
 * that has reached a huge mapping before the freeze, so it yields fresh records of all later ones.
 * For the flags of the huge mapping itself, we take its second page out of the userfaultfd for a
 * moment. That splits it in three: we read the first part, and leave before the third.
 *
 * Each record must match its line in /proc/PID/maps. So a kernel that works differently, or a
 * process that has changed its mappings, only costs time.
 */
#include "ckpt/memory/quick_smaps.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <linux/userfaultfd.h>

#include "ckpt/memory/private_memory.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define MAPS_MAX (16u << 20)
#define BOOKMARKS_MAX 4 /* each costs a walk through the page tables before it */
#define READ_BYTES 256  /* less than half a record, so the kernel is at most one record ahead */

struct reader {
	FILE *file;
	char buffer[READ_BYTES];
};

struct bookmark {
	struct reader reader;
	uint64_t start; /* of the huge mapping */
	bool is_shared, is_split;
};

struct quick_smaps {
	pid_t pid;
	struct reader top;
	struct bookmark bookmarks[BOOKMARKS_MAX];
	size_t count;
	char *line; /* read last */
	size_t line_size;
};

static bool reader_open(struct reader *r, pid_t pid)
{
	r->file = fopen(proc_path(pid, "smaps").s, "re");
	return r->file && setvbuf(r->file, r->buffer, _IOFBF, sizeof(r->buffer)) == 0;
}

static bool parse_heading(const char *line, struct range *ret)
{
	if (!number_take(&line, 16, &ret->start) || *line != '-')
		return false;
	line++;
	return number_take(&line, 16, &ret->end);
}

/* Reads up to the first heading at or above @start. Returns its range, which is 0 at the end. */
static struct range seek_heading(struct quick_smaps *q, FILE *f, uint64_t start)
{
	struct range found;

	while (getline(&q->line, &q->line_size, f) > 0)
		if (parse_heading(q->line, &found) && found.start >= start)
			return found;
	return (struct range){0};
}

/* Passes over reservations, which are huge but have few pages. */
static bool is_huge(int pagemap, const struct range *area, uint64_t min_bytes)
{
	_cleanup_(ranges_done) struct ranges pages = {0};

	return area->end - area->start >= min_bytes &&
	       memory_pages(pagemap, area->start, area->end, &pages) == 0 &&
	       ranges_bytes(&pages) >= min_bytes;
}

static bool add_bookmark(struct quick_smaps *q, uint64_t start, bool is_shared)
{
	struct bookmark *b = &q->bookmarks[q->count++];

	b->start = start;
	b->is_shared = is_shared;
	return reader_open(&b->reader, q->pid) &&
	       seek_heading(q, b->reader.file, start).start == start;
}

struct quick_smaps *quick_smaps_new(pid_t pid, uint64_t min_bytes, const struct ranges *shared)
{
	_cleanup_(areas_done) struct areas areas = {0};
	_cleanup_fd_ int pagemap = proc_open(pid, "pagemap");
	struct quick_smaps *q = calloc(1, sizeof(*q));

	if (!q || memory_areas(pid, &areas) < 0)
		return quick_smaps_free(q);
	q->pid = pid;
	for (size_t i = 0; i < areas.anonymous.count && q->count < BOOKMARKS_MAX; i++)
		if (is_huge(pagemap, &areas.anonymous.list[i], min_bytes) &&
		    !add_bookmark(q, areas.anonymous.list[i].start, false))
			return quick_smaps_free(q);
	for (size_t i = 0; i < shared->count && q->count < BOOKMARKS_MAX; i++)
		if (!add_bookmark(q, shared->list[i].start, true))
			return quick_smaps_free(q);
	return q->count ? q : quick_smaps_free(q);
}

struct quick_smaps *quick_smaps_free(struct quick_smaps *q)
{
	if (!q)
		return NULL;
	if (q->top.file)
		fclose(q->top.file);
	for (size_t i = 0; i < q->count; i++)
		if (q->bookmarks[i].reader.file)
			fclose(q->bookmarks[i].reader.file);
	free(q->line);
	free(q);
	return NULL;
}

/* The page then counts as written. The first call fails for a mapping that is not tracked. */
static void split_mapping(struct bookmark *b, int uffd)
{
	struct uffdio_writeprotect none = {.range = {b->start + PAGE_SIZE, PAGE_SIZE}};

	b->is_split = ioctl(uffd, UFFDIO_WRITEPROTECT, &none) == 0 &&
		      ioctl(uffd, UFFDIO_UNREGISTER, &none.range) == 0;
}

static void join_mapping(const struct bookmark *b, int uffd)
{
	struct uffdio_register again = {.range = {b->start + PAGE_SIZE, PAGE_SIZE},
					.mode = UFFDIO_REGISTER_MODE_WP};

	if (b->is_split)
		(void)ioctl(uffd, UFFDIO_REGISTER, &again);
}

/* Copies the record for a line of maps. Returns the file that has the next one, or NULL. */
static FILE *copy_record(struct quick_smaps *q, FILE *from, const char *heading, FILE *out)
{
	struct range wanted, found;
	FILE *next = from;

	if (!parse_heading(heading, &wanted))
		return NULL;
	for (size_t i = 0; i < q->count; i++) {
		if (q->bookmarks[i].is_split && q->bookmarks[i].start == wanted.start) {
			wanted.end = wanted.start + PAGE_SIZE;
			next = q->bookmarks[i].reader.file;
		}
	}
	found = seek_heading(q, from, wanted.start);
	if (found.start != wanted.start || found.end != wanted.end ||
	    fprintf(out, "%s\n", heading) < 0)
		return NULL;
	while (getline(&q->line, &q->line_size, from) > 0 && fputs(q->line, out) >= 0)
		if (strncmp(q->line, "VmFlags:", strlen("VmFlags:")) == 0)
			return next;
	return NULL;
}

int quick_smaps_read(struct quick_smaps *q, int uffd, int shared_uffd, char **ret)
{
	_cleanup_free_ char *maps = NULL, *text = NULL;
	const int r = file_read_at(AT_FDCWD, proc_path(q->pid, "maps").s, MAPS_MAX, &maps, NULL);
	char *heading, *rest = maps;
	FILE *out, *from;
	size_t len;

	if (r < 0)
		return r;
	if (!reader_open(&q->top, q->pid))
		return -ESRCH;
	out = open_memstream(&text, &len);
	if (!out)
		return -ENOMEM;
	for (size_t i = 0; i < q->count; i++)
		split_mapping(&q->bookmarks[i], q->bookmarks[i].is_shared ? shared_uffd : uffd);
	from = q->top.file;
	while (from && (heading = strtok_r(rest, "\n", &rest)))
		from = copy_record(q, from, heading, out);
	for (size_t i = 0; i < q->count; i++)
		join_mapping(&q->bookmarks[i], q->bookmarks[i].is_shared ? shared_uffd : uffd);
	if (fclose(out) != 0 || !from)
		return -ESTALE;
	*ret = steal_ptr(text);
	return 0;
}
