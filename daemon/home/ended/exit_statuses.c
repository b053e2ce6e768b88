/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps exit statuses in an array, which it prunes and indexes anew when that is full. */
#include "daemon/home/ended/exit_statuses.h"

#include "common/cleanup.h"
#include "common/hash.h"
#include "common/user_count.h"

struct exit_statuses {
	struct exit_status *list; /* the oldest first */
	size_t count, capacity;
	/* A hash table of 2 * capacity positions, counted from 1; uthash would triple the memory.
	 */
	uint32_t *slots;
};

struct exit_statuses *exit_statuses_new(void)
{
	return calloc(1, sizeof(struct exit_statuses));
}

void exit_statuses_free(struct exit_statuses *t)
{
	if (!t)
		return;
	free(t->list);
	free(t->slots);
	free(t);
}

static uint32_t *slot_of(const struct exit_statuses *t, uint64_t job)
{
	for (uint64_t i = hash_words(HASH_START, &job, 1);; i++) {
		uint32_t *slot = &t->slots[i % (2 * t->capacity)];

		if (!*slot || t->list[*slot - 1].job == job)
			return slot;
	}
}

static bool has_expired(const struct exit_status *s, uint64_t now)
{
	return s->ended + (uint64_t)EXIT_STATUS_SECONDS < now;
}

static void prune(struct exit_statuses *t, unsigned int per_user, uint64_t now)
{
	struct user_count *counts = NULL;
	size_t first = t->count;

	for (size_t i = t->count; i-- > 0;)
		if (!has_expired(&t->list[i], now) && per_user &&
		    user_count_add(&counts, t->list[i].uid, per_user))
			t->list[--first] = t->list[i];
	t->count -= first;
	for (size_t i = 0; i < t->count; i++) {
		t->list[i] = t->list[first + i];
		user_count_remove(&counts, t->list[i].uid);
	}
}

/* Without memory the capacity stays as it is. */
static void resize(struct exit_statuses *t, size_t capacity)
{
	_cleanup_free_ uint32_t *slots = calloc(2 * capacity, sizeof(*slots));
	struct exit_status *list = slots ? reallocarray(t->list, capacity, sizeof(*list)) : NULL;

	if (!list)
		return;
	free(t->slots);
	t->slots = steal_ptr(slots);
	t->list = list;
	t->capacity = capacity;
}

static void make_room(struct exit_statuses *t, uint64_t now)
{
	unsigned int per_user = EXIT_STATUSES_PER_USER;

	do {
		prune(t, per_user, now);
		per_user /= 2;
	} while (t->count > EXIT_STATUSES_MAX);
	resize(t, t->count + t->count / 2 + 64);
	for (size_t i = 0; i < 2 * t->capacity; i++)
		t->slots[i] = 0;
	for (uint32_t i = 0; i < t->count; i++)
		*slot_of(t, t->list[i].job) = i + 1;
}

int exit_statuses_add(struct exit_statuses *t, const struct exit_status *s)
{
	if (t->count == t->capacity)
		make_room(t, s->ended);
	if (t->count == t->capacity)
		return -ENOMEM;
	t->list[t->count++] = *s;
	*slot_of(t, s->job) = (uint32_t)t->count;
	return 0;
}

const struct exit_status *exit_statuses_find(const struct exit_statuses *t, uint64_t job,
					     uint64_t now)
{
	const uint32_t position = t->count ? *slot_of(t, job) : 0;

	if (!position || has_expired(&t->list[position - 1], now))
		return NULL;
	return &t->list[position - 1];
}

const struct exit_status *exit_statuses_at(const struct exit_statuses *t, size_t i)
{
	return i < t->count ? &t->list[i] : NULL;
}

void exit_status_pack(struct packer *p, const struct exit_status *s)
{
	pack_u64(p, s->job);
	pack_u32(p, s->uid);
	pack_u32(p, s->ended);
	pack_u16(p, s->node);
	pack_u16(p, s->status);
	pack_u8(p, s->lost);
	pack_u8(p, s->timed_out);
}

bool exit_statuses_unpack(struct exit_statuses *t, struct unpacker *u)
{
	struct exit_status s;

	s.job = unpack_u64(u);
	s.uid = unpack_u32(u);
	s.ended = unpack_u32(u);
	s.node = unpack_u16(u);
	s.status = unpack_u16(u);
	s.lost = unpack_bool(u);
	s.timed_out = unpack_bool(u);
	return !u->failed && exit_statuses_add(t, &s) == 0;
}
