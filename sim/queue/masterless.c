/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Simulates our queue event by event. Nodes are counted from 0 here, and from 1 in policy/. A log
 * has no priorities, so no job is ever parked. A job with several nodes takes them as
 * daemon/queue/parts.c does. The daemon's parts are called holds here.
 */
#include "sim/queue/masterless.h"

#include <assert.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "policy/queue/line.h"
#include "policy/queue/room.h"
#include "policy/queue/tree.h"

/* Logs span months, so ticks become rare while no job comes or goes. */
#define TICK_MIN_MS 1000
#define TICK_MAX_MS 60000

/* As in daemon/queue/. */
#define HOLD_MS INT64_C(600000)
#define HOLD_DOUBLINGS 10
#define REST_MS 5000

struct event {
	struct tree link;
	int64_t at_ms;
	uint64_t serial;
	enum { WISHES, OFFER, LEAVE, LINE_UP } kind;
	uint32_t from, to;
	uint64_t job;       /* WISHES: uses the grant, or 0; LINE_UP: asks for its next node */
	struct grant grant; /* serial 0: none */
	struct room_report report;
	size_t wish_count;
	struct wish wishes[];
};

struct stay {
	uint64_t job;
	int64_t from_ms, until_ms;
	int64_t counted_ms; /* home knows of its use up to then */
	bool is_leaving;
	bool is_hold; /* on one of the job's other nodes */
	bool is_idle; /* a hold whose job has not started */
};

/* A job at its home. */
struct waiting {
	struct line_job *in_line;
	uint32_t *held; /* its nodes in the order of their grants, counted from 1; or NULL */
	uint32_t held_count, overdue_holds;
	int64_t hold_until_ms;
};

struct node {
	struct line *line;
	struct room *room;
	struct stay *stays;
	size_t stay_count, stay_capacity;
	struct room_report report; /* the last one that all homes got */
	bool has_wishes[SWF_NODES_MAX];
	struct node_facts self, sample;
};

struct world {
	const struct workload *w;
	struct outcome *outcome;
	uint32_t node_count, home_count, ended;
	struct node nodes[SWF_NODES_MAX];
	struct node_facts gossip[SWF_NODES_MAX]; /* the samples of the tick before the last */
	struct holder holders[NEED_CPUS_MAX];    /* of the latest view */
	struct waiting *waiting;                 /* by part */
	struct tree *events;
	struct random random;
	uint64_t serial;
	int64_t now_ms, changed_ms, tick_ms;
	int error;
};

#define EVENT(t) TREE_OWNER(t, struct event, link)

static const struct part *part_of(const struct world *w, uint64_t job)
{
	return &w->w->parts[(uint32_t)job];
}

static struct waiting *waiting_of(const struct world *w, uint64_t job)
{
	return &w->waiting[(uint32_t)job];
}

static int64_t hold_ms(const struct waiting *j)
{
	return HOLD_MS << MIN(j->overdue_holds, HOLD_DOUBLINGS);
}

static int64_t to_ms(double seconds)
{
	return (int64_t)ceil(1000 * seconds);
}

static int events_by_time(const struct tree *x, const struct tree *y)
{
	const struct event *a = EVENT(x), *b = EVENT(y);

	return a->at_ms != b->at_ms ? COMPARE(a->at_ms, b->at_ms) : COMPARE(a->serial, b->serial);
}

static void post(struct world *w, const struct event *head, const struct wish *wishes)
{
	struct event *e = malloc(sizeof(*e) + head->wish_count * sizeof(*wishes));

	if (!e) {
		w->error = -ENOMEM;
		return;
	}
	*e = *head;
	if (wishes)
		memcpy(e->wishes, wishes, e->wish_count * sizeof(*wishes));
	e->serial = w->serial++;
	e->link.weight = (uint32_t)random_next(&w->random);
	tree_add(&w->events, &e->link, events_by_time);
}

static void send_message(struct world *w, struct event *e, const struct wish *wishes)
{
	e->at_ms = w->now_ms;
	if (e->from != e->to) {
		e->at_ms += to_ms(w->w->conf->latency);
		w->outcome->messages++;
	}
	post(w, e, wishes);
}

