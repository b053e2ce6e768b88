/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the destination's slots in step with the job's shared memory; see copy_shared.h. The pages
 * of a file travel like those of a process whose addresses are the offsets.
 */
#include "ckpt/worker/copy_shared.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "ckpt/memory/shared_file.h"
#include "ckpt/memory/shared_view.h"
#include "ckpt/worker/copy_rounds.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"

/* Bytes that are compared between two reports of progress. */
#define SLICE_BYTES ((uint64_t)TEST_NUMBER("ckpt/slice-kib", 512 << 10) << 10)

struct file {
	struct hidden_owner id;
	int fd;
	struct shared_file announced;
	struct shared_view view;
	struct ranges pages;   /* that it held at the start of this round */
	struct ranges updated; /* pages that the latest round has brought up to date */
	struct page_sums *sums;
	uint32_t owner; /* in page frames */
};

struct shared_copy {
	struct file *slots[SHARED_FILES_MAX];
};

int shared_copy_new(struct shared_copy **ret)
{
	*ret = calloc(1, sizeof(**ret));
	return *ret ? 0 : -ENOMEM;
}

static struct file *file_free(struct file *f)
{
	if (!f)
		return NULL;
	shared_view_done(&f->view);
	fd_close(f->fd);
	ranges_done(&f->pages);
	ranges_done(&f->updated);
	page_sums_free(f->sums);
	free(f);
	return NULL;
}

struct shared_copy *shared_copy_free(struct shared_copy *c)
{
	for (uint32_t i = 0; c && i < SHARED_FILES_MAX; i++)
		file_free(c->slots[i]);
	free(c);
	return NULL;
}

/* ------------------------------------------------------------------ choosing files */

/* The previous round has flushed its pages, so this frame overtakes none. */
static int announce(struct source *s, uint32_t slot, const struct shared_file *file)
{
	uint8_t frame[XFER_HEADER + SHARED_FILE_HEAD + NAME_MAX];
	const size_t len = shared_file_pack(file, frame + XFER_HEADER);

	xfer_head_pack(&(struct xfer_head){XFER_SHARED, slot, (uint32_t)len}, frame);
	return source_write(s, frame, XFER_HEADER + len);
}

/* Describes and maps the file, and finds its pages. Returns false if it cannot travel this way. */
static bool examine(const struct source *s, struct file *f, struct shared_file *ret)
{
	shared_file_describe(f->fd, &(struct shared_places){s->cmd->init, source_shm_path(s)}, ret);
	f->pages.count = 0;
	return ret->kind != SHARED_NONE && shared_view_update(&f->view, f->fd) == 0 &&
	       shared_view_pages(&f->view, f->fd, &f->pages) == 0;
}

/* A descriptor keeps neither the ID of a segment nor an inode number from being used again. */
static bool has_same_birth(int fd, int other)
{
	struct statx a, b;

	return statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &a) == 0 &&
	       statx(other, "", AT_EMPTY_PATH, STATX_BTIME, &b) == 0 &&
	       a.stx_btime.tv_sec == b.stx_btime.tv_sec &&
	       a.stx_btime.tv_nsec == b.stx_btime.tv_nsec;
}

static bool is_still_mapped(const struct shared_areas *areas, const struct file *f)
{
	for (size_t i = 0; i < areas->count; i++) {
		const struct shared_area *a = &areas->list[i];

		if (hidden_is_same(a->file, f->id)) {
			_cleanup_fd_ int found = shared_area_find(a);

			return !a->has_code && has_same_birth(f->fd, found);
		}
	}
	return false;
}

/* Takes the file into this round. */
static int take_file(struct source *s, uint32_t slot, const struct file *f)
{
	struct copier *c = s->copier;
	int r = announce(s, slot, &f->announced);

	for (size_t i = 0; i < c->shared.count; i++)
		c->shared.list[i].is_taken |= hidden_is_same(c->shared.list[i].file, f->id);
	if (r == 0 && c->last_round)
		r = hidden_add(&c->hidden, f->id, 0, f->view.bytes);
	return r;
}

static int keep_or_discard(struct shared_copy *c, struct source *s, uint32_t slot)
{
	struct file *f = c->slots[slot];
	struct shared_file now;

	if (is_still_mapped(&s->copier->shared, f) && examine(s, f, &now) &&
	    shared_file_is_same(&f->announced, &now)) {
		f->announced = now;
		return take_file(s, slot, f);
	}
	c->slots[slot] = file_free(f);
	return announce(s, slot, &(struct shared_file){.kind = SHARED_NONE});
}

