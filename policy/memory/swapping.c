/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets jobs take turns in memory, and keeps them from the owner's; see swapping.h. */
#include "policy/memory/swapping.h"

#include <sys/param.h>

enum {
	WINDOW_MS = 900,     /* over which the reads from swap are counted */
	SLOW_KIB = 256,      /* per second: a spinning disk thrashes at this rate */
	FAST_KIB = 32768,    /* per second: thrashing, even if most CPUs of the node have work */
	STALLED_LEAST = 100, /* see struct swap_view */
	ACTIVE_MS = 5000,    /* after its last work, for which a job keeps its memory */
	SETTLE_MS = 5000,    /* until a freeze has certainly stopped a job */
	GROWTH_MS = 5000,    /* the span over which a job's growth is measured */
	GROWTH_SPANS = 12,   /* for which the node keeps room for that growth */
	TURN_LEAST_MS = 600000,
	TURN_MS_PER_MIB = 200, /* a disk with 200 MB/s spends a twentieth of this on the change */
	CEILING_PERCENT = 40,  /* of the swap: jobs then have the larger part when it is full */
	FULL_PERCENT = 95,
};

uint32_t swapping_usable_mib(uint32_t total_mib, uint32_t free_mib)
{
	return free_mib - MIN(free_mib, total_mib / 5);
}

static void note_thrashing(struct swapping *s, const struct swap_view *w, int64_t now_ms)
{
	uint64_t rate;

	if (now_ms < s->counted_ms + WINDOW_MS)
		return;
	rate = (w->swapped_in_kib - MIN(w->swapped_in_kib, s->swapped_in_kib)) * 1000 /
	       (uint64_t)(now_ms - s->counted_ms);
	s->is_thrashing = s->counted_ms && rate >= SLOW_KIB &&
			  (rate >= FAST_KIB || !w->stalled || w->stalled >= STALLED_LEAST);
	s->has_thrashed |= s->is_thrashing;
	s->swapped_in_kib = w->swapped_in_kib;
	s->counted_ms = now_ms;
}

static uint32_t resident_mib(const struct tenant *t)
{
	return t->size_mib - MIN(t->size_mib, t->swapped_mib);
}

/* Returns the memory that the jobs have or can get without swapping the owner's programs. */
static uint64_t room_mib(const struct shortage_view *v, const struct swap_view *w)
{
	uint64_t room = w->ram_mib;

	for (size_t i = 0; i < v->count; i++)
		room += resident_mib(v->tenants[i]);
	return room;
}

static uint32_t growth_mib(const struct tenant *t)
{
	return t->size_mib - MIN(t->size_mib, t->growth.from_mib);
}

/* A job that waits keeps its last rate, because it will probably go on growing in its turn. */
static void note_growth(struct tenant *t, int64_t now_ms)
{
	if (t->awaits_turn) {
		t->growth.last_mib = MAX(t->growth.last_mib, growth_mib(t));
	} else if (t->growth.since_ms) {
		if (now_ms < t->growth.since_ms + GROWTH_MS)
			return;
		t->growth.last_mib = growth_mib(t);
	}
	t->growth.since_ms = now_ms;
	t->growth.from_mib = t->size_mib;
}

/* Jobs that grew side by side would each reach their full size in the swap. */
static uint64_t expected_mib(const struct tenant *t)
{
	return t->size_mib + (uint64_t)GROWTH_SPANS * MAX(t->growth.last_mib, growth_mib(t));
}

/* ------------------------------------------------------------------ the line */

static bool is_in_line(const struct tenant *t, int64_t now_ms)
{
	if (t->state == TENANT_FROZEN || t->is_held || t->is_leaving)
		return false;
	return t->awaits_turn || (t->size_mib >= SHORTAGE_SMALL_MIB &&
				  (t->is_busy || now_ms < t->busy_ms + ACTIVE_MS));
}

/* Like shortage_compare_urgency(), but a job keeps an overdue turn for a while. */
static int compare_claims(const struct tenant *a, const struct tenant *b, int64_t now_ms)
{
	const int kept = (now_ms < a->keeps_turn_ms) - (now_ms < b->keeps_turn_ms);

	return kept ? kept : shortage_compare_urgency(a, b);
}

/* Among equals, the one goes first that needs the least from the disk. */
static bool is_before(const struct tenant *a, const struct tenant *b, int64_t now_ms)
{
	if (compare_claims(a, b, now_ms))
		return compare_claims(a, b, now_ms) > 0;
	if (a->turn_ms != b->turn_ms)
		return a->awaits_turn ? a->turn_ms < b->turn_ms : a->turn_ms > b->turn_ms;
	return (uint64_t)resident_mib(a) * b->size_mib > (uint64_t)resident_mib(b) * a->size_mib;
}

/* Returns the first in line that waits, or that runs, and that this decision has not yet seen. */
static struct tenant *take_next(const struct shortage_view *v, bool waits)
{
	struct tenant *next = NULL;

