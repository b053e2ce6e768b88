/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the balancer's decisions to move jobs because of load or files. */
#include <math.h>

#include "common/array.h"
#include "test/unit/policy/policy_world.h"

static void test_nothing(void **state)
{
	struct world w;

	world_init(&w, 8, 0);
	assert_false(world_decide(&w));
	assert_reason(&w, BALANCE_NOTHING);
	world_done(&w);
	/* Nothing moves if equal nodes have one job each, or if there is no other node. */
	world_init(&w, 8, 1);
	for (size_t i = 0; i < 7; i++)
		w.nodes[i].runnable = 1000;
	assert_false(world_decide(&w));
	w.view.node_count = 0;
	w.view.cluster = 1;
	assert_false(world_decide(&w));
	world_done(&w);
}

static void test_spreads(void **state)
{
	struct world w;

	world_init(&w, 8, 2);
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_LOAD);
	assert_in_range(w.decision.to, 2, 8);
	assert_int_equal(w.decision.load_here, 200);
	assert_int_equal(w.decision.load_there, 0);
	assert_true(w.decision.cost_here > w.decision.threshold);
	assert_true(w.decision.threshold > w.decision.cost_there);
	assert_int_equal(w.decision.move_ms, 150 + 2 * 20);
	assert_true(w.decision.age_needed_ms < 60000);
	/* Only one job moves at a time. */
	w.view.now_ms += 100;
	assert_false(world_decide(&w));
	assert_reason(&w, BALANCE_STAYS_BUSY);
	world_done(&w);
}

/* Of three jobs of 1 GiB that are 30 s old, only the one that writes little is worth a move. */
static void test_writes_decide(void **state)
{
	struct world w;

	world_init(&w, 8, 3);
	for (uint32_t i = 0; i < 3; i++) {
		w.jobs[i].memory = w.jobs[i].copyable = w.jobs[i].written = 1024;
		w.jobs[i].age_ms = 30000 + 2000 * i;
	}
	w.jobs[2].copyable = w.jobs[2].written = 0; /* not measured yet */
	assert_false(world_decide(&w));
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_int_equal(w.decision.downtime_ms, w.decision.move_ms);
	w.jobs[1].written = 10;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, w.jobs[1].job);
	assert_int_equal(w.decision.move_ms, 150 + 2 * 1024);
	assert_int_equal(w.decision.downtime_ms, 150 + 2 * 10);
	w.config.fill_ms_per_mib = 1;
	balance_configure(w.balance, &w.config);
	balance_explain(w.balance, &w.view, &w.jobs[1], &w.decision);
	assert_int_equal(w.decision.downtime_ms, 150 + 2 * 10 + 1014);
	world_done(&w);
}

/* 16 jobs start on one of eight quarter-CPU nodes. They spread evenly without any new gossip. */
static void test_sixteen_jobs(void **state)
{
	unsigned int count[9] = {0};
	struct world w;

	world_init(&w, 8, 16);
	w.self.cpus = 250;
	for (size_t i = 0; i < 7; i++)
		w.nodes[i].cpus = 250;
	count[1] = 16;
	while (world_decide(&w)) {
		count[1]--;
		count[w.decision.to]++;
		for (size_t i = 0; i < w.view.job_count; i++) {
			if (w.jobs[i].job != w.decision.job)
				continue;
			w.jobs[i] = w.jobs[--w.view.job_count];
			break;
		}
		balance_moved(w.balance, w.view.now_ms, w.decision.job, w.decision.to, true, 190,
			      20);
		w.view.now_ms += 200;
		for (size_t i = 0; i < 7; i++)
			w.nodes[i].age_ms += 200;
		/* The sample is taken once a second. */
		if (w.view.now_ms % 1000 < 200)
			w.self.runnable = (uint32_t)w.view.job_count * 1000;
	}
	for (size_t i = 1; i <= 8; i++)
		assert_int_equal(count[i], 2);
	world_done(&w);
}

