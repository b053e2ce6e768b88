/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the balancer with random facts: no decision breaks a rule, all costs are finite, the same
 * seed gives the same decision, and decisions are fast.
 */
#include <math.h>
#include <time.h>

#include "test/unit/policy/policy_world.h"

static struct random chance;

static uint32_t any_of(uint32_t a, uint32_t b)
{
	return a + random_below(&chance, b - a + 1);
}

static bool maybe(uint32_t percent)
{
	return random_below(&chance, 100) < percent;
}

static void random_node(struct node_facts *n)
{
	n->cpus = maybe(50) ? 1000 : any_of(0, 64000);
	n->speed = maybe(50) ? SPEED_STANDARD : any_of(0, 50000);
	n->runnable = maybe(5) ? UINT32_MAX : any_of(0, 10000);
	n->mem_total = maybe(5) ? any_of(0, UINT32_MAX) : any_of(0, 8192);
	n->mem_free = any_of(0, 8192);
	n->flags = maybe(30) ? any_of(0, 63) : 0;
	n->classes = maybe(80) ? UINT8_MAX : (uint8_t)any_of(0, 255);
	n->age_ms = maybe(5) ? UINT32_MAX : any_of(0, 10000);
}

static void random_job(struct job_facts *j)
{
	static const uint32_t allowed[] = {2, 3, 5, 8, 13, 21};

	j->home = maybe(50) ? 1 : any_of(2, 40);
	j->flags = maybe(30) ? any_of(0, 127) : 0;
	j->demand = maybe(50) ? 1000 : any_of(0, 20000);
	j->memory = maybe(5) ? any_of(0, UINT32_MAX) : any_of(0, 500);
	j->growth = maybe(30) ? any_of(0, 100) : 0;
	j->mem_hint = maybe(20) ? any_of(0, 4000) : 0;
	j->age_ms = any_of(0, 100000);
	j->here_ms = any_of(0, j->age_ms);
	j->job_class = maybe(20) ? (uint8_t)any_of(0, 9) : 0;
	for (unsigned int i = 0; i < JOB_FILE_NODES && maybe(30); i++)
		j->files[i] = (struct job_files){any_of(1, 40), any_of(1, 100000)};
	if (maybe(20)) {
		j->allowed = allowed;
		j->allowed_count = 6;
	}
}

static bool odd_fit(void *arg, const struct job_facts *j, const struct node_facts *n)
{
	return (j->job + n->node) % 7 != 0;
}

static void random_world(struct world *w, uint64_t seed)
{
	random_seed(&chance, seed);
	world_init(w, any_of(1, maybe(10) ? WORLD_NODES : 40), any_of(0, 20));
	random_node(&w->self);
	for (size_t i = 0; i < w->view.node_count; i++)
		random_node(&w->nodes[i]);
	for (size_t i = 0; i < w->view.job_count; i++)
		random_job(&w->jobs[i]);
	w->self.age_ms = 0;
	w->view.drain = maybe(10);
	w->view.expel = maybe(10);
	w->view.off = maybe(20);
	w->view.fits = maybe(50) ? odd_fit : NULL;
}

static const struct node_facts *find(const struct world *w, uint32_t node)
{
	for (size_t i = 0; i < w->view.node_count; i++)
		if (w->nodes[i].node == node)
			return &w->nodes[i];
	return NULL;
}

static bool is_allowed(const struct job_facts *j, uint32_t node)
{
	for (uint32_t i = 0; i < j->allowed_count; i++)
		if (j->allowed[i] == node)
			return true;
	return !j->allowed;
}

/* Asserts that @n may take @j. */
static void check_target(const struct world *w, const struct job_facts *j,
			 const struct node_facts *n)
{
	bool home = n->node == j->home;

	assert_true(is_allowed(j, n->node));
	assert_false(n->flags & NODE_DRAINING);
	assert_true(home || !(n->flags & (NODE_NO_GUESTS | NODE_OWNER_BUSY)));
	assert_true(home || (j->job_class < 8 && (n->classes >> j->job_class & 1)));
	assert_true(!w->view.fits || w->view.fits(NULL, j, n));
}

static void check_costs(const struct balance_decision *d)
{
	assert_true(isfinite(d->cost_here) && d->cost_here >= 0);
	assert_true(isfinite(d->cost_there) && d->cost_there >= 0);
	assert_true(isfinite(d->threshold) && d->threshold >= 0);
}

static void check_decision(const struct world *w)
{
	const struct balance_decision *d = &w->decision;
	const struct node_facts *n = find(w, d->to);
	const struct job_facts *j;

	assert_in_range(d->job, 1, w->view.job_count);
	j = &w->jobs[d->job - 1];
	assert_non_null(n);
	check_target(w, j, n);
	check_costs(d);
	assert_false(n->flags & NODE_NO_MOVES);
	assert_false(w->self.flags & NODE_NO_MOVES);
	assert_false(j->flags & (JOB_MOVING | JOB_UNMOVABLE));
	assert_true(!n->mem_total || n->mem_free >= j->memory);
	if (d->reason == BALANCE_DRAIN)
		assert_true(w->view.drain || (w->self.flags & NODE_DRAINING));
	else if (d->reason == BALANCE_OWNER)
		assert_int_not_equal(j->home, 1);
	else
		assert_false(j->flags & JOB_STAYS);
	assert_false(j->flags & JOB_LOCKED);
	if (d->reason != BALANCE_LOAD && d->reason != BALANCE_FILES)
		return;
	assert_true(d->cost_here > d->threshold && d->threshold > d->cost_there);
	assert_true(j->age_ms > d->age_needed_ms);
	assert_true(j->here_ms >= w->config.residency_ms);
	assert_false(w->view.off || ((w->self.flags | n->flags) & NODE_NO_BALANCE));
}

