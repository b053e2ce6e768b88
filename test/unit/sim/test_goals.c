/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that the daemon's balancing reaches its goals on simulated clusters, at sizes that take
 * only seconds.
 */
#include <math.h>

#include "common/array.h"
#include "sim/run.h"
#include "test/unit/sim/sim_setting.h"

static struct sim_conf scenario(const char *name, const char *hours, uint64_t seed)
{
	struct sim_conf c;
	struct err e = {0};

	sim_conf_init(&c);
	if (sim_conf_scenario(&c, name, &e) < 0)
		fail_msg("%s", e.text);
	if (hours)
		set(&c, "hours", hours);
	c.seed = seed;
	return c;
}

/* Runs one policy on the trace that the settings describe. */
static struct result run(const struct sim_conf *c, const struct sim_policy *p)
{
	struct result r;
	struct trace t;
	struct err e;

	assert_int_equal(trace_make(&t, c, &e), 0);
	assert_int_equal(sim_run(c, &t, p, &r), 0);
	trace_done(&t);
	print_message("# %s: slowdown %.2f, makespan %.2f of the bound, %u moves, %u useless, "
		      "%u overloads, %.2f refusals per job\n",
		      p->name, r.mean, r.makespan / r.makespan_bound, (unsigned int)r.moves,
		      (unsigned int)r.useless_moves, (unsigned int)r.overloads,
		      (double)r.refused / r.jobs);
	return r;
}

static double mean(const struct sim_conf *c, const struct sim_policy *p)
{
	struct result r = run(c, p);
	double m = r.mean;

	assert_int_equal(r.unfinished, 0);
	result_done(&r);
	return m;
}

/* Our slowdown is at least 10 % below both variants of classic MOSIX, and 30 % below E-PVM. */
static void test_slowdown(void **state)
{
	for (uint64_t seed = 1; seed <= 2; seed++) {
		struct sim_conf c = scenario("opportunity", "0.15", seed);
		double ours = mean(&c, &policy_ours);

		assert_true(ours <= 0.9 * mean(&c, &policy_mosix));
		assert_true(ours <= 0.9 * mean(&c, &policy_mosix_best));
		assert_true(ours <= 0.7 * mean(&c, &policy_epvm));
		assert_true(ours <= 0.9 * mean(&c, &policy_two_choices));
	}
}

/* The lead does not come from the rivals' stale knowledge: it holds with exact knowledge too. */
static void test_slowdown_exact(void **state)
{
	struct sim_conf c = scenario("opportunity", "0.15", 1);
	double ours;

	set(&c, "arrivals", "load:0.9");
	set(&c, "gossip", "exact");
	ours = mean(&c, &policy_ours);
	assert_true(ours <= 1.02 * mean(&c, &policy_mosix_best));
	assert_true(ours <= 0.9 * mean(&c, &policy_mosix));
	assert_true(ours <= mean(&c, &policy_epvm));
}

static void test_compile(void **state)
{
	struct sim_conf c = scenario("compile", NULL, 1);
	struct result r = run(&c, &policy_ours);

	assert_true(r.makespan <= 1.15 * r.makespan_bound);
	result_done(&r);
}

/* Returns how much sooner a family ends than the same work as one job. */
static double family_speed_up(uint32_t nodes, const char *length)
{
	struct sim_conf c = scenario("family", NULL, 1);
	struct result whole, spread;
	double ratio;

	c.nodes = nodes;
	c.make_jobs = 2 * nodes;
	if (length)
		set(&c, "length", length);
	whole = run(&c, &policy_none);
	spread = run(&c, &policy_ours);
	assert_int_equal(spread.slowdown_count, spread.jobs);
	assert_true(spread.moves <= spread.jobs / 100);
	ratio = whole.makespan / spread.makespan;
	result_done(&whole);
	result_done(&spread);
	return ratio;
}

static void test_family(void **state)
{
	assert_true(family_speed_up(4, NULL) >= 3.2);
	assert_true(family_speed_up(8, NULL) >= 5.5);
	/* Home can start five such tasks in the time that one takes. */
	assert_float_equal(family_speed_up(32, "fixed:0.1"), 4.75, 0.25);
}

/* All jobs end, even if their homes crash while they compute starts. */
static void test_costly_starts_with_faults(void **state)
{
	struct sim_conf c = scenario("churn", "0.05", 1);

	set(&c, "nodes", "8");
	set(&c, "start-cpu", "1");
	set(&c, "mtbf", "60");
	set(&c, "repair", "5");
	set(&c, "length", "fixed:5");
	set(&c, "drain", "1");
	for (unsigned int i = 0; i < SIM_POLICIES; i++)
		assert_true(mean(&c, sim_policies[i]) >= 1);
}

static void test_memory(void **state)
{
	for (uint64_t seed = 1; seed <= 3; seed++) {
		struct sim_conf c = scenario("memory", "0.5", seed);
		struct result r = run(&c, &policy_ours);

		assert_int_equal(r.avoidable_overloads, 0);
		assert_int_equal(r.ooms, 0);
		result_done(&r);
	}
}

/* ------------------------------------------------------------------ moves */

