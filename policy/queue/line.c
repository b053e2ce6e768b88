/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which nodes a home asks for room. After each change the line plans anew, but only for the
 * front of its backlog. A node gets a message if the plan differs from what the node was told.
 */
#include "policy/queue/line.h"

#include "common/array.h"
#include "policy/queue/backlog.h"
#include "policy/queue/rules.h"
#include "policy/random.h"

#define SPARE_NODES 7u   /* that a kind asks besides one for each job */
#define GAP_WISHES 8u    /* of WISHES_MAX are kept for jobs that seem to fit at once */
#define HOPE_MS 500      /* a new job asks only nodes that seem to have room, if there are any */
#define TICK_MS 900      /* a little less than the caller's second */
#define REFRESH_NODES 16 /* get news that is not urgent, in each second */
#define REPORT_MS 60000  /* for this long a report beats gossip that does not change */
#define MISS_MS 5000     /* gossip may send us to a full node once in this time, */
#define MISS_BURST 4     /* or so often in a row */
#define GATHER_S 600u    /* then another node gathers, for twice as long */
#define PART_MS 5000     /* a job that has taken one of its nodes should be back by then */
#define WEEK_MS 604800000
#define DAY_S 86400u

struct ask {
	struct kind *kind;
	uint32_t planned; /* jobs for which the node seems to have room */
	bool reserves;
	bool is_early; /* the job cannot take a grant here yet */
};

struct told {
	uint64_t kind, job;
	uint32_t count;
	bool reserves;
	double use;
};

struct node {
	struct node_facts facts;
	struct cards *cards;       /* NULL: not known */
	struct room_report report; /* all 0 until the first one comes */
	int64_t report_ms, told_ms;
	struct space free;      /* our best guess */
	struct space unplanned; /* what the plan leaves of that */
	bool is_doubtful;       /* @free is from gossip, and sleeping jobs may hold it */
	bool needs_answer;
	bool is_claimed; /* by a job that holds other nodes */
	double distance; /* see rank_nodes() */
	uint32_t gatherings;
	size_t ask_count, told_count;
	struct ask asks[WISHES_MAX];
	struct told told[WISHES_MAX];
};

struct line {
	uint32_t self;
	struct backlog *backlog;
	struct random random;
	struct node **nodes; /* a ring by number, which begins at @self */
	size_t node_count, node_capacity;
	int64_t now_ms, tick_ms;
	int64_t missed_until_ms;
	uint64_t away_job; /* has left the line to take one of its nodes */
	int64_t away_until_ms;

	bool has_plan;
	struct kind *front[FRONT_MAX];
	size_t front_count;
	struct node **roomy; /* nodes that seem to have a free CPU */
	size_t roomy_count, roomy_capacity;
	struct node **ranked; /* see rank_nodes() */
	size_t ranked_capacity;
	size_t next_node; /* the nodes before it know the plan */
};