/* The node that has sent @offer, if any, also learns that @job uses its grant. */
static void send_wishes(struct world *w, uint32_t home, const struct event *offer, uint64_t job)
{
	static struct wish wishes[WISHES_MAX];
	uint32_t node;
	size_t count;

	while ((node = line_next_wishes(w->nodes[home].line, w->now_ms, wishes, &count))) {
		struct event e = {
			.kind = WISHES, .from = home, .to = node - 1, .wish_count = count};

		if (offer && offer->from == e.to) {
			e.grant = offer->grant;
			e.job = job;
		}
		send_message(w, &e, wishes);
	}
}

static struct room_view view_of(struct world *w, const struct node *n)
{
	for (size_t i = 0; i < n->stay_count; i++) {
		const struct stay *s = &n->stays[i];
		const struct part *p = part_of(w, s->job);
		const int64_t ran_ms =
			s->is_hold ? w->now_ms - s->from_ms - hold_ms(waiting_of(w, s->job))
				   : p->run_ms - (w->outcome->end_ms[(uint32_t)s->job] - w->now_ms);

		w->holders[i] = (struct holder){
			.job = s->job,
			.need = p->need,
			.memory_mib = (uint32_t)need_space(&p->need).mib,
			.here_ms = (uint32_t)MAX(0, MIN(w->now_ms - s->from_ms, UINT32_MAX)),
			.can_move = p->nodes == 1,
			.is_leaving = s->is_leaving,
		};
		if (p->need.limit_s)
			w->holders[i].need.limit_s =
				(uint32_t)MAX(1, p->need.limit_s - ran_ms / 1000);
	}
	return (struct room_view){
		.now_ms = w->now_ms,
		.self = &n->self,
		.nodes = w->gossip,
		.node_count = w->node_count,
		.guest_places = UINT32_MAX,
		.memory_mib = n->self.mem_total,
		.free_memory_mib = n->self.mem_free,
		.holders = w->holders,
		.holder_count = n->stay_count,
	};
}

static void note_change(struct world *w)
{
	w->changed_ms = w->now_ms;
	w->tick_ms = MIN(w->tick_ms, w->now_ms + TICK_MIN_MS);
}

static void count_stays(struct world *w, struct node *n)
{
	struct space used = {0};

	n->self.runnable = 0;
	for (size_t i = 0; i < n->stay_count; i++) {
		const struct need *need = &part_of(w, n->stays[i].job)->need;

		used = space_plus(used, need_space(need));
		n->self.runnable += n->stays[i].is_idle ? 0 : need->cpus * 1000;
	}
	assert(used.cpus <= w->w->node.cpus && used.mib <= w->w->node.mib);
	n->self.mem_free = n->self.mem_total - (uint32_t)used.mib;
	n->self.jobs = (uint16_t)n->stay_count;
	note_change(w);
}

/* @job holds room on @node from now on, and runs there from @from_ms for @run_ms. */
static void begin_stay(struct world *w, uint32_t node, uint64_t job, int64_t from_ms,
		       int64_t run_ms)
{
	const struct stay s = {.job = job,
			       .from_ms = from_ms,
			       .until_ms = from_ms + run_ms,
			       .counted_ms = w->now_ms};
	struct node *n = &w->nodes[node];

	if (ARRAY_APPEND(n->stays, n->stay_capacity, n->stay_count, s) < 0)
		w->error = -ENOMEM;
	w->outcome->end_ms[(uint32_t)job] = s.until_ms;
	count_stays(w, n);
	post(w, &(struct event){.kind = LEAVE, .at_ms = s.until_ms, .to = node}, NULL);
}