struct useless_case {
	const char *scenario, *hours, *name, *value;
	uint64_t seeds;
};

/* Fewer than one move in twenty is useless, that is, gains the job nothing. */
static void test_useless(void **state)
{
	static const struct useless_case cases[] = {
		{"opportunity", "0.3", "arrivals", "load:0.7", 12},
		{"opportunity", "0.3", "arrivals", "load:0.9", 6},
		{"herd", "0.3", "drain", "-1", 2},
		{"partition", "0.3", "drain", "-1", 12},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		uint64_t moves = 0, useless = 0;

		for (uint64_t seed = 1; seed <= cases[i].seeds; seed++) {
			struct sim_conf c = scenario(cases[i].scenario, cases[i].hours, seed);
			struct result r;

			set(&c, cases[i].name, cases[i].value);
			r = run(&c, &policy_ours);
			moves += r.load_moves;
			useless += r.useless_moves;
			result_done(&r);
		}
		print_message("# %s: %u of %u moves useless\n", cases[i].scenario,
			      (unsigned int)useless, (unsigned int)moves);
		assert_true(moves >= 20);
		assert_true(useless * 20 < moves);
	}
}

/* Equal jobs on equal nodes do not move, although samples are wrong by up to a fifth. */
static void test_pingpong(void **state)
{
	struct sim_conf c = scenario("pingpong", NULL, 1);
	struct result r = run(&c, &policy_ours);

	assert_int_equal(r.moves, 0);
	result_done(&r);
}

/* Returns the makespan of four jobs of 2 GiB that start on the first of four nodes. */
static double large_jobs_take(const char *writes)
{
	struct sim_conf c = scenario("pingpong", NULL, 1);
	struct result r;
	double seconds;

	set(&c, "nodes", "4");
	set(&c, "cpus", "1");
	set(&c, "memory", "16G");
	set(&c, "arrivals", "once:4");
	set(&c, "homes", "1");
	set(&c, "home-threshold", "10000");
	set(&c, "length", "fixed:200");
	set(&c, "job-memory", "fixed:2G");
	set(&c, "writes", writes);
	r = run(&c, &policy_ours);
	seconds = r.makespan;
	result_done(&r);
	return seconds;
}

static void test_quiet_memory_spreads_sooner(void **state)
{
	assert_true(large_jobs_take("0.005") < 0.8 * large_jobs_take("1"));
}

/* Returns settings for nodes with a quarter of a CPU, where a move takes half a second. */
static struct sim_conf quarters(void)
{
	struct sim_conf c = scenario("pingpong", NULL, 1);

	set(&c, "cpus", "0.25");
	set(&c, "move-fixed", "0.5");
	set(&c, "job-memory", "fixed:16M");
	return c;
}

/* With one job per node no job moves, and hardly any with noisy samples. */
static void test_quarters_stay(void **state)
{
	struct sim_conf c = quarters();
	struct result r;

	r = run(&c, &policy_ours);
	assert_true(r.moves * 60 <= r.makespan);
	result_done(&r);
	set(&c, "noise", "0");
	r = run(&c, &policy_ours);
	assert_int_equal(r.moves, 0);
	result_done(&r);
}

/* Returns the seconds from the jobs' arrival until every node has one to three (two on average). */
static double settled_after(const struct result *r)
{
	double at = HUGE_VAL;

	for (uint32_t i = r->point_count; i-- > 0;) {
		const struct result_point *p = &r->points[i];

		if (fabs((double)p->mean - 2 / 0.25) > 0.1)
			continue; /* a job is moving, has not yet arrived, or has ended */
		if ((double)p->most > 3.01 / 0.25 || (double)p->spread > 1.01 / 0.25)
			break;
		at = (double)p->seconds - 10;
	}
	return at;
}

/*
 * Sixteen jobs from the first of eight quarter-CPU nodes spread quickly, both if they are placed
 * and if they start at home and must move while only seconds old.
 */
static void test_quarters_spread(void **state)
{
	for (int at_home = 0; at_home < 2; at_home++) {
		struct sim_conf c = quarters();
		struct result r;

		set(&c, "noise", "0");
		set(&c, "arrivals", "once:16");
		set(&c, "homes", "1");
		set(&c, "length", "fixed:30");
		if (at_home)
			set(&c, "home-threshold", "100000");
		r = run(&c, &policy_ours);
		print_message("# settled after %.0f s, makespan %.0f s\n", settled_after(&r),
			      r.makespan);
		assert_true(settled_after(&r) <= (at_home ? 15 : 2));
		assert_true(r.makespan <= 1.25 * 2 * 30 / 0.25);
		assert_true(r.moves <= (at_home ? 20 : 2));
		result_done(&r);
	}
}

/* Sixteen jobs from the first of eight nodes spread over all of them. */
static void test_spreads(void **state)
{
	struct sim_conf c = scenario("pingpong", NULL, 1);
	struct result r;

	set(&c, "arrivals", "once:16");
	set(&c, "homes", "1");
	set(&c, "length", "fixed:30");
	r = run(&c, &policy_ours);
	assert_true(r.makespan <= 1.25 * 60);
	result_done(&r);
}

