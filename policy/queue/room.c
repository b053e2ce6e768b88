/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Grants the room of a node. The first wish that fits gets it, unless that would delay the head:
 * the first of the wishes for which this node gathers room.
 */
#include "policy/queue/room.h"

#include <float.h>

#include "common/array.h"
#include "policy/queue/gather.h"
#include "policy/queue/tree.h"
#include "policy/random.h"

#define GRANTS_MAX 4096u
#define USERS_MAX 1024u /* beyond that, users without wishes are forgotten at once */
#define WAITED_MAX_MS (UINT64_C(1) << 48)
#define CROSSING_MS 1000    /* wishes may not yet reflect a grant of this age */
#define HELD_USE_S 60.0     /* a CPU that a user holds counts as used for this long */
#define PATIENCE_MS 10000   /* until the head has waited so long, any job may fill a gap */
#define OVERDUE_MS 14400000 /* after gathering for so long, it overtakes other users */
#define LONG_JOB_S 3600u
#define SHORT_JOB_S 900u
#define EVICT_AFTER_MS 2000
#define CLAIM_MS 60000        /* room that evictions free is kept for their job */
#define PARK_TRIES 4u         /* then home had better try another node */
#define BACK_OFF_MS 4000      /* doubles with each plan that fails, */
#define BACK_OFF_DOUBLINGS 6u /* up to about four minutes */

struct user {
	struct tree link;
	uint32_t uid;
	uint32_t wishes;
	double seen;      /* recent use of this node */
	double use;       /* all that counts for its turn */
	int64_t since_ms; /* of its oldest wish */
};

struct entry {
	struct wish wish; /* its count falls with each grant */
	uint32_t home;
	struct user *user;
	int64_t since_ms, told_ms, reserved_ms;
	double use;         /* of its user, as it counts for this wish */
	uint32_t evictions; /* plans that were begun for it */
	int64_t evicted_ms; /* when the last one was */
};

struct promise {
	struct grant grant;
	uint32_t home;
	int64_t at_ms;
	uint64_t cards;
	bool is_crossing; /* wishes have come since */
};

struct room {
	struct entry *entries;
	size_t entry_count, entry_capacity;
	struct promise *promises;
	size_t promise_count, promise_capacity;
	struct release *releases; /* scratch */
	size_t release_capacity;
	struct tree *users;
	struct random random;
	uint64_t next_serial;
	int64_t use_ms;
	struct evictions plan; /* what remains to be ordered */
	uint64_t plan_job;
};

/* The room derives these numbers from a view and its grants. */
struct survey {
	const struct room_view *view;
	struct space free;
	struct space soon;      /* free when the holders that are leaving have left */
	struct space reachable; /* free when the jobs of the queue have ended too */
	int64_t guest_places;
	uint64_t free_cards;
	struct entry *first, *head;
	const struct entry *card_head; /* the first for which the node gathers GPUs */
	struct gap gap;                /* before the head */
	bool is_self_blocked;
};

#define USER(t) TREE_OWNER(t, struct user, link)

static int users_by_uid(const struct tree *a, const struct tree *b)
{
	return COMPARE(USER(a)->uid, USER(b)->uid);
}

static struct user *find_user(const struct room *r, uint32_t uid)
{
	const struct user key = {.uid = uid};
	struct tree *found = tree_find(r->users, &key.link, users_by_uid);

	return found ? USER(found) : NULL;
}

static struct user *get_user(struct room *r, uint32_t uid)
{
	struct user *u = find_user(r, uid);

	if (u)
		return u;
	u = malloc(sizeof(*u));
	if (!u)
		return NULL;
	*u = (struct user){.link.weight = (uint32_t)random_next(&r->random), .uid = uid};
	tree_add(&r->users, &u->link, users_by_uid);
	return u;
}

static void drop_user(struct room *r, struct user *u)
{
	tree_remove(&r->users, &u->link, users_by_uid);
	free(u);
}