/* Each of these conditions keeps two jobs here, although the other nodes are idle. */
static void test_held(void **state)
{
	static const struct {
		uint32_t job_flags, self_flags, here_ms;
		bool off;
		enum balance_reason reason;
	} cases[] = {
		{JOB_LOCKED, 0, 60000, false, BALANCE_STAYS_LOCKED},
		{JOB_STAYS, 0, 60000, false, BALANCE_STAYS_LOCKED},
		{JOB_FROZEN, 0, 60000, false, BALANCE_STAYS_LOCKED},
		{JOB_UNMOVABLE, 0, 60000, false, BALANCE_STAYS_UNMOVABLE},
		{JOB_MOVING, 0, 60000, false, BALANCE_STAYS_BUSY},
		{0, NODE_NO_MOVES, 60000, false, BALANCE_STAYS_UNMOVABLE},
		{0, NODE_NO_BALANCE, 60000, false, BALANCE_STAYS_OFF},
		{0, 0, 60000, true, BALANCE_STAYS_OFF},
		{0, 0, 500, false, BALANCE_STAYS_RESIDENCY},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world w;

		world_init(&w, 4, 2);
		w.jobs[0].flags = w.jobs[1].flags = cases[i].job_flags;
		w.jobs[0].here_ms = w.jobs[1].here_ms = cases[i].here_ms;
		w.self.flags = cases[i].self_flags;
		w.view.off = cases[i].off;
		balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
		assert_reason(&w, cases[i].reason);
		assert_int_equal(w.decision.to, 1);
		assert_false(world_decide(&w));
		world_done(&w);
	}
}

static void test_age(void **state)
{
	struct world w;

	world_init(&w, 4, 2);
	/* The other job will stay long, so a move halves this one's time: 25 · 190 ms / 0.5^2. */
	w.jobs[1].age_ms = 3600000;
	w.jobs[1].flags = JOB_LOCKED;
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_in_range(w.decision.age_needed_ms, 18900, 19100);
	w.jobs[0].age_ms = w.decision.age_needed_ms;
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_reason(&w, BALANCE_STAYS_YOUNG);
	assert_false(world_decide(&w));
	w.jobs[0].age_ms++;
	w.jobs[1].age_ms++;
	w.jobs[1].flags = JOB_LOCKED;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, 1);
	world_done(&w);
	/* A job does not move away from a young job, which will probably end soon. */
	world_init(&w, 4, 2);
	w.jobs[1].age_ms = 1500;
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_reason(&w, BALANCE_STAYS_YOUNG);
	assert_true(w.decision.age_needed_ms > 118000); /* 3040 · 60/1.5 and more */
	assert_false(world_decide(&w));
	w.self.runnable = 8000; /* but it does from other load, if seen twice */
	assert_false(world_decide(&w));
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, 1);
	world_done(&w);
	/*
	 * Load that is not a job has no known age, and counts like an unrelated job. Jobs of the
	 * same batch are known to last: 4 · 190 ms / 0.5^2.
	 */
	world_init(&w, 4, 1);
	w.self.runnable = 2000;
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_in_range(w.decision.age_needed_ms, 18900, 19100);
	world_done(&w);
	world_init(&w, 4, 2);
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_in_range(w.decision.age_needed_ms, 3000, 3100);
	world_done(&w);
	/* The young job does not delay a move to a faster node. */
	world_init(&w, 4, 2);
	w.jobs[1].age_ms = 1500;
	w.nodes[2].speed = 2 * SPEED_STANDARD;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, 1);
	assert_int_equal(w.decision.to, 4);
	assert_in_range(w.decision.age_needed_ms, 18900, 19100);
	world_done(&w);
	/* A large job must be older before it moves. */
	world_init(&w, 4, 2);
	w.jobs[0].memory = 1000;
	w.jobs[0].age_ms = w.jobs[1].age_ms = 10000;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, 2);
	world_done(&w);
}

