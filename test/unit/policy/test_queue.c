/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs lines and rooms together, with late messages, cut links, evictions that fail and a home that
 * sends nonsense. With odd seeds, small jobs keep the cluster full until all the others have run.
 * Jobs with several nodes never give up a node, so a deadlock would last.
 */
#include "common/array.h"
#include "policy/queue/line.h"
#include "policy/queue/room.h"
#include "policy/queue/rules.h"
#include "test/unit/policy/policy_world.h"

enum { NODES = 4, LIAR = 9, MIB = 4000, STEP_MS = 250, SEEDS = 30, MESSAGES = 64 };
/* The jobs above WATCHED are small, and come again when they end. */
enum { WATCHED = 40, JOBS = 64 };

struct job {
	enum { UNBORN, WAITING, SENT, RUNNING, ENDED } state;
	struct line_request rq;
	struct line_job *place;
	uint32_t home, node, allowed;
	int64_t left_ms;
	int starts, parks;
	uint32_t held[NODES];
};

struct message {
	struct grant grant;
	struct room_report report;
	uint64_t job; /* that uses the grant */
	size_t count;
	struct wish wishes[WISHES_MAX];
};

struct pipe {
	size_t read, written;
	struct message messages[MESSAGES];
};

static struct link {
	struct pipe to_node, to_home;
	int64_t cut_until_ms;
} links[NODES + 1][NODES + 1];

static struct line *lines[NODES + 1];
static struct room *rooms[NODES + 1];
static struct node_facts facts[NODES + 1];
static struct job jobs[JOBS + 1];
static struct random dice;
static int64_t now_ms;
static int unfinished, starts, declines, parks, moves, parts;
static bool has_wide_jobs;
static uint32_t allowed_sets[JOBS + 1][NODES];

/* Node n has n CPUs, or with wide jobs 2 or 3. */
static uint32_t cpus_of(uint32_t node)
{
	return has_wide_jobs ? 2 + node % 2 : node;
}

static uint32_t draw(uint32_t n)
{
	return random_below(&dice, n);
}

static struct message *push(struct pipe *p)
{
	assert_true(p->written - p->read < MESSAGES);
	return memset(&p->messages[p->written++ % MESSAGES], 0, offsetof(struct message, wishes));
}

static const struct message *pop(struct pipe *p)
{
	return p->read < p->written && draw(4) ? &p->messages[p->read++ % MESSAGES] : NULL;
}

static void enqueue(struct job *j)
{
	j->state = WAITING;
	j->place = line_add(lines[j->home], &j->rq);
	assert_non_null(j->place);
}

/* Takes any number of the nodes that are large enough and allowed. */
static void make_wide(struct job *j)
{
	uint32_t *allowed = allowed_sets[j->rq.job], count = 0;

	j->rq.need.cpus = 1 + draw(3);
	for (uint32_t n = 1; n <= NODES; n++)
		if (cpus_of(n) >= j->rq.need.cpus && (!count || draw(5)))
			allowed[count++] = n;
	j->rq.allowed = allowed;
	j->rq.allowed_count = count;
	j->rq.further_nodes = draw(2) ? count - 1 : draw(count);
	j->rq.held = j->held;
}

static bool is_among(uint32_t node, const uint32_t *nodes, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (nodes[i] == node)
			return true;
	return false;
}

static void make_job(uint64_t number)
{
	struct job *j = &jobs[number];

	*j = (struct job){.rq = {number, {.uid = draw(3), .cpus = 1}, .since_ms = now_ms}};
	j->home = 1 + draw(NODES);
	j->left_ms = 1000 + draw(20000);
	j->rq.need.limit_s = 30 * draw(2);
	if (number > WATCHED)
		return;
	j->rq.since_ms += draw(200000);
	j->rq.need.cpus += draw(NODES);
	j->rq.need.memory_mib = 1000 * draw(5);
	j->rq.need.priority = !draw(4);
	j->rq.need.rank = !draw(10);
	j->allowed = j->rq.need.cpus;
	j->rq.allowed = draw(4) ? NULL : &j->allowed;
	j->rq.allowed_count = 1;
	if (has_wide_jobs)
		make_wide(j);
}

/* Also checks that the node is not over-committed. */
static struct room_view view_of(uint32_t node)
{
	static struct holder holders[JOBS];
	struct room_view v = {
		.now_ms = now_ms,
		.self = &facts[node],
		.nodes = facts + 1,
		.node_count = NODES,
		.guest_places = JOBS,
		.memory_mib = MIB,
		.free_memory_mib = MIB,
		.holders = holders,
	};
	uint32_t cpus = 0;