	for (size_t i = 0; i < v->count; i++) {
		struct tenant *t = v->tenants[i];

		if (!t->is_seen && t->awaits_turn == waits && is_in_line(t, v->now_ms) &&
		    (!next || is_before(t, next, v->now_ms)))
			next = t;
	}
	if (next)
		next->is_seen = true;
	return next;
}

static void release(struct tenant *t, int64_t now_ms)
{
	t->awaits_turn = false;
	t->busy_ms = now_ms;
}

static void give_turn(struct tenant *t, int64_t now_ms)
{
	release(t, now_ms);
	t->turn_ms = now_ms;
}

/* The running jobs may never end, or be waiting for the job that has waited longest. */
static void give_overdue_turn(struct swapping *s, const struct shortage_view *v)
{
	struct tenant *longest = NULL;
	int64_t patience_ms;

	for (size_t i = 0; i < v->count; i++) {
		struct tenant *t = v->tenants[i];

		if (t->awaits_turn && is_in_line(t, v->now_ms) &&
		    (!longest || t->frozen_ms < longest->frozen_ms))
			longest = t;
	}
	if (!longest)
		return;
	patience_ms = MAX(TURN_LEAST_MS, (int64_t)longest->size_mib * TURN_MS_PER_MIB);
	if (v->now_ms < MAX(longest->frozen_ms, s->turned_ms) + patience_ms)
		return;
	give_turn(longest, v->now_ms);
	longest->keeps_turn_ms = v->now_ms + patience_ms / 4;
	s->turned_ms = v->now_ms;
}

/* Returns true if any job still waits. */
static bool release_thawed(const struct shortage_view *v)
{
	bool any = false;

	for (size_t i = 0; i < v->count; i++) {
		struct tenant *t = v->tenants[i];

		/* Its user has frozen it too, or its guest has thawed it for a signal. */
		if (t->awaits_turn && !t->is_leaving &&
		    (t->is_held || (t->is_busy && v->now_ms >= t->frozen_ms + SETTLE_MS)))
			give_turn(t, v->now_ms);
		t->is_seen = false;
		any |= t->awaits_turn;
	}
	return any;
}

/* The jobs that run after this decision. */
struct runners {
	const struct tenant *first;
	uint64_t expected_mib;
	uint32_t largest_mib;
};

static void add_runner(struct runners *r, const struct tenant *t, bool is_first)
{
	r->first = is_first ? t : r->first;
	r->expected_mib += expected_mib(t);
	r->largest_mib = MAX(r->largest_mib, t->size_mib);
}

/* A job that has stopped while it grew may be like the largest one that runs. */
static bool fits_beside(const struct runners *r, const struct tenant *t, uint64_t room)
{
	const uint64_t needed = MIN(expected_mib(t), MAX(t->size_mib, r->largest_mib));

	return t->size_mib < SHORTAGE_SMALL_MIB || r->expected_mib + needed <= room;
}

void swapping_decide(struct swapping *s, const struct shortage_view *v, const struct swap_view *w)
{
	const uint64_t room = room_mib(v, w), floor = shortage_floor_mib(v->total_mib);
	struct runners r = {0};
	struct tenant *t;

	note_thrashing(s, w, v->now_ms);
	for (size_t i = 0; i < v->count; i++)
		note_growth(v->tenants[i], v->now_ms);
	if (!release_thawed(v) && !s->is_thrashing)
		return;
	while ((t = take_next(v, false))) {
		if (r.first && s->is_thrashing && r.expected_mib + t->size_mib + floor > room) {
			t->awaits_turn = true;
			t->frozen_ms = v->now_ms;
			continue;
		}
		if (!r.first)
			t->turn_ms = v->now_ms;
		add_runner(&r, t, !r.first);
	}
	while ((t = take_next(v, true))) {
		const bool fits = r.first && fits_beside(&r, t, room - MIN(room, floor * 5 / 4));

		if (r.first && !fits && compare_claims(t, r.first, v->now_ms) <= 0)
			continue;
		add_runner(&r, t, !fits);
		/* A job that only fills a gap is the first to wait again. */
		if (fits)
			release(t, v->now_ms);
		else
			give_turn(t, v->now_ms);
	}
	give_overdue_turn(s, v);
}

uint64_t swapping_ceiling_mib(const struct swapping *s, const struct shortage_view *v,
			      const struct swap_view *w)
{
	const uint64_t room = room_mib(v, w), floor = shortage_floor_mib(v->total_mib);
	bool is_needed = s->has_thrashed || w->used_percent >= CEILING_PERCENT;

	for (size_t i = 0; i < v->count; i++)
		is_needed |= v->tenants[i]->state == TENANT_UNBOUNDED;
	if (!is_needed || w->used_percent >= FULL_PERCENT)
		return 0;
	/*
	 * Jobs that run together must fit well below it, or the ceiling would make them thrash.
	 * Small jobs must not pay for a shortage that the owner has caused.
	 */
	return MAX(room, 2 * floor) - floor / 2;
}
