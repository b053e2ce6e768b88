/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Rations the last free memory of a node; see shortage.h.
 *
 * Below the limit, each job that grows is frozen. The first of them in line, the head, goes on down
 * to the floor, which is half of the limit. The rest is for the programs that move and save jobs.
 * If the head is stuck there, another job is parked for it. If none can be, and none is likely to
 * end, the head takes its chance with the kernel.
 */
#include "policy/memory/shortage.h"

#include <sys/param.h>

#define LIMIT_LEAST_MIB 192u
#define CPU_MIB_PER_MS 4u
#define BUS_MIB_PER_MS 64u

enum {
	PAUSE_LEAST_MS = 5,
	QUIET_MS = 200,     /* without growth, after which the next job is thawed */
	TURN_MS = 2000,     /* after which it is thawed in any case */
	USHER_MS = 3000,    /* that balancing gets to move a job away */
	IDLE_MS = 20000,    /* without use of the CPU, after which a job is not expected to end */
	REFUSED_MS = 30000, /* for which the head waits for jobs that cannot be parked just now */
	WAIT_MS = 600000,   /* for which it waits for busy jobs, which may be waiting for it */
};

/* The numbers of one decision, in MiB. */
struct levels {
	uint32_t free, limit, floor;
	uint64_t room;     /* that the jobs have or can get */
	uint64_t promised; /* declared, but not taken yet */
	bool is_changing;  /* a job is coming or leaving */
};

static uint32_t limit_mib(uint32_t total_mib)
{
	return MIN(MAX(total_mib / 32, LIMIT_LEAST_MIB), total_mib / 4);
}

uint32_t shortage_floor_mib(uint32_t total_mib)
{
	return limit_mib(total_mib) / 2;
}

uint32_t shortage_pause_ms(uint32_t total_mib, uint32_t free_mib, uint32_t cpus)
{
	const uint32_t spare = free_mib - MIN(free_mib, shortage_floor_mib(total_mib));

	return MAX(spare / MIN(MAX(cpus, 1) * CPU_MIB_PER_MS, BUS_MIB_PER_MS), PAUSE_LEAST_MS);
}

bool shortage_is_near(uint32_t total_mib, uint32_t free_mib)
{
	return free_mib < 2 * limit_mib(total_mib);
}

static bool is_as_declared(const struct tenant *t)
{
	return t->need.memory_mib && t->size_mib <= t->need.memory_mib;
}

static bool is_held(const struct tenant *t)
{
	return t->is_held || t->awaits_turn;
}

static struct levels levels_of(const struct shortage_view *v)
{
	struct levels l = {.free = v->free_mib - MIN(v->free_mib, v->coming_mib),
			   .limit = limit_mib(v->total_mib),
			   .floor = shortage_floor_mib(v->total_mib),
			   .room = v->free_mib,
			   .is_changing = v->coming_mib > 0};

	for (size_t i = 0; i < v->count; i++) {
		const struct tenant *t = v->tenants[i];

		l.room += t->size_mib;
		l.promised += is_as_declared(t) ? t->need.memory_mib - t->size_mib : 0;
		l.is_changing |= t->is_leaving && t->size_mib >= SHORTAGE_SMALL_MIB;
	}
	return l;
}

/* ------------------------------------------------------------------ freezing */

static bool is_exempt(const struct tenant *t, const struct levels *l)
{
	return t->state == TENANT_UNBOUNDED ||
	       (is_as_declared(t) && l->free >= l->promised + l->floor / 2);
}

static bool may_grow(const struct tenant *t, const struct levels *l)
{
	/* Somebody else has thawed a frozen job that grows. */
	if (t->state == TENANT_FROZEN)
		return false;
	if (is_exempt(t, l) || t->size_mib < SHORTAGE_SMALL_MIB)
		return true;
	return l->free >= (t->state == TENANT_LEADS && !l->is_changing ? l->floor : l->limit);
}

static void freeze(struct tenant *t, int64_t now_ms)
{
	if (t->state != TENANT_FROZEN)
		t->frozen_ms = now_ms;
	t->state = TENANT_FROZEN;
	t->action = TENANT_FREEZE;
}