	for (const struct job *j = jobs + 1; j <= jobs + JOBS; j++) {
		struct holder *h = &holders[v.holder_count];

		if ((j->state != RUNNING || j->node != node) &&
		    !is_among(node, j->held, j->rq.held_count))
			continue;
		assert_true(!j->rq.allowed || is_among(node, j->rq.allowed, j->rq.allowed_count));
		*h = (struct holder){j->rq.job, j->rq.need, .here_ms = 9000,
				     .can_move = !j->rq.allowed, .can_park = !j->rq.held};
		if (h->need.limit_s)
			h->need.limit_s = 9 + j->left_ms / 1000;
		v.holder_count++;
		v.free_memory_mib -= h->need.memory_mib;
		cpus += h->need.cpus;
	}
	assert_in_range(cpus, 0, cpus_of(node));
	assert_in_range(v.free_memory_mib, room_granted_mib(rooms[node]), MIB);
	facts[node].runnable = 1000 * cpus;
	facts[node].jobs = v.holder_count;
	facts[node].mem_free = v.free_memory_mib;
	return v;
}

static void send_wishes(uint32_t home, uint32_t granter, uint64_t serial, uint64_t job)
{
	static struct message m;

	for (uint32_t node; (node = line_next_wishes(lines[home], now_ms, m.wishes, &m.count));) {
		m.grant.serial = node == granter ? serial : 0;
		m.job = node == granter ? job : 0;
		*push(&links[home][node].to_node) = m;
		if (node == granter)
			granter = 0;
	}
	assert_int_equal(granter, 0);
}

static void take_grant(uint32_t home, uint32_t node, const struct grant *g)
{
	const uint64_t job = line_match(lines[home], now_ms, node, g);
	struct job *j = &jobs[job];

	declines += !job;
	if (job) {
		assert_int_equal(j->state, WAITING);
		assert_true(j->home == home && is_same_need(&j->rq.need, &g->need));
		assert_false(is_among(node, j->held, j->rq.held_count));
		line_remove(lines[home], j->place);
		j->state = SENT;
		j->node = node;
	}
	send_wishes(home, node, g->serial, job);
}

static void deliver(uint32_t home, uint32_t node)
{
	const struct message *m;

	while ((m = pop(&links[home][node].to_home))) {
		if (m->grant.serial)
			take_grant(home, node, &m->grant);
		else
			line_heard(lines[home], now_ms, node, &m->report);
	}
	while ((m = pop(&links[home][node].to_node))) {
		assert_int_equal(room_release(rooms[node], home, m->grant.serial),
				 m->grant.serial != 0);
		assert_int_equal(room_set_wishes(rooms[node], now_ms, home, m->wishes, m->count),
				 0);
		if (m->job && jobs[m->job].rq.further_nodes) {
			struct job *j = &jobs[m->job];

			j->held[j->rq.held_count++] = node;
			j->rq.further_nodes--;
			parts++;
			enqueue(j);
		} else if (m->job) {
			jobs[m->job].state = RUNNING;
			jobs[m->job].starts++;
			starts++;
		}
	}
}

static void cut(uint32_t home, uint32_t node, int64_t ms)
{
	struct link *l = &links[home][node];

	l->cut_until_ms = now_ms + ms;
	l->to_home.read = l->to_home.written;
	l->to_node.read = l->to_node.written;
	line_forget_node(lines[home], node);
	room_forget_home(rooms[node], home);
	for (struct job *j = jobs + 1; j <= jobs + JOBS; j++)
		if (j->state == SENT && j->home == home && j->node == node)
			enqueue(j);
}

static void evict(const struct room_action *a)
{
	struct job *j = &jobs[a->holder];

	assert_int_equal(j->state, RUNNING);
	if (a->kind == ROOM_MOVE) {
		const struct room_view target = view_of(a->node);

		if (room_admits(rooms[a->node], &target, &j->rq.need)) {
			j->node = a->node;
			moves++;
		}
		return;
	}
	assert_true(is_more_urgent(&jobs[a->grant.job].rq.need, &j->rq.need));
	j->rq.resumes = true;
	j->parks++;
	parks++;
	enqueue(j);
}

static uint32_t extreme(void)
{
	const uint32_t values[] = {0, 0, 1, 1, 2, INT32_MAX, 1u << 31, UINT32_MAX};

	return values[draw(ARRAY_SIZE(values))];
}