struct room *room_new(uint64_t first_serial)
{
	struct room *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	r->next_serial = first_serial;
	random_seed(&r->random, first_serial);
	return r;
}

struct room *room_free(struct room *r)
{
	if (!r)
		return NULL;
	while (r->users)
		drop_user(r, USER(r->users));
	free(r->entries);
	free(r->promises);
	free(r->releases);
	free(r);
	return NULL;
}

/* Drops the entries of @home among the first @count. */
static void drop_entries(struct room *r, uint32_t home, size_t count)
{
	for (size_t i = count; i-- > 0;) {
		struct entry *e = &r->entries[i];

		if (e->home != home)
			continue;
		if (!--e->user->wishes && tree_size(r->users) > USERS_MAX)
			drop_user(r, e->user);
		*e = r->entries[--r->entry_count];
	}
}

/* A job for which the node goes on gathering keeps its history. */
static void inherit(struct room *r, uint32_t home, size_t old_count)
{
	for (size_t i = 0; i < old_count; i++) {
		const struct entry *old = &r->entries[i];

		if (old->home != home || !old->wish.reserves)
			continue;
		for (size_t k = old_count; k < r->entry_count; k++) {
			struct entry *e = &r->entries[k];

			if (e->wish.job != old->wish.job)
				continue;
			e->use = old->use;
			e->reserved_ms = old->reserved_ms;
			e->evictions = old->evictions;
			e->evicted_ms = old->evicted_ms;
		}
	}
}

static int add_entry(struct room *r, int64_t now_ms, uint32_t home, const struct wish *w,
		     bool has_use)
{
	struct entry e = {
		.wish = *w,
		.home = home,
		.user = get_user(r, w->need.uid),
		.since_ms = now_ms - (int64_t)MIN(w->waited_ms, WAITED_MAX_MS),
		.told_ms = now_ms,
		.reserved_ms = now_ms,
		.use = DBL_MAX,
	};

	e.wish.use = has_use && w->use > 0 ? fmin(w->use, USE_MAX) : 0;
	for (size_t i = 0; i < r->promise_count; i++)
		if (r->promises[i].home == home && r->promises[i].grant.job == w->job)
			e.wish.reserves = false;
	if (!e.user || ARRAY_APPEND(r->entries, r->entry_capacity, r->entry_count, e) < 0)
		return -ENOMEM;
	e.user->wishes++;
	return 0;
}

int room_set_wishes(struct room *r, int64_t now_ms, uint32_t home, const struct wish *wishes,
		    size_t count)
{
	const size_t old_count = r->entry_count;
	int result = 0;

	for (size_t i = 0; i < MIN(count, WISHES_MAX) && !result; i++) {
		size_t first = 0;

		/* All wishes of a user carry the same use, which must count once. */
		while (wishes[first].need.uid != wishes[i].need.uid)
			first++;
		result = add_entry(r, now_ms, home, &wishes[i], first == i);
	}
	inherit(r, home, old_count);
	drop_entries(r, home, old_count);
	for (size_t i = 0; i < r->promise_count; i++)
		if (r->promises[i].home == home)
			r->promises[i].is_crossing = true;
	return result;
}

void room_forget_home(struct room *r, uint32_t home)
{
	drop_entries(r, home, r->entry_count);
	for (size_t i = r->promise_count; i-- > 0;)
		if (r->promises[i].home == home)
			r->promises[i] = r->promises[--r->promise_count];
}

bool room_release(struct room *r, uint32_t home, uint64_t serial)
{
	for (size_t i = 0; i < r->promise_count; i++) {
		if (r->promises[i].home == home && r->promises[i].grant.serial == serial) {
			r->promises[i] = r->promises[--r->promise_count];
			return true;
		}
	}
	return false;
}

bool room_is_idle(const struct room *r)
{
	return !r->entry_count && !r->promise_count;
}

static uint32_t clamp(int64_t n)
{
	return (uint32_t)MAX(0, MIN(n, UINT32_MAX));
}