static void freeze_growers(struct shortage *s, const struct shortage_view *v,
			   const struct levels *l)
{
	/* The size of a job shows neither its files in memory nor its copies on write. */
	const bool is_sinking = l->free < l->floor && !l->is_changing &&
				v->now_ms >= s->grew_ms + QUIET_MS &&
				l->room + SHORTAGE_GROWTH_MIB <= s->room_mib;

	for (size_t i = 0; i < v->count; i++) {
		struct tenant *t = v->tenants[i];
		const bool grows = t->size_mib >= (uint64_t)t->base_mib + SHORTAGE_GROWTH_MIB;

		t->action = TENANT_KEEP;
		if (grows || t->size_mib < t->base_mib)
			t->base_mib = t->size_mib;
		if (grows)
			s->grew_ms = v->now_ms;
		if (t->is_busy)
			t->busy_ms = v->now_ms;
		if (t->state == TENANT_UNBOUNDED && l->free >= l->limit)
			t->state = TENANT_LEADS;
		if (is_held(t) && !t->is_leaving) {
			t->action = t->state == TENANT_FROZEN ? TENANT_THAW : TENANT_KEEP;
			t->state = TENANT_RUNS;
		} else if ((grows || (is_sinking && t->is_busy)) && !may_grow(t, l)) {
			s->stops_all |= t->state == TENANT_RUNS && v->free_mib < l->floor * 3 / 4;
			freeze(t, v->now_ms);
		}
	}
}

/* Each job takes some MiB before its growth shows, and many in a row would take all. */
static void freeze_all(const struct shortage_view *v, const struct levels *l)
{
	for (size_t i = 0; i < v->count; i++) {
		struct tenant *t = v->tenants[i];

		if (t->state != TENANT_FROZEN && !is_held(t) && !is_exempt(t, l))
			freeze(t, v->now_ms);
	}
}

/* ------------------------------------------------------------------ thawing */

int shortage_compare_urgency(const struct tenant *a, const struct tenant *b)
{
	if (a->need.rank != b->need.rank)
		return a->need.rank - b->need.rank;
	return a->need.uid == b->need.uid ? a->need.priority - b->need.priority : 0;
}

/* The larger job goes first, because it costs more to park. */
static bool is_before(const struct tenant *a, const struct tenant *b)
{
	if (shortage_compare_urgency(a, b))
		return shortage_compare_urgency(a, b) > 0;
	if (is_as_declared(a) != is_as_declared(b))
		return is_as_declared(a);
	return a->size_mib > b->size_mib;
}

static struct tenant *find_head(const struct shortage_view *v)
{
	struct tenant *head = NULL;

	for (size_t i = 0; i < v->count; i++) {
		struct tenant *t = v->tenants[i];

		if (t->state == TENANT_FROZEN && !t->is_leaving && (!head || is_before(t, head)))
			head = t;
	}
	return head;
}

/* Jobs go on one by one. Together they would share the memory, and none would get enough. */
static bool is_next_turn(const struct shortage *s, const struct levels *l, int64_t now_ms)
{
	return l->free >= 4 * l->limit || now_ms >= s->thawed_ms + TURN_MS ||
	       now_ms >= MAX(s->thawed_ms, s->grew_ms) + QUIET_MS;
}

static void thaw(struct shortage *s, const struct shortage_view *v, struct tenant *head,
		 enum tenant_state state)
{
	for (size_t i = 0; i < v->count; i++)
		if (v->tenants[i]->state != TENANT_FROZEN)
			v->tenants[i]->state = TENANT_RUNS;
	s->stops_all = false;
	head->state = state;
	head->action = TENANT_THAW;
	head->busy_ms = s->thawed_ms = v->now_ms;
}

/* ------------------------------------------------------------------ parking */

/* Includes the page tables, and the programs that restore the job. */
static uint64_t restore_mib(const struct tenant *t)
{
	return (uint64_t)t->size_mib * 9 / 8;
}

/* Returns what a parked job can count on, once jobs have all of @room_mib and the others end. */
static uint64_t attainable_mib(const struct shortage_view *v, uint64_t room_mib)
{
	const uint64_t safe = MIN(room_mib, v->total_mib) * 7 / 8;

	return safe - MIN(safe, v->reserve_mib);
}

/* A job may have declared more than will ever be free, and would then stay parked. */
static bool could_resume(const struct tenant *t, uint64_t attainable)
{
	return t->can_park && restore_mib(t) <= attainable &&
	       t->need.memory_mib <= attainable * 8 / 7;
}