static size_t position_of(const struct line *l, uint32_t node)
{
	size_t low = 0, high = l->node_count;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (l->nodes[middle]->facts.node - l->self < node - l->self)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct node *find_node(const struct line *l, uint32_t node)
{
	const size_t i = position_of(l, node);

	return i < l->node_count && l->nodes[i]->facts.node == node ? l->nodes[i] : NULL;
}

static int compare_numbers(const void *a, const void *b)
{
	return COMPARE(*(const uint32_t *)a, *(const uint32_t *)b);
}

static bool has_several_nodes(const struct kind *k)
{
	return k->first.further_nodes || k->first.held_count;
}

static struct space size_of(const struct node *n)
{
	return (struct space){whole_cpus(&n->facts),
			      n->report.cpus ? n->report.memory_mib : n->facts.mem_total};
}

static bool lacks_free_cards(const struct node *n, const struct need *need)
{
	return need->gpus && n->cards && n->report.cpus &&
	       !cards_choose(n->cards, n->report.free_cards, need);
}

/* True if gossip says that @n would take the jobs of @k when it is empty. */
static bool is_able(const struct line *l, const struct node *n, const struct kind *k)
{
	const struct space size = {whole_cpus(&n->facts),
				   MAX(n->facts.mem_total, n->report.memory_mib)};
	const struct line_request *rq = &k->first;

	if (!has_space(size, &rq->need) || !is_open_to(&n->facts, l->self, &rq->need))
		return false;
	if (rq->need.gpus && (!(n->facts.flags & NODE_HAS_GPUS) ||
			      (n->cards && !cards_choose(n->cards, UINT64_MAX, &rq->need))))
		return false;
	if (rq->resumes && (n->facts.flags & NODE_NO_MOVES))
		return false;
	if (rq->needs_home_cpu && (n->facts.flags & NODE_LESSER_CPU))
		return false;
	return !rq->allowed || bsearch(&n->facts.node, rq->allowed, rq->allowed_count,
				       sizeof(*rq->allowed), compare_numbers);
}

/* Likewise, but knows that @n may have reported less memory for jobs, or be held already. */
static bool is_candidate(const struct line *l, const struct node *n, const struct kind *k)
{
	for (uint32_t i = 0; i < k->first.held_count; i++)
		if (k->first.held[i] == n->facts.node)
			return false;
	return is_able(l, n, k) && has_space(size_of(n), &k->first.need);
}

static uint32_t highest_held(const struct kind *k)
{
	uint32_t highest = 0;

	for (uint32_t i = 0; i < k->first.held_count; i++)
		highest = MAX(highest, k->first.held[i]);
	return highest;
}

/*
 * Jobs that hold some of their nodes must not wait for each other in a circle. So a job takes a
 * node only if it could find all further ones above the highest that it has. Then nothing but
 * running jobs is in the way of the job with the highest node.
 */
static bool is_safe_to_hold(const struct line *l, const struct node *n, const struct kind *k)
{
	const uint32_t highest = MAX(highest_held(k), n->facts.node);
	uint32_t above = 0;

	for (size_t i = 0; i < l->node_count && above < k->first.further_nodes; i++)
		above += l->nodes[i]->facts.node > highest && is_candidate(l, l->nodes[i], k);
	return above == k->first.further_nodes;
}

static bool is_suitable(const struct line *l, const struct node *n, const struct kind *k)
{
	return is_candidate(l, n, k) && is_safe_to_hold(l, n, k);
}

static bool has_node(void *data, const struct kind *k)
{
	const struct line *l = data;

	for (size_t i = 0; i < l->node_count; i++)
		if (is_suitable(l, l->nodes[i], k))
			return true;
	return false;
}

struct line *line_new(uint32_t self, uint64_t seed)
{
	struct line *l = calloc(1, sizeof(*l));

	if (!l)
		return NULL;
	l->self = self;
	random_seed(&l->random, seed);
	l->backlog = backlog_new(seed, has_node, l);
	if (!l->backlog)
		return line_free(l);
	return l;
}

static void node_free(struct node *n)
{
	free(n->cards);
	free(n);
}

struct line *line_free(struct line *l)
{
	if (!l)
		return NULL;
	backlog_free(l->backlog);
	for (size_t i = 0; i < l->node_count; i++)
		node_free(l->nodes[i]);
	free(l->nodes);
	free(l->roomy);
	free(l->ranked);
	free(l);
	return NULL;
}

struct line_job *line_add(struct line *l, const struct line_request *rq)
{
	l->has_plan = false;
	if (rq->job == l->away_job)
		l->away_until_ms = 0;
	return backlog_add(l->backlog, rq);
}

void line_remove(struct line *l, struct line_job *j)
{
	l->has_plan = false;
	backlog_remove(l->backlog, j);
}

void line_note_use(struct line *l, int64_t now_ms, uint32_t uid, double cpu_seconds)
{
	backlog_note_use(l->backlog, now_ms, uid, cpu_seconds);
}

static struct node *get_node(struct line *l, uint32_t node)
{
	const size_t i = position_of(l, node);
	struct node *n = find_node(l, node);

	if (n)
		return n;
	if (ARRAY_RESERVE(l->nodes, l->node_capacity, l->node_count + 1) < 0 ||
	    ARRAY_RESERVE(l->roomy, l->roomy_capacity, l->node_count + 1) < 0 ||
	    ARRAY_RESERVE(l->ranked, l->ranked_capacity, l->node_count + 1) < 0)
		return NULL;
	n = calloc(1, sizeof(*n));
	if (!n)
		return NULL;
	memmove(l->nodes + i + 1, l->nodes + i, (l->node_count++ - i) * sizeof(struct node *));
	l->nodes[i] = n;
	return n;
}

int line_set_node(struct line *l, const struct node_facts *facts)
{
	struct node *n = get_node(l, facts->node);
	struct node_facts old;
	int64_t mib;

	if (!n)
		return -ENOMEM;
	old = n->facts;
	mib = size_of(n).mib;
	n->facts = *facts;
	/* A full node has a place as soon as a guest ends, so our wishes stay there. */
	if (facts->flags & NODE_FULL)
		n->facts.flags &= ~(uint32_t)NODE_NO_GUESTS;
	/* Only a node that has our wishes keeps its report up to date. */
	if (!n->told_count && (facts->jobs != old.jobs || l->now_ms - n->report_ms > REPORT_MS))
		n->report = (struct room_report){0};
	if (!n->report.cpus || (!n->told_count && !facts->jobs)) {
		n->free = idle_space(facts);
		if (facts->jobs != old.jobs || l->now_ms - n->told_ms > REPORT_MS)
			n->is_doubtful = facts->jobs && facts->jobs >= old.jobs;
	}
	if (old.flags != n->facts.flags || old.classes != facts->classes ||
	    old.cpus != facts->cpus || size_of(n).mib > mib)
		backlog_review(l->backlog);
	l->has_plan = false;
	return 0;
}

void line_set_cards(struct line *l, uint32_t node, const struct cards *c)
{
	struct node *n = find_node(l, node);

	if (!n || (n->cards && !memcmp(n->cards, c, sizeof(*c))))
		return;
	if (!n->cards)
		n->cards = malloc(sizeof(*c));
	if (n->cards)
		*n->cards = *c;
	backlog_review(l->backlog);
}

void line_forget_node(struct line *l, uint32_t node)
{
	const size_t i = position_of(l, node);

	if (!find_node(l, node))
		return;
	node_free(l->nodes[i]);
	memmove(l->nodes + i, l->nodes + i + 1, (--l->node_count - i) * sizeof(struct node *));
	l->has_plan = false;
}

void line_heard(struct line *l, int64_t now_ms, uint32_t node, const struct room_report *report)
{
	struct node *n = find_node(l, node);

	if (!n)
		return;
	if (report->memory_mib > size_of(n).mib)
		backlog_review(l->backlog);
	if (n->is_doubtful && n->free.cpus > 0)
		l->missed_until_ms = MIN(MAX(l->missed_until_ms, now_ms),
					 now_ms + (int64_t)MISS_BURST * MISS_MS) +
				     MISS_MS;
	n->report = *report;
	n->report_ms = now_ms;
	n->free = (struct space){report->free_cpus, report->free_memory_mib};
	n->is_doubtful = false;
	l->has_plan = false;
}

/* @k is the kind that is being planned. */
static bool has_wish_for(const struct node *n, const struct kind *k)
{
	return n->ask_count && n->asks[n->ask_count - 1].kind == k;
}

/* Adds @k to the plan for @n, unless that has @limit wishes. Returns true if @k is in the plan. */
static bool ask(struct node *n, struct kind *k, size_t limit)
{
	if (has_wish_for(n, k))
		return true;
	if (n->ask_count >= limit)
		return false;
	n->asks[n->ask_count++] = (struct ask){.kind = k};
	return true;
}

static const struct told *find_told(const struct node *n, const struct kind *k)
{
	for (size_t i = 0; i < n->told_count; i++)
		if (n->told[i].kind == k->id)
			return &n->told[i];
	return NULL;
}

/* Prefers a fast node, and then a full one, which leaves whole nodes to large jobs. */
static bool is_better_start(const struct node *a, const struct node *b)
{
	const double ratio = (a->facts.speed + 1.0) / (b->facts.speed + 1.0);

	if (ratio < 0.8 || ratio > 1.25)
		return ratio > 1;
	return a->unplanned.cpus < b->unplanned.cpus;
}

/* Returns the room that the plan has left on @n, without hyperthreads if @wants_cores. */
static struct space room_left(const struct node *n, bool wants_cores)
{
	return space_minus(n->unplanned,
			   (struct space){wants_cores ? extra_threads(&n->facts) : 0, 0});
}

/* Asks nodes that seem to have room now for @left jobs of @k. Returns how many find none. */
static int64_t ask_roomy_nodes(struct line *l, struct kind *k, int64_t left, bool wants_cores)
{
	const struct space each = need_space(&k->first.need);
	struct node **nodes = each.cpus ? l->roomy : l->nodes;
	const size_t count = each.cpus ? l->roomy_count : l->node_count;

	while (left > 0) {
		struct node *best = NULL;
		int64_t jobs;

		for (size_t i = 0; i < count; i++) {
			struct node *n = nodes[i];

			if (has_space(room_left(n, wants_cores), &k->first.need) &&
			    (n->ask_count < WISHES_MAX || has_wish_for(n, k)) &&
			    !lacks_free_cards(n, &k->first.need) &&
			    !(k->first.need.gpus && has_wish_for(n, k)) &&
			    (!best || is_better_start(n, best)) && is_suitable(l, n, k))
				best = n;
		}
		if (!best)
			break;
		jobs = MIN(left, best->unplanned.mib / each.mib);
		if (each.cpus)
			jobs = MIN(jobs, room_left(best, wants_cores).cpus / each.cpus);
		/* The plan does not count GPUs, so it hopes for one such job on each node. */
		if (k->first.need.gpus)
			jobs = 1;
		best->unplanned.cpus -= jobs * each.cpus;
		best->unplanned.mib -= jobs * each.mib;
		/* A node that has our wish and still keeps its room may be keeping it for others.
		 */
		if (!best->report.next_job || !find_told(best, k))
			left -= jobs;
		ask(best, k, WISHES_MAX);
		best->asks[best->ask_count - 1].planned += (uint32_t)jobs;
	}
	return left;
}

/* Whole cores fill first. Returns true if the nodes seem to have room for all jobs of @k. */
static bool ask_for_room(struct line *l, struct kind *k)
{
	const int64_t left = ask_roomy_nodes(l, k, k->count, true);

	if (ask_roomy_nodes(l, k, left, false) > 0) {
		k->exact_until_ms = 0;
		return false;
	}
	if (!k->exact_until_ms)
		k->exact_until_ms = l->now_ms + HOPE_MS;
	return true;
}

/*
 * A node grants its hyperthreads as readily as its cores. So while there is room for all jobs of @k
 * and they keep starting, such a node hears only of those that are planned for it.
 */
static bool is_exact(const struct line *l, const struct node *n, const struct kind *k)
{
	return extra_threads(&n->facts) && k->exact_until_ms && l->now_ms < k->exact_until_ms;
}

static uint32_t count_to_tell(const struct line *l, const struct node *n, const struct ask *a)
{
	if (has_several_nodes(a->kind))
		return !a->is_early;
	return a->planned && is_exact(l, n, a->kind) ? MIN(a->planned, a->kind->count)
						     : a->kind->count;
}

/* Asks the same busy nodes in each plan, so that a job starts the moment one of them has room. */
static void ask_busy_nodes(struct line *l, struct kind *k, uint32_t jobs_ahead)
{
	uint32_t left = k->count + SPARE_NODES;

	if (!k->first_asked)
		k->first_asked = 1 + random_below(&l->random, jobs_ahead + 1);
	for (size_t i = 0; i < l->node_count && left; i++) {
		struct node *n = l->nodes[(k->first_asked - 1 + i) % l->node_count];

		if (is_able(l, n, k) && !is_exact(l, n, k) && ask(n, k, WISHES_MAX - GAP_WISHES))
			left--;
	}
}

static bool fits_beside_fixed_load(const struct node *n, const struct kind *k)
{
	const struct space fixed = {n->report.fixed_cpus, n->report.fixed_mib};

	return has_space(space_minus(size_of(n), fixed), &k->first.need);
}

static bool is_able_to_gather(const struct line *l, const struct node *n, const struct kind *k)
{
	return is_suitable(l, n, k) && fits_beside_fixed_load(n, k);
}

/* Returns the share of the need that @n lacks, from 0 to 1. */
static double lack(const struct node *n, const struct kind *k)
{
	const struct space need = need_space(&k->first.need);
	const double cpus = need.cpus ? (double)n->free.cpus / (double)need.cpus : 1;

	if (lacks_free_cards(n, &k->first.need))
		return 1;
	return 1 - fmax(0, fmin(1, fmin(cpus, (double)n->free.mib / (double)need.mib)));
}

static bool is_ready_to_park(const struct node *n, const struct kind *k)
{
	const struct told *t = n->report.can_park ? find_told(n, k) : NULL;

	return t && t->job == n->report.next_job;
}

/* Returns the next node of the ring that can gather for @k, which may be the present one. */
static struct node *next_gatherer(const struct line *l, const struct kind *k)
{
	const size_t present = position_of(l, k->gatherer);

	for (size_t i = 1; i <= l->node_count; i++) {
		struct node *n = l->nodes[(present + i) % l->node_count];

		if (is_able_to_gather(l, n, k))
			return n;
	}
	return NULL;
}

static struct node *choose_gatherer(const struct line *l, struct kind *k)
{
	struct node *present = find_node(l, k->gatherer), *best = NULL;

	/* A job that never ends may be in the way there. */
	if (k->gathered_s >= GATHER_S << MIN(k->changes, 16)) {
		k->changes++;
		k->gathered_s = 0;
		return next_gatherer(l, k);
	}
	if (present && !is_able_to_gather(l, present, k))
		present = NULL;
	if (present && is_ready_to_park(present, k))
		return present;
	for (size_t i = 0; i < l->node_count; i++) {
		struct node *n = l->nodes[i];

		if (!has_wish_for(n, k) || !is_able_to_gather(l, n, k))
			continue;
		if (is_ready_to_park(n, k))
			return n;
		if (!present &&
		    (!best || lack(n, k) + n->gatherings < lack(best, k) + best->gatherings))
			best = n;
	}
	return present ? present : best;
}

/* Returns false if no node can gather room for @k. */
static bool ask_gatherer(struct line *l, struct kind *k)
{
	struct node *n = choose_gatherer(l, k);

	k->gatherer = 0;
	if (!n || !ask(n, k, WISHES_MAX))
		return false;
	k->gatherer = n->facts.node;
	n->asks[n->ask_count - 1].reserves = true;
	n->gatherings++;
	return true;
}

/* How far a node is from having room for a job with several nodes. */
enum distance { FREE, SEEMS_FREE, FREE_FOR_OTHERS, BUSY, BLOCKED };

static enum distance distance_of(const struct node *n, const struct kind *k)
{
	const struct line_request *rq = &k->first;

	if (is_ready_to_park(n, k))
		return FREE;
	if (!has_space(n->free, &rq->need) || lacks_free_cards(n, &rq->need) ||
	    (n->is_claimed && !rq->held_count))
		return fits_beside_fixed_load(n, k) ? BUSY : BLOCKED;
	if (n->report.next_job && n->report.next_job != rq->job)
		return FREE_FOR_OTHERS;
	return n->is_doubtful ? SEEMS_FREE : FREE;
}

static int compare_distances(const void *x, const void *y)
{
	const struct node *a = *(struct node *const *)x, *b = *(struct node *const *)y;

	return a->distance != b->distance ? COMPARE(a->distance, b->distance)
					  : COMPARE(a->facts.node, b->facts.node);
}

/*
 * Lists the nodes that @k may still take in l->ranked, the nearest first, and returns their number.
 * Busy ones get a new random order whenever the wait has doubled, because a job may never end.
 */
static size_t rank_nodes(struct line *l, const struct kind *k)
{
	const int64_t waited_s = MAX(0, l->now_ms - k->first.since_ms) / 1000;
	const uint64_t doublings = (uint64_t)ilogb(1 + (double)waited_s / GATHER_S);
	const uint32_t highest = highest_held(k);
	size_t count = 0;

	for (size_t i = 0; i < l->node_count; i++) {
		struct node *n = l->nodes[i];
		const enum distance distance = distance_of(n, k);
		struct random random;

		/* The job must not wait for a lower node; see is_safe_to_hold(). */
		if (!is_candidate(l, n, k) || (n->facts.node < highest && distance > SEEMS_FREE))
			continue;
		random_seed(&random,
			    k->first.job * 1000003 + n->facts.node * UINT64_C(64) + doublings);
		n->distance = distance + (distance >= BUSY ? random_unit(&random) : 0);
		l->ranked[count++] = n;
	}
	qsort(l->ranked, count, sizeof(struct node *), compare_distances);
	return count;
}

/*
 * Held room is lost to all other jobs. So the first job of @k sends early wishes to all nodes that
 * it needs, and takes them only when all have room, from the lowest up. Returns true if they
 * gather.
 */
static bool ask_several_nodes(struct line *l, struct kind *k, bool gathers)
{
	const struct line_request *rq = &k->first;
	const size_t count = (size_t)rq->further_nodes + 1;
	/* The last resort against starving is to hold nodes while others still have no room. */
	const bool is_overdue = gathers && l->now_ms - rq->since_ms >= WEEK_MS &&
				(rq->held_count || k->gathered_s >= DAY_S);
	const struct node *lowest;
	bool has_room = true, takes;

	k->gatherer = 0;
	if (rank_nodes(l, k) < count)
		return false;
	lowest = l->ranked[0];
	for (size_t i = 0; i < count; i++) {
		const struct node *n = l->ranked[i];

		has_room &= n->distance < BUSY && !n->is_doubtful;
		if (n->facts.node < lowest->facts.node)
			lowest = n;
	}
	takes = rq->held_count || ((has_room || is_overdue) && l->now_ms >= l->away_until_ms);
	k->has_lost_race = rq->held_count && !is_overdue && l->ranked[count - 1]->distance >= BUSY;
	for (size_t i = 0; i < count; i++) {
		struct node *n = l->ranked[i];

		if (!ask(n, k, gathers || takes ? WISHES_MAX : WISHES_MAX - GAP_WISHES))
			continue;
		n->asks[n->ask_count - 1].is_early = !takes || n != lowest;
		n->asks[n->ask_count - 1].reserves = gathers;
		n->is_claimed |= rq->held_count > 0;
	}
	if (gathers)
		k->gatherer = l->ranked[count - 1]->facts.node;
	return gathers;
}

static void clear_plan(struct line *l)
{
	const bool is_wary = l->missed_until_ms - l->now_ms > (int64_t)MISS_BURST * MISS_MS;

	l->roomy_count = l->next_node = 0;
	for (size_t i = 0; i < l->node_count; i++) {
		struct node *n = l->nodes[i];

		n->ask_count = n->gatherings = 0;
		n->is_claimed = false;
		n->unplanned = n->free;
		if (is_wary && n->is_doubtful)
			n->unplanned = (struct space){0};
		if (n->unplanned.cpus > 0)
			l->roomy[l->roomy_count++] = n;
	}
}

static void plan(struct line *l, int64_t now_ms)
{
	const int64_t passed_s = (now_ms - l->tick_ms + 1000 - TICK_MS) / 1000;
	const uint32_t counted_s = (uint32_t)MAX(0, MIN(passed_s, 60));
	uint32_t jobs_ahead = 0;
	bool is_served[FRONT_MAX] = {0}; /* by user: an earlier kind has a gatherer */
	uint32_t users[FRONT_MAX];

	l->now_ms = now_ms;
	if (passed_s > 0)
		l->tick_ms = now_ms;
	else if (l->has_plan)
		return;
	clear_plan(l);
	l->front_count = backlog_front(l->backlog, l->front, users);
	for (size_t i = 0; i < l->front_count; i++)
		if (l->front[i]->first.held_count)
			is_served[users[i]] |= ask_several_nodes(l, l->front[i], true);
	for (size_t i = 0; i < l->front_count; i++) {
		struct kind *k = l->front[i];
		bool has_room;

		if (has_several_nodes(k)) {
			k->gathered_s += is_served[users[i]] ? 0 : counted_s;
			if (!k->first.held_count)
				is_served[users[i]] |=
					ask_several_nodes(l, k, !is_served[users[i]]);
			continue;
		}
		has_room = ask_for_room(l, k);
		if (!has_room || k->first_asked || now_ms - k->first.since_ms >= HOPE_MS)
			ask_busy_nodes(l, k, jobs_ahead);
		if (!is_served[users[i]] && k->first_asked) {
			k->gathered_s += counted_s;
			is_served[users[i]] = ask_gatherer(l, k);
		} else {
			k->gatherer = 0;
		}
		jobs_ahead += k->count;
	}
	l->has_plan = true;
}

/* True if @n keeps room for a job that will be back in the line in a moment. */
static bool awaits_away_job(const struct line *l, const struct node *n)
{
	for (size_t i = 0; i < n->told_count && l->now_ms < l->away_until_ms; i++)
		if (n->told[i].job == l->away_job)
			return true;
	return false;
}

/* Each start changes a wish at many nodes. Most of them can do with the old one for a while. */
static bool has_news(const struct line *l, const struct node *n)
{
	const int64_t age_ms = l->now_ms - n->told_ms;
	const bool is_due = age_ms >= TICK_MS * (1 + (int64_t)l->node_count / REFRESH_NODES);

	if (!n->needs_answer && awaits_away_job(l, n))
		return false;
	if (n->needs_answer || n->ask_count != n->told_count)
		return true;
	for (size_t i = 0; i < n->ask_count; i++) {
		const struct kind *k = n->asks[i].kind;
		const struct told *t = n->told[i].kind == k->id ? &n->told[i] : find_told(n, k);

		if (!t || t->reserves != n->asks[i].reserves || (t->count && n->asks[i].is_early))
			return true;
		if (t->count < MIN(count_to_tell(l, n, &n->asks[i]), whole_cpus(&n->facts)))
			return true;
		if (t->job != k->first.job && (t->reserves || is_due))
			return true;
		if (is_due &&
		    backlog_use(k, l->now_ms) > 1.1 * t->use * use_decay(age_ms) + USE_OF_START)
			return true;
	}
	return false;
}

static void tell(const struct line *l, struct node *n, struct wish *wishes)
{
	for (size_t i = 0; i < n->ask_count; i++) {
		const struct kind *k = n->asks[i].kind;
		struct wish *w = &wishes[i];

		*w = (struct wish){
			.job = k->first.job,
			.need = k->first.need,
			.count = count_to_tell(l, n, &n->asks[i]),
			.waited_ms = (uint64_t)MAX(0, l->now_ms - k->first.since_ms),
			.use = backlog_use(k, l->now_ms),
			.reserves = n->asks[i].reserves,
			.resumes = has_begun(&k->first),
		};
		n->told[i] = (struct told){k->id, w->job, w->count, w->reserves, w->use};
	}
	n->told_count = n->ask_count;
	n->told_ms = l->now_ms;
	n->needs_answer = false;
}

uint32_t line_next_wishes(struct line *l, int64_t now_ms, struct wish ret[WISHES_MAX],
			  size_t *ret_count)
{
	plan(l, now_ms);
	while (l->next_node < l->node_count) {
		struct node *n = l->nodes[l->next_node++];

		if (!has_news(l, n))
			continue;
		tell(l, n, ret);
		*ret_count = n->told_count;
		return n->facts.node;
	}
	return 0;
}

/* A job that needs further nodes takes only the grant that it has asked for. */
static bool wants_grant(const struct line *l, const struct node *n, const struct kind *k)
{
	const struct told *t = find_told(n, k);

	if (!k->first.further_nodes)
		return true;
	return t && t->count && (k->first.held_count || l->now_ms >= l->away_until_ms);
}

uint64_t line_match(struct line *l, int64_t now_ms, uint32_t node, const struct grant *g)
{
	struct node *n = find_node(l, node);

	if (!n)
		return 0;
	plan(l, now_ms);
	n->needs_answer = true;
	l->next_node = 0;
	for (size_t i = 0; i < l->front_count; i++) {
		struct kind *k = l->front[i];

		if (!is_same_need(&k->first.need, &g->need) || !wants_grant(l, n, k) ||
		    !is_suitable(l, n, k))
			continue;
		if (k->first.further_nodes) {
			l->away_job = k->first.job;
			l->away_until_ms = now_ms + PART_MS;
		}
		/* The node's report comes only after its last grant. */
		if (is_exact(l, n, k)) {
			n->free = space_minus(n->free, need_space(&g->need));
			k->exact_until_ms = now_ms + HOPE_MS;
		}
		l->missed_until_ms -= MISS_MS;
		backlog_note_use(l->backlog, now_ms, g->need.uid, USE_OF_START);
		return k->first.job;
	}
	/* The node's last report has counted this room as taken, and may remain its last. */
	n->free = space_plus(n->free, need_space(&g->need));
	return 0;
}

struct line_place line_explain(struct line *l, const struct line_job *j)
{
	struct line_place place = backlog_place(l->backlog, j);
	const struct kind *k = backlog_kind(j);
	const struct node *best = NULL;

	for (size_t i = 0; i < l->node_count && !place.is_reserved; i++) {
		const struct node *n = l->nodes[i];

		if (!is_suitable(l, n, k))
			continue;
		place.is_reserved = n->facts.node == k->gatherer && backlog_is_first(j);
		if (!best || place.is_reserved || lack(n, k) < lack(best, k))
			best = n;
	}
	if (!best || k->has_lost_race)
		return place;
	if (has_several_nodes(k) && find_node(l, k->gatherer)) {
		best = find_node(l, k->gatherer);
		place.is_reserved = backlog_is_first(j);
	}
	place.node = best->facts.node;
	place.report = best->report;
	place.lacks_cards = lacks_free_cards(best, &k->first.need);
	if (!place.report.cpus)
		place.report = (struct room_report){
			.cpus = (uint32_t)whole_cpus(&best->facts),
			.free_cpus = (uint32_t)MAX(0, best->free.cpus),
			.memory_mib = best->facts.mem_total,
			.free_memory_mib = best->facts.mem_free,
		};
	return place;
}