/* The balancer learns how long moves really take. */
static void test_learns(void **state)
{
	struct world w;

	world_init(&w, 4, 2);
	for (unsigned int i = 0; i < 100; i++) {
		balance_moved(w.balance, w.view.now_ms, 100 + i, 2, true, 400 + 10 * 20, 20);
		balance_learn(w.balance, 400 + 10 * 300, 300);
	}
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_in_range(w.decision.move_ms, 550, 650); /* 400 + 10 · 20 */
	/* A single move that hung does not spoil the estimate. */
	balance_moved(w.balance, w.view.now_ms, 99, 2, true, 600000, 20);
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_in_range(w.decision.move_ms, 550, 1500);
	world_done(&w);
}

/* The job with the best ratio of gain to moving time goes first. */
static void test_cheap_first(void **state)
{
	struct world w;

	world_init(&w, 4, 4);
	w.jobs[0].memory = 1500;
	w.jobs[2].memory = 5;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, 3);
	world_done(&w);
	world_init(&w, 4, 4);
	w.jobs[1].age_ms = 600000;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, 2);
	world_done(&w);
}

static void test_refused(void **state)
{
	int64_t gap = 0, last;
	struct world w;
	uint64_t job;

	world_init(&w, 2, 2);
	assert_true(world_decide(&w));
	last = w.view.now_ms;
	/* Each refusal delays the next attempt for longer, even with fresh facts about the node. */
	for (unsigned int i = 0; i < 5; i++) {
		w.jobs[w.decision.job % 2].flags = JOB_LOCKED; /* lock the other job */
		balance_refused(w.balance, w.view.now_ms, w.decision.job, 2);
		w.nodes[0].age_ms = 0;
		do
			w.view.now_ms += 100;
		while (!world_decide(&w));
		assert_true(w.view.now_ms - last >= 2000);
		assert_true(w.view.now_ms - last > gap);
		gap = w.view.now_ms - last;
		last = w.view.now_ms;
	}
	assert_true(gap >= 30000);
	/* balance_forget() clears the delay of a job that has ended. */
	job = w.decision.job;
	balance_refused(w.balance, w.view.now_ms, job, 2);
	assert_false(world_decide(&w));
	balance_forget(w.balance, job);
	assert_true(world_decide(&w));
	world_done(&w);
}

static void test_failed(void **state)
{
	struct world w;

	world_init(&w, 8, 2);
	assert_true(world_decide(&w));
	w.jobs[w.decision.job % 2].flags = JOB_LOCKED;
	balance_moved(w.balance, w.view.now_ms, w.decision.job, w.decision.to, false, 100, 20);
	/* After a failed move the job waits a moment, and then avoids that node. */
	assert_false(world_decide(&w));
	for (uint32_t to = w.decision.to; w.view.now_ms < 1003000;) {
		w.view.now_ms += 1000;
		if (world_decide(&w))
			assert_int_not_equal(w.decision.to, to);
	}
	world_done(&w);
}

/* A decision that is never carried out does not block later ones for ever. */
static void test_pending(void **state)
{
	struct world w;
	uint64_t job;

	world_init(&w, 8, 3);
	assert_true(world_decide(&w));
	job = w.decision.job;
	w.jobs[job - 1].flags = JOB_MOVING;
	w.view.now_ms += 20000;
	assert_false(world_decide(&w));
	assert_reason(&w, BALANCE_STAYS_BUSY);
	w.jobs[job - 1].flags = 0;
	assert_true(world_decide(&w));
	world_done(&w);
}