uint32_t room_granted_mib(const struct room *r)
{
	int64_t mib = 0;

	for (size_t i = 0; i < r->promise_count; i++)
		mib += r->promises[i].grant.need.memory_mib;
	return clamp(mib);
}

static void update_use(struct room *r, const struct room_view *v)
{
	const int64_t passed_ms = MAX(0, v->now_ms - r->use_ms);
	const double decay = use_decay(passed_ms);

	r->use_ms = v->now_ms;
	for (uint32_t i = tree_size(r->users); i-- > 0;) {
		struct user *u = USER(tree_at(r->users, i));

		u->seen *= decay;
		u->use = u->seen;
		u->since_ms = INT64_MAX;
		if (!u->wishes && u->seen < USE_OF_START / 2)
			drop_user(r, u);
	}
	for (size_t i = 0; i < v->holder_count; i++) {
		const struct holder *h = &v->holders[i];
		const double cpus = (double)holder_space(h).cpus;
		const double used = cpus * (double)MIN(passed_ms, h->here_ms) / 1000;
		struct user *u = find_user(r, h->need.uid);

		if (!u)
			continue;
		u->seen += used;
		u->use += used + cpus * HELD_USE_S;
	}
	for (size_t i = 0; i < r->promise_count; i++) {
		const struct need *need = &r->promises[i].grant.need;
		struct user *u = find_user(r, need->uid);

		if (u)
			u->use += need->cpus * HELD_USE_S;
	}
	for (size_t i = 0; i < r->entry_count; i++) {
		const struct entry *e = &r->entries[i];

		e->user->since_ms = MIN(e->user->since_ms, e->since_ms);
		if (e->wish.use > 0)
			e->user->use += e->wish.use * use_decay(v->now_ms - e->told_ms);
	}
	/* Otherwise the small jobs that its user starts elsewhere would hold a large job back. */
	for (size_t i = 0; i < r->entry_count; i++) {
		struct entry *e = &r->entries[i];

		e->use = e->wish.reserves ? fmin(e->use * decay, e->user->use) : e->user->use;
	}
}

/* True if no other user of its rank may take the room that comes free. */
static bool has_claim(const struct entry *e, int64_t now_ms)
{
	if (!e->wish.reserves)
		return false;
	/* Early wishes would claim in another order on each node, and keep all of them idle. */
	return (e->wish.count && now_ms - e->reserved_ms >= OVERDUE_MS) ||
	       (e->evictions && now_ms - e->evicted_ms < CLAIM_MS);
}

static bool is_before(const struct entry *a, const struct entry *b, int64_t now_ms)
{
	if (!b)
		return true;
	if (a->wish.need.rank != b->wish.need.rank)
		return a->wish.need.rank > b->wish.need.rank;
	if (a->user == b->user && a->wish.need.priority != b->wish.need.priority)
		return a->wish.need.priority > b->wish.need.priority;
	if (has_claim(a, now_ms) != has_claim(b, now_ms))
		return has_claim(a, now_ms);
	if (has_claim(a, now_ms) && a->reserved_ms != b->reserved_ms)
		return a->reserved_ms < b->reserved_ms;
	if (a->user != b->user && a->use != b->use)
		return a->use < b->use;
	if (a->user->since_ms != b->user->since_ms)
		return a->user->since_ms < b->user->since_ms;
	if (a->user != b->user)
		return a->user->uid < b->user->uid;
	if (a->wish.resumes != b->wish.resumes)
		return a->wish.resumes;
	return a->since_ms != b->since_ms ? a->since_ms < b->since_ms : a->wish.job < b->wish.job;
}

/* An early head may be waiting for a node that @e holds, so @e must not wait for that head. */
static bool passes(const struct entry *e, const struct entry *head, int64_t now_ms)
{
	return !head || is_before(e, head, now_ms) || (e->wish.resumes && !head->wish.count);
}

static bool has_cards(const struct room_view *v, uint64_t cards, const struct need *need)
{
	return !need->gpus || cards_choose(v->cards, cards, need);
}