static void lie(uint32_t node)
{
	const double uses[] = {(double)NAN, HUGE_VAL, -HUGE_VAL, -1, 1e308};
	struct wish wishes[WISHES_MAX + 1] = {0};

	for (size_t i = 0; i < ARRAY_SIZE(wishes); i++) {
		uint32_t words[sizeof(struct need) / 4];

		for (size_t k = 0; k < ARRAY_SIZE(words); k++)
			words[k] = extreme();
		memcpy(&wishes[i].need, words, sizeof(words));
		wishes[i].count = extreme();
		wishes[i].waited_ms = random_next(&dice);
		wishes[i].use = uses[draw(ARRAY_SIZE(uses))];
		wishes[i].reserves = draw(2);
	}
	assert_int_equal(room_set_wishes(rooms[node], now_ms, LIAR, wishes, ARRAY_SIZE(wishes)), 0);
}

static void step_node(uint32_t node)
{
	struct room_view v = view_of(node);
	struct room_action a;

	if (!draw(200))
		lie(node);
	for (; room_decide(rooms[node], &v, &a); v = view_of(node)) {
		if (a.kind == ROOM_GRANT && a.node != LIAR)
			push(&links[a.node][node].to_home)->grant = a.grant;
		else if (a.kind != ROOM_GRANT && a.grant.job && draw(4))
			evict(&a);
	}
	room_forget_home(rooms[node], LIAR);
	for (uint32_t home = 1; home <= NODES && now_ms % 1000 == 0; home++) {
		if (home != node && !draw(200))
			cut(home, node, draw(20000));
		if (now_ms < links[home][node].cut_until_ms)
			continue;
		assert_int_equal(line_set_node(lines[home], &facts[node]), 0);
		push(&links[home][node].to_home)->report = room_report(rooms[node], &v);
	}
	for (uint32_t home = 1; home <= NODES; home++)
		deliver(home, node);
	send_wishes(node, 0, 0, 0);
}

static void step_job(struct job *j)
{
	if (j->state == UNBORN && j->rq.since_ms <= now_ms)
		enqueue(j);
	if (j->state != RUNNING)
		return;
	line_note_use(lines[j->home], now_ms, j->rq.need.uid, j->rq.need.cpus * STEP_MS / 1000.0);
	j->left_ms -= STEP_MS;
	if (j->left_ms > 0)
		return;
	assert_int_equal(j->starts, 1 + j->parks);
	j->state = ENDED;
	j->rq.held_count = 0;
	if (j->rq.job > WATCHED)
		make_job(j->rq.job);
	else
		unfinished--;
}

static void run(int seed)
{
	random_seed(&dice, seed);
	now_ms = 0;
	for (int i = 1; i <= JOBS; i++)
		make_job(i);
	for (uint32_t n = 1; n <= NODES; n++) {
		lines[n] = line_new(n, seed);
		rooms[n] = room_new(UINT64_MAX - 9);
		facts[n] = world_node(n);
		facts[n].cpus = 1000 * cpus_of(n);
	}
	for (uint32_t i = 0; i < NODES * NODES; i++)
		cut(1 + i / NODES, 1 + i % NODES, 0);
	for (unfinished = WATCHED; unfinished; now_ms += STEP_MS) {
		if (now_ms > 7200000)
			fail_msg("seed %d: %d jobs starve", seed, unfinished);
		for (int i = 1; i <= (seed % 2 ? JOBS : WATCHED + 3); i++)
			step_job(&jobs[i]);
		for (uint32_t n = 1; n <= NODES; n++)
			step_node(n);
	}
	for (uint32_t n = 1; n <= NODES; n++) {
		line_free(lines[n]);
		room_free(rooms[n]);
	}
}

static void test_random_clusters(void **state)
{
	for (int seed = 1; seed <= SEEDS; seed++)
		run(seed);
	print_message("# %d starts, %d declines, %d parked, %d moves\n", starts, declines, parks,
		      moves);
	assert_in_range(declines, 1, starts / 2);
	assert_in_range(parks, 1, SEEDS * WATCHED);
	assert_in_range(moves, 1, SEEDS * WATCHED);
}

/* All must start before any rule that counts in hours could help. */
static void test_jobs_with_several_nodes(void **state)
{
	has_wide_jobs = true;
	for (int seed = 1; seed <= SEEDS; seed++)
		run(seed);
	print_message("# %d parts\n", parts);
	assert_true(parts > SEEDS * WATCHED / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_random_clusters),
		cmocka_unit_test(test_jobs_with_several_nodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
