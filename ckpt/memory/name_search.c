/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks for all names in one pass, by their first two bytes; see name_search.h. */
#include "ckpt/memory/name_search.h"

#include <ctype.h>
#include <limits.h>
#include <stdint.h>
#include <sys/param.h>
#include <sys/uio.h>

#include "ckpt/memory/private_memory.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define CHUNK_BYTES (256u << 10)
#define PIECES_MAX (1u << 20)
/* In Java, Go and Rust anything may follow a string. A name this long is no chance match. */
#define LONG_NAME 8
#define STEM_MIN 3

/* Adjacent pages that have contents. */
struct piece {
	pid_t pid;
	uint64_t start, bytes;
};

struct pieces {
	struct piece *list;
	size_t count, size;
	int pagemap;
};

struct search {
	struct sought_name *names;
	size_t missing;
	int64_t work_left; /* a byte counts one, and so does a comparison */
	bool begins_name[1 << 16];
	uint32_t first[1 << 8]; /* 1 + the index of a missing name with this first byte, or 0 */
	uint8_t text[1 + CHUNK_BYTES + NAME_MAX + 1]; /* a chunk, and the bytes around it */
	uint32_t next[];                              /* continues @first */
};

static int add_pieces(void *arg, const struct proc_mapping *m)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	struct pieces *p = arg;
	int r;

	if (!m->writable || m->shared || p->count == PIECES_MAX)
		return 0;
	r = memory_pages(p->pagemap, m->start, m->end, &pages);
	for (size_t i = 0; r == 0 && i < pages.count && p->count < PIECES_MAX; i++)
		r = ARRAY_APPEND(p->list, p->size, p->count,
				 (struct piece){m->pid, pages.list[i].start,
						pages.list[i].end - pages.list[i].start});
	return r;
}

static int compare_sizes(const void *first, const void *second)
{
	const struct piece *a = first, *b = second;

	return (a->bytes > b->bytes) - (a->bytes < b->bytes);
}

static int list_pieces(const pid_t *pids, size_t count, struct pieces *ret)
{
	for (size_t i = 0; i < count; i++) {
		_cleanup_fd_ int pagemap = proc_open(pids[i], "pagemap");

		ret->pagemap = pagemap;
		if (pagemap >= 0 && proc_maps_each(pids[i], add_pieces, ret) == -ENOMEM)
			return -ENOMEM;
	}
	if (ret->count)
		qsort(ret->list, ret->count, sizeof(*ret->list), compare_sizes);
	return 0;
}

static bool is_in_word(unsigned int c)
{
	return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

static void add_name(struct search *s, uint32_t index)
{
	const uint8_t *name = (const uint8_t *)s->names[index].name;

	s->begins_name[name[0] | name[1] << 8] = true;
	for (unsigned int c = 0; !name[1] && c <= UINT8_MAX; c++)
		s->begins_name[name[0] | c << 8] = true;
	s->next[index] = s->first[name[0]];
	s->first[name[0]] = index + 1;
	s->missing++;
}

/* "result-12" does not name "result-1". */
static bool may_end_at(const uint8_t *text, size_t len)
{
	return !is_in_word(text[len]) ||
	       (len >= LONG_NAME && !(isdigit(text[len - 1]) && isdigit(text[len])));
}

/* True if @name goes on with a number after @len bytes, where @text has a place for one. */
static bool is_pattern(const uint8_t *text, const uint8_t *name, size_t len)
{
	const uint8_t next = text[len];

	if (len < STEM_MIN || !isdigit(name[len]) || isdigit(name[len - 1]))
		return false;
	if (next != '$' && next != '%' && next != '{' && (next || text[-1] != '/'))
		return false;
	while (isdigit(name[len]))
		len++;
	return !is_in_word(name[len]);
}

/* A NUL ends @text. */
static void match_names(struct search *s, const uint8_t *text)
{
	for (uint32_t *link = &s->first[*text]; *link && s->work_left > 0; s->work_left--) {
		struct sought_name *n = &s->names[*link - 1];
		size_t len = 0;

		while (n->name[len] && (uint8_t)n->name[len] == text[len])
			len++;
		s->work_left -= (int64_t)len;
		n->is_found = !n->name[len] && may_end_at(text, len);
		n->has_pattern |= is_pattern(text, (const uint8_t *)n->name, len);
		s->missing -= n->is_found;
		if (n->is_found)
			*link = s->next[*link - 1];
		else
			link = &s->next[*link - 1];
	}
}

static void search_piece(struct search *s, const struct piece *p)
{
	s->text[0] = 0;
	for (uint64_t done = 0; done < p->bytes && s->missing && s->work_left > 0;
	     done += CHUNK_BYTES) {
		const struct iovec to = {s->text + 1, MIN(p->bytes - done, CHUNK_BYTES + NAME_MAX)};
		const struct iovec from = {(void *)(uintptr_t)(p->start + done), to.iov_len};
		const ssize_t n = process_vm_readv(p->pid, &to, 1, &from, 1, 0);
		const size_t last = MIN((size_t)n, CHUNK_BYTES);

		if (n <= 0)
			return;
		s->text[1 + n] = 0;
		for (const uint8_t *c = s->text + 1; c <= s->text + last; c++)
			if (s->begins_name[c[0] | c[1] << 8] && !is_in_word(c[-1]))
				match_names(s, c);
		s->text[0] = s->text[last];
		s->work_left -= n;
	}
}

int name_search(const pid_t *pids, size_t pid_count, struct sought_name *names, size_t count)
{
	_cleanup_free_ struct search *s = calloc(1, sizeof(*s) + count * sizeof(*s->next));
	struct pieces pieces = {0};
	int r;

	if (!s)
		return -ENOMEM;
	s->names = names;
	s->work_left = (int64_t)TEST_NUMBER("scratch/memory-mib", NAME_SEARCH_MIB) << 20;
	for (uint32_t i = 0; i < count; i++)
		add_name(s, i);
	r = list_pieces(pids, pid_count, &pieces);
	for (size_t i = 0; r == 0 && i < pieces.count; i++)
		search_piece(s, &pieces.list[i]);
	free(pieces.list);
	return r < 0 ? r : s->work_left <= 0;
}