static void test_decisions(void **state)
{
	unsigned int count[BALANCE_REASONS] = {0};

	for (uint64_t seed = 0; seed < 40000; seed++) {
		struct world w;

		random_world(&w, seed);
		if (world_decide(&w)) {
			check_decision(&w);
			count[w.decision.reason]++;
		}
		if (w.view.job_count) {
			balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
			check_costs(&w.decision);
			assert_int_equal(w.decision.job, 1);
		}
		world_done(&w);
	}
	/* Make sure that the random facts led to every kind of decision. */
	assert_true(count[BALANCE_LOAD] > 500 && count[BALANCE_FILES] > 20);
	assert_true(count[BALANCE_DRAIN] > 500 && count[BALANCE_OWNER] > 500);
	assert_true(count[BALANCE_MEMORY] > 500);
}

static void test_places(void **state)
{
	unsigned int elsewhere = 0;

	for (uint64_t seed = 0; seed < 20000; seed++) {
		struct place_request rq = {0};
		const struct node_facts *n;
		struct world w;

		random_world(&w, seed);
		rq.job = world_job(1000);
		random_job(&rq.job);
		rq.job.home = 1;
		rq.best = maybe(50);
		rq.any_home = is_allowed(&rq.job, 1);
		balance_place(w.balance, &w.view, &rq, &w.decision);
		check_costs(&w.decision);
		n = find(&w, w.decision.to);
		if (n) {
			check_target(&w, &rq.job, n);
			elsewhere++;
		} else {
			assert_int_equal(w.decision.to, rq.any_home ? 1 : 0);
		}
		world_done(&w);
	}
	assert_true(elsewhere > 5000);
}

static void test_seed(void **state)
{
	for (uint64_t seed = 0; seed < 500; seed++) {
		struct balance_decision d[2];

		for (unsigned int i = 0; i < 2; i++) {
			struct world w;

			random_world(&w, seed);
			world_decide(&w);
			d[i] = w.decision;
			world_done(&w);
		}
		assert_int_equal(d[0].reason, d[1].reason);
		assert_int_equal(d[0].job, d[1].job);
		assert_int_equal(d[0].to, d[1].to);
		assert_true(d[0].cost_here == d[1].cost_here);
	}
}

/* Nothing moves between equal nodes with equal load, whatever their size. */
static void test_equal(void **state)
{
	for (uint64_t seed = 0; seed < 2000; seed++) {
		struct world w;
		uint32_t jobs;

		random_seed(&chance, seed);
		jobs = any_of(1, 6);
		world_init(&w, any_of(2, 40), jobs);
		w.self.cpus = any_of(100, 8000);
		w.self.speed = any_of(1000, 40000);
		w.self.mem_free = any_of(500, 4000);
		for (size_t i = 0; i < w.view.node_count; i++) {
			uint32_t node = w.nodes[i].node;

			w.nodes[i] = w.self;
			w.nodes[i].node = node;
			w.nodes[i].age_ms = any_of(0, 5000);
		}
		assert_false(world_decide(&w));
		world_done(&w);
	}
}

static double seconds(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec * 1e-9;
}

/* Returns the CPU time, in µs, of one decision that moves nothing. */
static double measure(size_t nodes, size_t jobs, uint32_t runnable)
{
	double start, took;
	unsigned int i;
	struct world w;

	world_init(&w, nodes, jobs);
	for (size_t k = 0; k < w.view.node_count; k++)
		w.nodes[k].runnable = runnable;
	start = seconds();
	for (i = 0; i < 200000; i++) {
		w.view.now_ms++;
		assert_false(world_decide(&w));
		if (i % 64 == 63 && seconds() - start > 0.1)
			break;
	}
	took = (seconds() - start) / (i + 1) * 1e6;
	world_done(&w);
	return took;
}

static void test_speed(void **state)
{
	double idle = measure(257, 0, 0), equal = measure(257, 2, 2000);
	double busy = measure(257, 50, 50000);

	printf("# no job %.2f us, 2 jobs %.2f us, 50 jobs %.2f us; 257 nodes\n", idle, equal, busy);
	/* The cost grows with the jobs, and not with their square. The factor 4 is for noise. */
	assert_true(idle < equal);
	assert_true(busy < 4 * (50.0 / 2) * equal);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_decisions), cmocka_unit_test(test_places),
		cmocka_unit_test(test_seed),      cmocka_unit_test(test_equal),
		cmocka_unit_test(test_speed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