/* Bursts of 50 jobs from four nodes do not crowd onto the same targets. */
static void test_herd(void **state)
{
	struct sim_conf c = scenario("herd", "0.1", 1);
	struct result r = run(&c, &policy_ours);

	/* With 50 jobs on 32 nodes, no node should get more than two. */
	assert_true(r.p99 <= 2.5);
	result_done(&r);
}

/* All jobs finish despite crashes, lost datagrams and a partition. */
static void test_faults(void **state)
{
	static const char *const names[] = {"churn", "partition"};

	for (int i = 0; i < 2; i++) {
		struct sim_conf c = scenario(names[i], "0.2", 1);
		struct result r;

		set(&c, "mtbf", "1200");
		r = run(&c, &policy_ours);
		assert_int_equal(r.unfinished, 0);
		assert_true(r.lost > 0);
		assert_true(r.mean < 2);
		result_done(&r);
	}
}

/* ------------------------------------------------------------------ large nodes */

/* Runs @count equal jobs from one of 30 nodes, which have 1881 cores with two threads each. */
static struct result burst_on_servers(const char *count, const char *name, const char *value)
{
	struct sim_conf c = scenario("servers", NULL, 1);

	set(&c, "arrivals", count);
	set(&c, "homes", "1");
	set(&c, "length", "fixed:20");
	set(&c, "job-memory", "fixed:64M");
	set(&c, name, value);
	return run(&c, &policy_ours);
}

static void test_cores_fill_first(void **state)
{
	struct result r = burst_on_servers("once:1800", "drain", "-1");

	assert_true(r.worst <= 1.01);
	result_done(&r);
}

/* With two jobs on each core, they take 1.6 times as long. */
static void test_all_cpus_fill(void **state)
{
	struct result r = burst_on_servers("once:3600", "drain", "-1");

	assert_true(r.worst <= 1.61);
	assert_true(r.refused < r.jobs / 10);
	result_done(&r);
}

static void test_large_node_sheds_jobs(void **state)
{
	struct result r = burst_on_servers("once:200", "home-threshold", "100000");

	assert_true(r.moves >= 100);
	result_done(&r);
}

/* ------------------------------------------------------------------ gossip */

static struct know_stats gossip(uint32_t nodes, const char *kind, double *ret_formula)
{
	struct sim_conf c = scenario("partition", "0.04", 1);
	struct know_stats g;
	struct result r;

	set(&c, "partition", "0,0");
	set(&c, "arrivals", "rate:1");
	set(&c, "drain", "0");
	c.nodes = nodes;
	set(&c, "gossip", kind);
	r = run(&c, &policy_none);
	g = r.gossip;
	*ret_formula = r.age_average;
	print_message("# %u nodes, %s: age %.2f, formula %.2f, %.0f bytes/s\n", nodes, kind,
		      g.age_sum / (double)g.age_count, r.age_average, r.bytes_per_node);
	result_done(&r);
	return g;
}

/* The average age matches the formula, and a node's traffic does not grow with the cluster. */
static void test_gossip(void **state)
{
	static const uint32_t sizes[] = {32, 64, 128, 200, 256};
	double least = HUGE_VAL, most = 0;

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		double formula, bytes;
		struct know_stats g = gossip(sizes[i], "real", &formula);
		double age = g.age_sum / (double)g.age_count;

		assert_true(fabs(age - formula) <= 0.15 * formula);
		bytes = (double)g.bytes / g.node_seconds;
		least = fmin(least, bytes);
		most = fmax(most, bytes);
	}
	assert_true(most <= 3000);
	assert_true(most <= 1.1 * least);
}

/* The model for large clusters agrees with the real gossip at a size where both can run. */
static void test_model(void **state)
{
	double formula;
	struct know_stats real = gossip(150, "real", &formula);
	struct know_stats model = gossip(150, "model", &formula);
	double a = real.age_sum / (double)real.age_count;
	double b = model.age_sum / (double)model.age_count;

	assert_true(fabs(a - b) <= 0.15 * a);
	assert_true(fabs((double)real.bytes / real.node_seconds -
			 (double)model.bytes / model.node_seconds) <=
		    0.15 * (double)real.bytes / real.node_seconds);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_slowdown),
		cmocka_unit_test(test_slowdown_exact),
		cmocka_unit_test(test_compile),
		cmocka_unit_test(test_family),
		cmocka_unit_test(test_costly_starts_with_faults),
		cmocka_unit_test(test_memory),
		cmocka_unit_test(test_pingpong),
		cmocka_unit_test(test_quiet_memory_spreads_sooner),
		cmocka_unit_test(test_spreads),
		cmocka_unit_test(test_herd),
		cmocka_unit_test(test_faults),
		cmocka_unit_test(test_gossip),
		cmocka_unit_test(test_model),
		cmocka_unit_test(test_useless),
		cmocka_unit_test(test_quarters_stay),
		cmocka_unit_test(test_quarters_spread),
		cmocka_unit_test(test_cores_fill_first),
		cmocka_unit_test(test_all_cpus_fill),
		cmocka_unit_test(test_large_node_sheds_jobs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