/* Home asks for the next node when it hears that this hold runs. */
static void begin_hold(struct world *w, uint32_t node, uint64_t job, int64_t from_ms)
{
	const struct stay s = {job,       from_ms,         INT64_MAX,
			       w->now_ms, .is_hold = true, .is_idle = true};
	const int64_t heard_ms =
		from_ms + (node == part_of(w, job)->home ? 0 : to_ms(w->w->conf->latency));
	struct node *n = &w->nodes[node];

	if (ARRAY_APPEND(n->stays, n->stay_capacity, n->stay_count, s) < 0)
		w->error = -ENOMEM;
	count_stays(w, n);
	post(w, &(struct event){.kind = LINE_UP, .at_ms = heard_ms, .job = job}, NULL);
}

/* @job starts or gives up, so its holds will end at @until_ms. */
static void end_holds(struct world *w, uint64_t job, int64_t until_ms)
{
	struct waiting *j = waiting_of(w, job);

	for (uint32_t i = 0; i < j->held_count; i++) {
		const uint32_t node = j->held[i] - 1;
		struct node *n = &w->nodes[node];

		for (struct stay *s = n->stays; s < n->stays + n->stay_count; s++) {
			if (s->job != job || !s->is_idle)
				continue;
			w->outcome->held_cpu_s += (double)(w->now_ms - s->from_ms) / 1000 *
						  part_of(w, job)->need.cpus;
			s->is_idle = false;
			s->until_ms = until_ms;
			post(w, &(struct event){.kind = LEAVE, .at_ms = until_ms, .to = node},
			     NULL);
		}
		count_stays(w, n);
	}
	j->held_count = 0;
	free(steal_ptr(j->held));
}

static void count_use(struct world *w, struct stay *s)
{
	const struct part *p = part_of(w, s->job);

	line_note_use(w->nodes[p->home].line, w->now_ms, p->need.uid,
		      (double)(w->now_ms - s->counted_ms) / 1000 * p->need.cpus);
	s->counted_ms = w->now_ms;
}

/* The job stands still during the whole move, and holds room on both nodes. */
static void move(struct world *w, uint32_t from, uint32_t to, uint64_t job)
{
	const struct sim_conf *c = w->w->conf;
	const struct part *p = part_of(w, job);
	const struct room_view target = view_of(w, &w->nodes[to]);
	const int64_t done_ms = w->now_ms + to_ms(2 * c->latency + c->move_fixed +
						  p->moved_mib / c->move_bandwidth);
	struct stay *s = w->nodes[from].stays;

	if (!room_admits(w->nodes[to].room, &target, &p->need))
		return;
	while (s->job != job)
		s++;
	begin_stay(w, to, job, done_ms, s->until_ms - w->now_ms);
	s->is_leaving = true;
	s->until_ms = done_ms;
	post(w, &(struct event){.kind = LEAVE, .at_ms = done_ms, .to = from}, NULL);
	w->outcome->moves++;
}

static void send_offer(struct world *w, uint32_t node, uint32_t home, struct grant grant)
{
	const struct room_view v = view_of(w, &w->nodes[node]);
	struct event e = {.kind = OFFER, .from = node, .to = home, .grant = grant};

	e.report = room_report(w->nodes[node].room, &v);
	send_message(w, &e, NULL);
}

static void decide(struct world *w, uint32_t node)
{
	const struct node *n = &w->nodes[node];

	while (!room_is_idle(n->room)) {
		const struct room_view v = view_of(w, n);
		struct room_action a;

		if (!room_decide(n->room, &v, &a))
			return;
		assert(a.kind != ROOM_PARK);
		if (a.kind == ROOM_GRANT)
			send_offer(w, node, a.node - 1, a.grant);
		else
			move(w, node, a.node - 1, a.holder);
	}
}

static void on_wishes(struct world *w, const struct event *e)
{
	const int64_t start_ms = e->from == e->to ? 0 : to_ms(w->w->conf->start_remote);
	struct node *n = &w->nodes[e->to];
	const bool is_new = e->wish_count && !n->has_wishes[e->from];

	room_release(n->room, e->from + 1, e->grant.serial);
	if (e->job && waiting_of(w, e->job)->held_count < part_of(w, e->job)->nodes) {
		begin_hold(w, e->to, e->job, w->now_ms + start_ms);
	} else if (e->job) {
		begin_stay(w, e->to, e->job, w->now_ms + start_ms, part_of(w, e->job)->run_ms);
		end_holds(w, e->job, w->outcome->end_ms[(uint32_t)e->job]);
	}
	if (room_set_wishes(n->room, w->now_ms, e->from + 1, e->wishes, e->wish_count) < 0)
		w->error = -ENOMEM;
	n->has_wishes[e->from] = e->wish_count;
	decide(w, e->to);
	if (is_new)
		send_offer(w, e->to, e->from, (struct grant){0});
}