/* A file that gets no slot travels with its carrier. */
static int add_file(struct shared_copy *c, struct source *s, const struct shared_area *a)
{
	uint32_t slot = 0;
	struct file *f;

	while (slot < SHARED_FILES_MAX && c->slots[slot])
		slot++;
	if (slot == SHARED_FILES_MAX)
		return 0;
	f = malloc(sizeof(*f));
	if (!f)
		return -ENOMEM;
	*f = (struct file){.id = a->file, .fd = shared_area_open(a), .owner = SHARED_OWNER + slot};
	if (f->fd < 0 || !examine(s, f, &f->announced) ||
	    page_sums_new(&f->sums, ranges_bytes(&f->pages)) < 0) {
		file_free(f);
		return 0;
	}
	c->slots[slot] = f;
	return take_file(s, slot, f);
}

/* Files go before others come, because a new segment may have the key of an old one. */
int shared_copy_choose(struct shared_copy *c, struct source *s)
{
	const struct shared_areas *areas = &s->copier->shared;
	int r = 0;

	for (uint32_t slot = 0; r == 0 && slot < SHARED_FILES_MAX; slot++) {
		if (c->slots[slot])
			r = keep_or_discard(c, s, slot);
	}
	for (size_t i = 0; r == 0 && i < areas->count; i++) {
		if (!areas->list[i].is_taken && !areas->list[i].has_code)
			r = add_file(c, s, &areas->list[i]);
	}
	return r;
}

/* ------------------------------------------------------------------ sending pages */

/* Hashes a copy, so that the sum is that of the bytes sent. */
static int send_page(struct source *s, struct file *f, uint64_t offset)
{
	uint8_t page[PAGE_SIZE];
	int r;

	if (!shared_view_read(&f->view, offset, page, PAGE_SIZE)) {
		f->updated.count = 0;
		return s->copier->last_round ? -EIO : 0;
	}
	r = page_sums_changed(f->sums, offset, page);
	return r > 0 ? copy_page(s, f->owner, f->sums, offset, page) : r;
}

static int send_range(struct source *s, struct file *f, const struct range *range)
{
	struct copier *c = s->copier;
	int r = 0;

	for (uint64_t at = range->start; r == 0 && at < range->end; at += COPY_CHUNK) {
		const size_t len = MIN(range->end - at, COPY_CHUNK);

		for (size_t i = 0; r == 0 && i < len; i += PAGE_SIZE)
			r = send_page(s, f, at + i);
		c->bytes_left -= MIN(c->bytes_left, len);
		if (c->last_round)
			source_throttle_criu(s);
	}
	return r;
}

static int send_slice(struct source *s, struct file *f, const struct ranges *slice)
{
	_cleanup_(ranges_done) struct ranges changed = {0};
	struct copier *c = s->copier;
	int r = shared_view_compare(&f->view, f->sums, slice, c->last_round, &changed);

	c->bytes_left -= MIN(c->bytes_left, ranges_bytes(slice) - ranges_bytes(&changed));
	if (c->last_round)
		source_throttle_criu(s);
	for (size_t i = 0; r == 0 && i < changed.count; i++)
		r = send_range(s, f, &changed.list[i]);
	/* An empty map shows the destination that the move goes on. */
	if (r == 0)
		r = copy_map(s, f->owner, &(struct ranges){0});
	return r < 0 ? r : copy_flush(s);
}

/* Finds the pages to compare. Reading a hole creates a page, but leaves it protected. */
static int find_doubtful(struct copier *c, struct file *f, struct ranges *ret)
{
	_cleanup_(ranges_done) struct ranges unchanged =
		shared_watch_take_unchanged(c->watch, f->id);
	_cleanup_(ranges_done) struct ranges settled = {0};
	int r = ranges_split(&unchanged, &f->updated, &settled, NULL);

	c->bytes_left -= MIN(c->bytes_left, ranges_bytes(&settled));
	f->updated.count = 0;
	if (r == 0)
		r = ranges_copy(&f->updated, &f->pages);
	return r < 0 ? r : ranges_split(&f->pages, &settled, NULL, ret);
}

static int send_file(struct source *s, struct file *f)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	const uint64_t slice_bytes = SLICE_BYTES;
	uint64_t at = 0;
	int r = find_doubtful(s->copier, f, &pages);

	FAIL_POINT("ckpt/shared-file");
	for (size_t i = 0; r == 0 && i < pages.count;) {
		_cleanup_(ranges_done) struct ranges slice = {0};

		for (uint64_t room = slice_bytes; r == 0 && room && i < pages.count;) {
			const uint64_t start = MAX(at, pages.list[i].start);

			at = MIN(pages.list[i].end, start + room);
			room -= at - start;
			i += at == pages.list[i].end;
			r = ranges_add(&slice, start, at);
		}
		if (r == 0)
			r = send_slice(s, f, &slice);
	}
	return r == 0 && s->copier->last_round ? copy_map(s, f->owner, &f->pages) : r;
}

int shared_copy_send(struct shared_copy *c, struct source *s)
{
	int r = 0;

	for (uint32_t slot = 0; r == 0 && slot < SHARED_FILES_MAX; slot++) {
		if (c->slots[slot])
			r = send_file(s, c->slots[slot]);
	}
	return r < 0 ? r : copy_flush(s);
}