/* True if @e would get a grant once the jobs of the queue have ended. */
static bool is_possible(const struct survey *s, const struct entry *e)
{
	const struct node_facts *self = s->view->self;

	if ((!e->wish.count && !e->wish.reserves) || !is_open_to(self, e->home, &e->wish.need))
		return false;
	if (e->home != self->node && s->guest_places <= 0)
		return false;
	if (!e->wish.need.memory_mib && (self->flags & NODE_MEMORY_LOW))
		return false;
	return has_space(s->reachable, &e->wish.need) &&
	       has_cards(s->view, UINT64_MAX, &e->wish.need);
}

/* Returns the free GPUs that @e may have. Jobs with few of them must not starve one with many. */
static uint64_t cards_for(const struct survey *s, const struct entry *e)
{
	const struct entry *head = s->card_head;
	const int64_t now_ms = s->view->now_ms;

	if (!e->wish.need.gpus || !head || head == e || now_ms - head->since_ms < PATIENCE_MS ||
	    passes(e, head, now_ms))
		return s->free_cards;
	return s->free_cards & ~cards_of_model(s->view->cards, head->wish.need.gpu_model);
}

/* The node gathers no CPUs for a job that waits for GPUs. */
static bool is_eligible(const struct survey *s, const struct entry *e)
{
	return is_possible(s, e) && has_cards(s->view, cards_for(s, e), &e->wish.need);
}

static struct release release_of(const struct need *need, struct space space)
{
	return (struct release){need->limit_s ? need->limit_s : GATHER_NEVER, space};
}

static struct gap find_gap(struct room *r, const struct survey *s)
{
	const struct room_view *v = s->view;
	const struct need *head = &s->head->wish.need;
	size_t count = 0;

	if (has_space(s->soon, head) ||
	    ARRAY_RESERVE(r->releases, r->release_capacity, v->holder_count + r->promise_count) < 0)
		return (struct gap){s->head->wish.count ? 0 : GATHER_NEVER,
				    space_minus(s->soon, need_space(head))};
	for (size_t i = 0; i < v->holder_count; i++)
		if (!v->holders[i].is_leaving)
			r->releases[count++] =
				release_of(&v->holders[i].need, holder_space(&v->holders[i]));
	for (size_t i = 0; i < r->promise_count; i++) {
		const struct need *need = &r->promises[i].grant.need;

		r->releases[count++] = release_of(need, need_space(need));
	}
	return gather_gap(head, s->soon, r->releases, count);
}

/* True if long jobs of the head's own user are in its way. That user could keep it so for ever. */
static bool is_self_blocked(const struct survey *s)
{
	const struct need *head = &s->head->wish.need;
	struct space left = s->reachable;

	for (size_t i = 0; i < s->view->holder_count; i++) {
		const struct holder *h = &s->view->holders[i];

		if (h->need.uid == head->uid && h->need.cpus && !h->is_leaving &&
		    (!h->need.limit_s || h->need.limit_s > LONG_JOB_S))
			left = space_minus(left, holder_space(h));
	}
	return !has_space(left, head);
}

static struct survey measure(const struct room *r, const struct room_view *v)
{
	struct survey s = {.view = v, .guest_places = v->guest_places};
	struct space leaving = {0}, queued = {0};
	int64_t tasks = v->owner_tasks;

	for (size_t i = 0; i < v->holder_count; i++) {
		const struct holder *h = &v->holders[i];

		if (h->need.cpus)
			queued = space_plus(queued, holder_space(h));
		else
			tasks += h->demand;
		if (h->is_leaving)
			leaving = space_plus(leaving, holder_space(h));
	}
	s.reachable.cpus = whole_cpus(v->self) - busy_cpus(tasks);
	s.reachable.mib = MIN(v->memory_mib, v->free_memory_mib + queued.mib);
	s.free = (struct space){s.reachable.cpus - queued.cpus, v->free_memory_mib};
	s.free_cards = v->cards ? v->cards->present & ~v->held_cards : 0;
	for (size_t i = 0; i < r->promise_count; i++) {
		s.free_cards &= ~r->promises[i].cards;
		s.free = space_minus(s.free, need_space(&r->promises[i].grant.need));
		s.guest_places -= r->promises[i].home != v->self->node;
	}
	s.soon = space_plus(s.free, leaving);
	return s;
}