static void line_up(struct world *w, uint64_t job)
{
	const struct part *p = part_of(w, job);
	struct waiting *j = waiting_of(w, job);
	const struct line_request rq = {
		.job = job,
		.need = p->need,
		.since_ms = p->submit_ms,
		.further_nodes = p->nodes - 1 - j->held_count,
		.held = j->held,
		.held_count = j->held_count,
	};

	j->in_line = line_add(w->nodes[p->home].line, &rq);
	if (!j->in_line)
		w->error = -ENOMEM;
}

static void take_grant(struct world *w, uint64_t job, uint32_t node)
{
	const struct part *p = part_of(w, job);
	struct waiting *j = waiting_of(w, job);

	line_remove(w->nodes[p->home].line, steal_ptr(j->in_line));
	if (!j->held) {
		j->held = calloc(p->nodes, sizeof(*j->held));
		j->hold_until_ms = w->now_ms + hold_ms(j);
	}
	if (j->held)
		j->held[j->held_count++] = node + 1;
	else
		w->error = -ENOMEM;
}

static void review_hold(struct world *w, uint64_t job)
{
	struct line *l = w->nodes[part_of(w, job)->home].line;
	struct waiting *j = waiting_of(w, job);

	if (!j->in_line || (w->now_ms < j->hold_until_ms && line_explain(l, j->in_line).node))
		return;
	j->overdue_holds += w->now_ms >= j->hold_until_ms;
	line_remove(l, steal_ptr(j->in_line));
	end_holds(w, job, w->now_ms + to_ms(w->w->conf->latency));
	post(w, &(struct event){.kind = LINE_UP, .at_ms = w->now_ms + REST_MS, .job = job}, NULL);
}

static void on_line_up(struct world *w, uint64_t job)
{
	line_up(w, job);
	note_change(w);
	send_wishes(w, part_of(w, job)->home, NULL, 0);
}

static void on_offer(struct world *w, const struct event *e)
{
	struct line *l = w->nodes[e->to].line;
	uint64_t job = 0;

	line_heard(l, w->now_ms, e->from + 1, &e->report);
	if (e->grant.serial)
		job = line_match(l, w->now_ms, e->from + 1, &e->grant);
	if (job)
		take_grant(w, job, e->from);
	send_wishes(w, e->to, e, job);
}

static void on_leave(struct world *w, uint32_t node)
{
	struct node *n = &w->nodes[node];

	for (size_t i = n->stay_count; i-- > 0;) {
		struct stay *s = &n->stays[i];

		if (s->until_ms > w->now_ms)
			continue;
		count_use(w, s);
		w->ended += !s->is_leaving && !s->is_hold;
		*s = n->stays[--n->stay_count];
	}
	count_stays(w, n);
	decide(w, node);
}

static void report_changes(struct world *w, uint32_t node)
{
	struct node *n = &w->nodes[node];
	const struct room_view v = view_of(w, n);
	struct event e = {.kind = OFFER, .from = node, .report = room_report(n->room, &v)};

	if (e.report.free_cpus == n->report.free_cpus &&
	    e.report.free_memory_mib == n->report.free_memory_mib &&
	    e.report.next_job == n->report.next_job)
		return;
	n->report = e.report;
	for (e.to = 0; e.to < w->home_count; e.to++)
		if (n->has_wishes[e.to])
			send_message(w, &e, NULL);
}

