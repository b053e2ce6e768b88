/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * See ld_cache.h. An extended cache has a new table, then the whole old file for the sake of its
 * strings, and then the new strings. All offsets count from the start of the file.
 */
#include "job/gpus/ld_cache.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC "glibc-ld.so.cache1.1"
#define EXTENSION_MAGIC 0xeaa42174u
#define FLAGS_X86_64 0x303
#define TAG_HWCAPS 1u
#define DIGITS "0123456789"

struct header {
	char magic[sizeof(MAGIC) - 1];
	uint32_t count, string_bytes, flags, extension, unused[3];
};

struct entry {
	uint32_t flags, name, path, unused;
	uint64_t hwcap; /* not 0: for some CPUs only; it then has an index into TAG_HWCAPS */
};

struct section {
	uint32_t tag, flags, offset, size;
};

struct extension {
	uint32_t magic, count;
	struct section first;
};

static bool get_bytes(const struct ld_cache *c, size_t offset, void *ret, size_t size)
{
	if (offset > c->size || size > c->size - offset)
		return false;
	memcpy(ret, c->data + offset, size);
	return true;
}

static struct entry get_entry(const struct ld_cache *c, uint32_t index)
{
	struct entry e = {0};

	(void)get_bytes(c, sizeof(struct header) + index * sizeof(e), &e, sizeof(e));
	return e;
}

int ld_cache_parse(const char *data, size_t size, struct ld_cache *ret)
{
	struct ld_cache c = {data, size, 0};
	struct header h;

	if (size > LD_CACHE_BYTES_MAX || !get_bytes(&c, 0, &h, sizeof(h)) ||
	    memcmp(h.magic, MAGIC, sizeof(h.magic)) != 0 ||
	    h.count > (size - sizeof(h)) / sizeof(struct entry))
		return -EBADMSG;
	for (; c.count < h.count; c.count++) {
		const struct entry e = get_entry(&c, c.count);

		if (e.name >= size || e.path >= size || strnlen(data + e.name, 256) == 256)
			return -EBADMSG;
	}
	*ret = c;
	return 0;
}

bool ld_cache_get(const struct ld_cache *c, uint32_t index, struct ld_library *ret)
{
	const struct entry e = get_entry(c, index);

	*ret = (struct ld_library){c->data + e.name, c->data + e.path};
	return e.flags == FLAGS_X86_64 && !e.hwcap;
}

/* The linker searches by halves, among names that descend in this order: numbers count by value. */
static int compare_names(const char *a, const char *b)
{
	while (*a) {
		const bool has_number = isdigit((unsigned char)*a);

		if (has_number != !!isdigit((unsigned char)*b))
			return has_number ? 1 : -1;
		if (!has_number && *a != *b)
			return *a - *b;
		if (has_number && strtoul(a, NULL, 10) != strtoul(b, NULL, 10))
			return strtoul(a, NULL, 10) > strtoul(b, NULL, 10) ? 1 : -1;
		a += has_number ? strspn(a, DIGITS) : 1;
		b += has_number ? strspn(b, DIGITS) : 1;
	}
	return -*b;
}

/* Returns the list of offsets to the names of the glibc-hwcaps folders, which may be empty. */
static struct section find_hwcaps(const struct ld_cache *c, size_t extension)
{
	const size_t first = extension + offsetof(struct extension, first);
	struct extension x;
	struct section s;

	if (!get_bytes(c, extension, &x, sizeof(x)) || x.magic != EXTENSION_MAGIC)
		return (struct section){0};
	for (size_t i = 0; i < x.count && get_bytes(c, first + i * sizeof(s), &s, sizeof(s)); i++)
		if (s.tag == TAG_HWCAPS && s.offset <= c->size && s.size <= c->size - s.offset)
			return s;
	return (struct section){0};
}

struct draft {
	char *data;
	uint32_t count; /* entries so far */
	uint32_t shift; /* where the old file lies */
	uint32_t end;
};

static uint32_t append(struct draft *d, const void *bytes, size_t size)
{
	memcpy(d->data + d->end, bytes, size);
	d->end += (uint32_t)size;
	return d->end - (uint32_t)size;
}

static void put_entry(struct draft *d, struct entry e)
{
	memcpy(d->data + sizeof(struct header) + d->count++ * sizeof(e), &e, sizeof(e));
}

static void put_library(struct draft *d, const struct ld_library *l)
{
	const uint32_t name = append(d, l->name, strlen(l->name) + 1);
	const uint32_t path = append(d, l->path, strlen(l->path) + 1);

	put_entry(d, (struct entry){.flags = FLAGS_X86_64, .name = name, .path = path});
}

static void put_entries(struct draft *d, const struct ld_cache *c, const struct ld_library *added,
			size_t count)
{
	size_t done = 0;

	for (uint32_t i = 0; i < c->count; i++) {
		struct entry e = get_entry(c, i);
		const char *name = c->data + e.name;

		while (done < count && compare_names(added[done].name, name) >= 0)
			put_library(d, &added[done++]);
		e.name += d->shift;
		e.path += d->shift;
		if (!done || e.flags != FLAGS_X86_64 || strcmp(added[done - 1].name, name) != 0)
			put_entry(d, e);
	}
	while (done < count)
		put_library(d, &added[done++]);
}

/* Returns its offset. */
static uint32_t put_extension(struct draft *d, const struct ld_cache *c, struct section hwcaps)
{
	const uint32_t start = d->end = (d->end + 7) & ~7u;
	const struct extension x = {
		EXTENSION_MAGIC,
		1,
		{TAG_HWCAPS, 0, start + (uint32_t)sizeof(x), hwcaps.size & ~3u}};

	append(d, &x, sizeof(x));
	for (uint32_t at = 0, name = 0; at < x.first.size; at += sizeof(name)) {
		(void)get_bytes(c, hwcaps.offset + at, &name, sizeof(name));
		name += d->shift;
		append(d, &name, sizeof(name));
	}
	return start;
}

int ld_cache_extend(const struct ld_cache *c, const struct ld_library *added, size_t count,
		    char **ret, size_t *ret_size)
{
	const size_t shift = sizeof(struct header) + (c->count + count) * sizeof(struct entry);
	struct draft d = {.shift = (uint32_t)shift, .end = (uint32_t)shift};
	size_t most = shift + c->size + 1 + 7 + sizeof(struct extension);
	struct section hwcaps;
	struct header h;

	memcpy(&h, c->data, sizeof(h));
	hwcaps = find_hwcaps(c, h.extension);
	for (size_t i = 0; i < count; i++)
		most += strlen(added[i].name) + strlen(added[i].path) + 2;
	d.data = calloc(1, most + hwcaps.size);
	if (!d.data)
		return -ENOMEM;
	append(&d, c->data, c->size + 1);
	put_entries(&d, c, added, count);
	h.count = d.count;
	h.string_bytes = d.end - (uint32_t)(sizeof(h) + d.count * sizeof(struct entry));
	h.extension = hwcaps.size ? put_extension(&d, c, hwcaps) : 0;
	memcpy(d.data, &h, sizeof(h));
	*ret = d.data;
	*ret_size = d.end;
	return 0;
}