/* A job that was growing asks for twice its size, so that it is parked a few times at most. */
static void park(struct tenant *t, const struct levels *l, uint64_t attainable)
{
	uint64_t wanted = restore_mib(t) + l->floor;

	if (is_as_declared(t))
		wanted = t->need.memory_mib;
	else if (t->state == TENANT_FROZEN)
		wanted = 2 * (uint64_t)t->size_mib + l->limit;
	t->action = TENANT_PARK;
	t->resume_mib = (uint32_t)MAX(MIN(wanted, attainable), restore_mib(t));
}

/* True if @head does better to wait for the end of @t than to have it parked. */
static bool is_awaited(const struct tenant *t, const struct tenant *head, int64_t now_ms)
{
	return t->state != TENANT_FROZEN && !is_held(t) && now_ms < t->busy_ms + IDLE_MS &&
	       now_ms < head->frozen_ms + WAIT_MS;
}

/* Finds the job that is parked for @head or, if that is NULL, for the node's owner. */
static struct tenant *find_victim(const struct shortage_view *v, const struct tenant *head,
				  uint64_t attainable)
{
	struct tenant *last = NULL;

	for (size_t i = 0; i < v->count; i++) {
		struct tenant *t = v->tenants[i];

		if (t == head || t->action != TENANT_KEEP || t->size_mib < SHORTAGE_SMALL_MIB ||
		    !could_resume(t, attainable))
			continue;
		if (head && shortage_compare_urgency(t, head) >= 0 &&
		    is_awaited(t, head, v->now_ms))
			continue;
		if (!last || is_before(last, t))
			last = t;
	}
	return last;
}

static bool has_hope(const struct shortage *s, const struct shortage_view *v,
		     const struct tenant *head)
{
	const bool may_retry = v->now_ms < MAX(head->frozen_ms + REFUSED_MS, s->left_ms + USHER_MS);

	for (size_t i = 0; i < v->count; i++) {
		const struct tenant *t = v->tenants[i];

		if (t != head && t->size_mib >= SHORTAGE_SMALL_MIB &&
		    (may_retry || is_awaited(t, head, v->now_ms)))
			return true;
	}
	return false;
}

/* True if the other jobs hold enough memory for their end to help @head. */
static bool has_rival(const struct shortage_view *v, const struct levels *l,
		      const struct tenant *head)
{
	return l->room - v->free_mib - head->size_mib >= l->limit;
}

static void relieve(struct shortage *s, const struct shortage_view *v, const struct levels *l,
		    struct tenant *head)
{
	const uint64_t here = attainable_mib(v, l->room);
	const uint64_t there = (uint64_t)head->elsewhere_mib * 3 / 4;
	struct tenant *victim = find_victim(v, head, here);
	const bool can_yield = could_resume(head, here);

	/* A more urgent job is parked only if the head itself cannot be. */
	if (victim && (shortage_compare_urgency(victim, head) <= 0 || !can_yield))
		park(victim, l, here);
	else if (has_hope(s, v, head))
		return;
	else if (can_yield && (victim || has_rival(v, l, head)))
		park(head, l, here);
	else if (there >= v->total_mib && could_resume(head, there))
		park(head, l, there);
	else
		thaw(s, v, head, TENANT_UNBOUNDED);
}

/* Parks a job if other programs have taken the memory. Returns false if it parks none. */
static bool yield_to_owner(const struct shortage *s, const struct shortage_view *v,
			   const struct levels *l)
{
	struct tenant *victim;

	if (l->is_changing || l->free >= l->floor || l->room + l->limit > s->most_room_mib)
		return false;
	victim = find_victim(v, NULL, attainable_mib(v, v->total_mib));
	if (!victim)
		return false;
	park(victim, l, attainable_mib(v, s->most_room_mib));
	return true;
}

void shortage_decide(struct shortage *s, const struct shortage_view *v)
{
	const struct levels l = levels_of(v);
	struct tenant *head;

	freeze_growers(s, v, &l);
	s->stops_all &= l.free < l.limit;
	if (s->stops_all)
		freeze_all(v, &l);
	s->room_mib = l.room;
	if (l.is_changing)
		s->left_ms = v->now_ms;
	else
		s->most_room_mib = MAX(s->most_room_mib, l.room);
	head = find_head(v);
	if (yield_to_owner(s, v, &l) || !head || head->action != TENANT_KEEP)
		return;
	if (l.free >= (l.is_changing ? l.limit : l.floor) + l.floor / 4) {
		if (is_next_turn(s, &l, v->now_ms))
			thaw(s, v, head, TENANT_LEADS);
	} else if (!l.is_changing && v->now_ms >= head->frozen_ms + USHER_MS) {
		relieve(s, v, &l, head);
	}
}