static void tick(struct world *w)
{
	const int64_t step_ms = MAX(TICK_MIN_MS, (w->now_ms - w->changed_ms) / 3);

	w->tick_ms = w->now_ms + (w->events ? MIN(step_ms, TICK_MAX_MS) : step_ms);
	for (uint32_t i = 0; i < w->node_count; i++) {
		struct node *n = &w->nodes[i];

		w->gossip[i] = n->sample;
		n->sample = n->self;
		for (size_t k = 0; k < n->stay_count; k++) {
			count_use(w, &n->stays[k]);
			if (n->stays[k].is_idle)
				review_hold(w, n->stays[k].job);
		}
		if (room_is_idle(n->room))
			continue;
		decide(w, i);
		report_changes(w, i);
	}
	for (uint32_t home = 0; home < w->home_count; home++) {
		for (uint32_t i = 0; i < w->node_count; i++)
			if (line_set_node(w->nodes[home].line, &w->gossip[i]) < 0)
				w->error = -ENOMEM;
		send_wishes(w, home, NULL, 0);
	}
}

/* Submits the job that begins with part @i, and returns the part after it. */
static uint32_t submit(struct world *w, uint32_t i)
{
	const struct part *first = &w->w->parts[i];

	for (; i < w->w->count && w->w->parts[i].job == first->job; i++)
		line_up(w, (uint64_t)(first->home + 1) << 32 | i);
	note_change(w);
	send_wishes(w, first->home, NULL, 0);
	return i;
}

static struct event *take_event(struct world *w)
{
	struct tree *first = tree_at(w->events, 0);

	tree_remove(&w->events, first, events_by_time);
	return EVENT(first);
}

static void handle_event(struct world *w)
{
	struct event *e = take_event(w);

	if (e->kind == WISHES)
		on_wishes(w, e);
	else if (e->kind == OFFER)
		on_offer(w, e);
	else if (e->kind == LINE_UP)
		on_line_up(w, e->job);
	else
		on_leave(w, e->to);
	free(e);
}

static int run(struct world *w)
{
	for (uint32_t next = 0; !w->error && w->ended < w->w->count;) {
		const int64_t event_ms =
			w->events ? EVENT(tree_at(w->events, 0))->at_ms : INT64_MAX;
		const int64_t submit_ms =
			next < w->w->count ? w->w->parts[next].submit_ms : INT64_MAX;

		w->now_ms = MIN(w->tick_ms, MIN(event_ms, submit_ms));
		if (w->now_ms == event_ms)
			handle_event(w);
		else if (w->now_ms == w->tick_ms)
			tick(w);
		else
			next = submit(w, next);
	}
	return w->error;
}

static int set_up(struct world *w)
{
	const struct sim_conf *c = w->w->conf;

	w->node_count = c->nodes;
	w->home_count = c->homes ? c->homes : c->nodes;
	random_seed(&w->random, c->seed);
	for (uint32_t i = 0; i < w->node_count; i++) {
		struct node *n = &w->nodes[i];

		n->self = n->sample = (struct node_facts){
			.node = i + 1,
			.cpus = (uint32_t)w->w->node.cpus * 1000,
			.speed = SPEED_STANDARD,
			.mem_total = (uint32_t)w->w->node.mib,
			.mem_free = (uint32_t)w->w->node.mib,
			.classes = 1,
		};
		n->line = line_new(i + 1, random_next(&w->random));
		n->room = room_new(1);
		if (!n->line || !n->room)
			return -ENOMEM;
	}
	w->waiting = calloc(w->w->count, sizeof(*w->waiting));
	return w->waiting ? 0 : -ENOMEM;
}

int masterless_run(const struct workload *workload, struct outcome *o)
{
	struct world *w = calloc(1, sizeof(*w));
	int r;

	if (!w)
		return -ENOMEM;
	w->w = workload;
	w->outcome = o;
	r = set_up(w);
	if (!r)
		r = run(w);
	while (w->events)
		free(take_event(w));
	for (uint32_t i = 0; i < w->node_count; i++) {
		line_free(w->nodes[i].line);
		room_free(w->nodes[i].room);
		free(w->nodes[i].stays);
	}
	for (uint32_t i = 0; w->waiting && i < workload->count; i++)
		free(w->waiting[i].held);
	free(w->waiting);
	free(w);
	return r;
}