static struct survey survey(struct room *r, const struct room_view *v)
{
	struct survey s = measure(r, v);

	update_use(r, v);
	for (size_t i = 0; i < r->entry_count; i++) {
		const struct entry *e = &r->entries[i];

		if (e->wish.need.gpus && e->wish.reserves && is_possible(&s, e) &&
		    is_before(e, s.card_head, v->now_ms))
			s.card_head = e;
	}
	for (size_t i = 0; i < r->entry_count; i++) {
		struct entry *e = &r->entries[i];

		if (!is_eligible(&s, e))
			continue;
		if (is_before(e, s.first, v->now_ms))
			s.first = e;
		if (e->wish.reserves && is_before(e, s.head, v->now_ms))
			s.head = e;
	}
	if (s.head) {
		s.gap = find_gap(r, &s);
		s.is_self_blocked = is_self_blocked(&s);
	}
	return s;
}

/* True if a job may start although the head goes before it. */
static bool is_gap_filler(const struct survey *s, const struct need *need)
{
	const int64_t waited_ms = s->view->now_ms - s->head->since_ms;
	const struct need *head = &s->head->wish.need;

	if (has_space(s->gap.spare, need))
		return true;
	if (s->head->evictions && has_claim(s->head, s->view->now_ms))
		return false;
	if (s->is_self_blocked && need->uid != head->uid && need->rank == head->rank)
		return true;
	/* Jobs that fill the gaps on its nodes in turn could hold an early head up for ever. */
	if (!s->head->wish.count &&
	    (need->limit_s > SHORT_JOB_S || s->view->now_ms - s->head->reserved_ms >= OVERDUE_MS))
		return false;
	if (s->gap.length_s != GATHER_NEVER)
		return need->limit_s && need->limit_s <= s->gap.length_s;
	/* Nobody knows when the head can start. Such a job at most doubles its wait. */
	if (need->limit_s && need->limit_s <= waited_ms / 1000)
		return true;
	return waited_ms < PATIENCE_MS && !is_more_urgent(head, need);
}

/* True if grants for all jobs of @e may have been on their way when home counted the jobs. */
static bool is_served(const struct room *r, const struct entry *e, int64_t now_ms)
{
	uint32_t count = 0;

	for (size_t i = 0; i < r->promise_count; i++) {
		const struct promise *p = &r->promises[i];

		count += p->is_crossing && p->home == e->home && now_ms - p->at_ms < CROSSING_MS &&
			 is_same_need(&p->grant.need, &e->wish.need);
	}
	return count >= e->wish.count;
}

static struct entry *choose(const struct room *r, const struct survey *s)
{
	const int64_t now_ms = s->view->now_ms;
	struct entry *best = NULL;

	for (size_t i = 0; i < r->entry_count; i++) {
		struct entry *e = &r->entries[i];

		if (!e->wish.count || !has_space(s->free, &e->wish.need) || !is_eligible(s, e) ||
		    !is_before(e, best, now_ms))
			continue;
		if (e == s->head || passes(e, s->head, now_ms) || is_gap_filler(s, &e->wish.need))
			best = e;
	}
	return best;
}

static bool grant(struct room *r, const struct survey *s, struct entry *e, struct room_action *ret)
{
	const int64_t now_ms = s->view->now_ms;
	const struct promise p = {
		.grant = {MAX(r->next_serial, 1), e->wish.job, e->wish.need},
		.home = e->home,
		.at_ms = now_ms,
		.cards = cards_choose(s->view->cards, cards_for(s, e), &e->wish.need),
	};

	/* The room waits for home's answer, because the next wish would take it out of turn. */
	if (is_served(r, e, now_ms))
		return false;
	if (r->promise_count == GRANTS_MAX ||
	    ARRAY_APPEND(r->promises, r->promise_capacity, r->promise_count, p) < 0)
		return false;
	r->next_serial = p.grant.serial + 1;
	e->wish.count--;
	e->wish.reserves = false;
	e->user->seen += USE_OF_START;
	*ret = (struct room_action){.kind = ROOM_GRANT, .node = e->home, .grant = p.grant};
	return true;
}

