/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements name_set.h as a hash table with open addressing and linear probing. Removal rehashes
 * the following entries, so there are no tombstones.
 */
#include "mfsfuse/wire/name_set.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define SIZE_MIN 16u
#define SIZE_MAX_SLOTS 262144u

/* Hashes must be long, because removing a name also removes any other name with the same hash. */
static uint64_t nameset_hash(const char *name)
{
	const uint64_t h = XXH3_64bits(name, strlen(name));

	return h ? h : 1;
}

/* Returns the slot that holds @h, or the free slot where @h belongs. */
static uint32_t nameset_find_slot(const struct nameset *s, uint64_t h)
{
	uint32_t at = (uint32_t)h & (s->size - 1);

	while (s->slots[at] && s->slots[at] != h)
		at = (at + 1) & (s->size - 1);
	return at;
}

static bool nameset_grow(struct nameset *s)
{
	const uint32_t size = s->size ? s->size * 2 : SIZE_MIN;
	struct nameset n = {.size = size, .used = s->used};

	n.slots = size <= SIZE_MAX_SLOTS ? calloc(size, sizeof(*n.slots)) : NULL;
	if (!n.slots)
		return false;
	for (uint32_t i = 0; i < s->size; i++) {
		if (s->slots[i])
			n.slots[nameset_find_slot(&n, s->slots[i])] = s->slots[i];
	}
	free(s->slots);
	*s = n;
	return true;
}

void nameset_add(struct nameset *s, const char *name)
{
	const uint64_t h = nameset_hash(name);
	uint32_t at;

	if (s->all)
		return;
	if (s->used * 4 >= s->size * 3 && !nameset_grow(s)) {
		nameset_clear(s);
		s->all = true;
		return;
	}
	at = nameset_find_slot(s, h);
	s->used += !s->slots[at];
	s->slots[at] = h;
}

bool nameset_has(const struct nameset *s, const char *name)
{
	return s->all || (s->size && s->slots[nameset_find_slot(s, nameset_hash(name))]);
}

bool nameset_take(struct nameset *s, const char *name)
{
	uint32_t at, next;

	if (s->all || !s->size)
		return s->all;
	at = nameset_find_slot(s, nameset_hash(name));
	if (!s->slots[at])
		return false;
	s->slots[at] = 0;
	s->used--;
	/* Reinsert the following entries: the removed one may have displaced them. */
	for (next = (at + 1) & (s->size - 1); s->slots[next]; next = (next + 1) & (s->size - 1)) {
		const uint64_t h = s->slots[next];

		s->slots[next] = 0;
		s->slots[nameset_find_slot(s, h)] = h;
	}
	return true;
}

void nameset_clear(struct nameset *s)
{
	free(s->slots);
	*s = (struct nameset){.slots = NULL};
}