static void test_files(void **state)
{
	struct world w;

	/* The job is alone in the cluster, and its files are on node 3. */
	world_init(&w, 4, 1);
	w.jobs[0].files[0] = (struct job_files){3, 8 * 1024};
	w.jobs[0].age_ms = 120000;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_FILES);
	assert_int_equal(w.decision.to, 3);
	world_done(&w);
	/* Files do not count if the user has declared the job CPU-bound. */
	world_init(&w, 4, 1);
	w.jobs[0].files[0] = (struct job_files){3, 8 * 1024};
	w.jobs[0].flags = JOB_CPU_BOUND;
	assert_false(world_decide(&w));
	world_done(&w);
	/* An I/O-bound job stays with its files although there is a faster node. */
	for (uint32_t io = 0; io < 2; io++) {
		world_init(&w, 4, 1);
		w.nodes[0].speed = 2 * SPEED_STANDARD;
		w.jobs[0].flags = io ? JOB_IO_BOUND : 0;
		w.jobs[0].files[0] = (struct job_files){1, 4 * 1024};
		assert_int_equal(world_decide(&w), !io);
		world_done(&w);
	}
}

static void test_excluded_nodes(void **state)
{
	static const uint32_t flags[] = {NODE_NO_GUESTS,  NODE_DRAINING,   NODE_NO_MOVES,
					 NODE_OWNER_BUSY, NODE_MEMORY_LOW, NODE_NO_BALANCE};
	struct world w;

	for (size_t i = 0; i < ARRAY_SIZE(flags); i++) {
		world_init(&w, 3, 4);
		w.nodes[1].flags = flags[i];
		assert_true(world_decide(&w));
		assert_int_equal(w.decision.to, 2);
		balance_moved(w.balance, w.view.now_ms, w.decision.job, 2, true, 100, 1);
		w.nodes[0].flags = flags[i];
		assert_false(world_decide(&w));
		balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
		assert_reason(&w, BALANCE_STAYS_NOWHERE);
		world_done(&w);
	}
}

static void test_explain(void **state)
{
	struct balance_decision d;
	struct world w;

	world_init(&w, 8, 3);
	w.nodes[3].speed = 3 * SPEED_STANDARD;
	for (uint64_t i = 0; i < 3; i++)
		balance_explain(w.balance, &w.view, &w.jobs[i], &d); /* changes no state */
	for (uint64_t i = 0; i < 3; i++) {
		balance_explain(w.balance, &w.view, &w.jobs[i], &d);
		if (d.reason == BALANCE_LOAD)
			break;
		assert_string_equal(balance_reason_name(d.reason), "busy"); /* another job moves */
	}
	assert_true(world_decide(&w));
	assert_int_equal(d.job, w.decision.job);
	assert_int_equal(d.to, w.decision.to);
	assert_int_equal(d.to, 5);
	assert_true(d.cost_here == w.decision.cost_here && d.cost_there == w.decision.cost_there);
	assert_true(d.threshold == w.decision.threshold);
	assert_true(fabs(d.threshold - 1.3 * d.cost_there) < 1e-9);
	world_done(&w);
	/* If no node is better, the explanation's costs show that. */
	world_init(&w, 8, 1);
	balance_explain(w.balance, &w.view, &w.jobs[0], &d);
	assert_string_equal(balance_reason_name(d.reason), "cost");
	assert_true(d.cost_here <= d.threshold && d.cost_here > 0);
	assert_int_equal(d.to, 1);
	world_done(&w);
}

static void test_names(void **state)
{
	for (int i = 0; i < BALANCE_REASONS; i++) {
		assert_non_null(balance_reason_name((enum balance_reason)i));
		for (int k = 0; k < i; k++)
			assert_string_not_equal(balance_reason_name((enum balance_reason)i),
						balance_reason_name((enum balance_reason)k));
	}
	assert_string_equal(balance_reason_name((enum balance_reason) - 1), "unknown");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_nothing),        cmocka_unit_test(test_spreads),
		cmocka_unit_test(test_writes_decide),  cmocka_unit_test(test_sixteen_jobs),
		cmocka_unit_test(test_held),           cmocka_unit_test(test_age),
		cmocka_unit_test(test_learns),         cmocka_unit_test(test_cheap_first),
		cmocka_unit_test(test_refused),        cmocka_unit_test(test_failed),
		cmocka_unit_test(test_pending),        cmocka_unit_test(test_files),
		cmocka_unit_test(test_excluded_nodes), cmocka_unit_test(test_explain),
		cmocka_unit_test(test_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