static bool find_evictions(const struct survey *s, const struct entry *e, bool parks,
			   struct evictions *plan)
{
	const struct eviction_query q = {s->view, &e->wish.need, s->soon, e->evictions, parks};

	return gather_evictions(&q, plan);
}

static void plan_evictions(struct room *r, const struct survey *s)
{
	const int64_t now_ms = s->view->now_ms;
	struct entry *e = s->head;
	bool parks;

	if (!e || now_ms - e->since_ms < EVICT_AFTER_MS || has_space(s->soon, &e->wish.need))
		return;
	if (e->evictions &&
	    now_ms - e->evicted_ms < BACK_OFF_MS << MIN(e->evictions - 1, BACK_OFF_DOUBLINGS))
		return;
	/*
	 * Moves go first, since their jobs run on. But targets may refuse them. An early wish parks
	 * nobody, because its job may not start for hours.
	 */
	parks = e->wish.count && e->evictions % 2;
	if (!find_evictions(s, e, parks, &r->plan) &&
	    (!e->wish.count || !find_evictions(s, e, !parks, &r->plan)))
		return;
	e->evictions++;
	e->evicted_ms = now_ms;
	r->plan_job = e->wish.job;
}

bool room_decide(struct room *r, const struct room_view *v, struct room_action *ret)
{
	const struct eviction *next;

	if (!r->plan.count) {
		const struct survey s = survey(r, v);
		struct entry *e = choose(r, &s);

		if (e)
			return grant(r, &s, e, ret);
		plan_evictions(r, &s);
	}
	if (!r->plan.count)
		return false;
	next = &r->plan.list[--r->plan.count];
	*ret = (struct room_action){
		.kind = next->target ? ROOM_MOVE : ROOM_PARK,
		.node = next->target,
		.grant.job = r->plan_job,
		.holder = next->holder,
	};
	return true;
}

bool room_admits(struct room *r, const struct room_view *v, const struct need *need)
{
	const struct survey s = survey(r, v);
	struct need wanted = *need;

	/* Jobs outside the queue may share CPUs, but not those that somebody waits for. */
	if (!need->cpus && !s.head && !r->promise_count)
		return need->memory_mib <= s.free.mib;
	wanted.cpus = MAX(need->cpus, 1);
	return has_space(s.free, &wanted) && (!s.head || has_space(s.gap.spare, &wanted));
}

uint64_t room_cards(const struct room *r, const struct room_view *v, uint32_t home, uint64_t serial,
		    const struct need *need)
{
	uint64_t free = measure(r, v).free_cards;

	for (size_t i = 0; i < r->promise_count; i++)
		if (r->promises[i].home == home && r->promises[i].grant.serial == serial)
			free = r->promises[i].cards & ~v->held_cards;
	return cards_choose(v->cards, free, need);
}

struct room_report room_report(struct room *r, const struct room_view *v)
{
	const struct survey s = survey(r, v);
	struct room_report report = {
		.cpus = clamp(whole_cpus(v->self)),
		.free_cpus = clamp(s.free.cpus),
		.memory_mib = v->memory_mib,
		.free_memory_mib = clamp(s.free.mib),
		.fixed_cpus = clamp(whole_cpus(v->self) - s.reachable.cpus),
		.fixed_mib = clamp(v->memory_mib - s.reachable.mib),
		.free_cards = s.free_cards,
	};
	struct evictions plan;

	if (!s.first)
		return report;
	report.next_job = s.first->wish.job;
	report.next_uid = s.first->wish.need.uid;
	report.can_park =
		s.first->evictions <= PARK_TRIES && find_evictions(&s, s.first, true, &plan);
	return report;
}
