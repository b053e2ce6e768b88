/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the moves that clear a node: drain, expel, and guests that make way for the owner. */
#include "test/unit/policy/policy_world.h"

/* Completes the move that was just decided. */
static void finish_move(struct world *w)
{
	size_t i = 0;

	while (w->jobs[i].job != w->decision.job)
		i++;
	w->jobs[i] = w->jobs[--w->view.job_count];
	balance_moved(w->balance, w->view.now_ms, w->decision.job, w->decision.to, true, 200, 20);
	w->view.now_ms += 200;
	for (size_t k = 0; k < w->view.node_count; k++)
		w->nodes[k].age_ms += 200;
	w->self.runnable = (uint32_t)w->view.job_count * 1000;
}

/*
 * A drain moves all unlocked jobs, whatever else would keep them, and spreads them evenly over the
 * nodes that accept them. balance_explain() agrees.
 */
static void test_drain(void **state)
{
	unsigned int count[6] = {0};
	struct world w;

	world_init(&w, 5, 12);
	w.nodes[3].flags = NODE_DRAINING; /* node 5 */
	w.jobs[1].flags = JOB_LOCKED;
	w.jobs[2].flags = JOB_STAYS;
	w.jobs[3].flags = JOB_FROZEN;
	w.jobs[4].here_ms = w.jobs[4].age_ms = 1;
	w.view.drain = w.view.off = true;
	for (unsigned int i = 0; i < 11; i++) {
		balance_explain(w.balance, &w.view, &w.jobs[2], &w.decision);
		assert_true(w.decision.reason == BALANCE_DRAIN ||
			    w.decision.reason == BALANCE_STAYS_BUSY);
		assert_true(world_decide(&w));
		assert_reason(&w, BALANCE_DRAIN);
		count[w.decision.to]++;
		finish_move(&w);
	}
	for (size_t i = 2; i <= 4; i++)
		assert_in_range(count[i], 3, 4);
	assert_false(world_decide(&w));
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_reason(&w, BALANCE_STAYS_LOCKED);
	world_done(&w);
}

static void test_drain_order(void **state)
{
	struct world w;

	world_init(&w, 3, 4);
	w.self.flags = NODE_DRAINING; /* has the same effect as view.drain */
	for (size_t i = 0; i < 4; i++)
		w.jobs[i].memory = 400 - 100 * (uint32_t)i;
	for (uint64_t job = 4; job >= 1; job--) {
		assert_true(world_decide(&w));
		assert_int_equal(w.decision.job, job); /* the quickest move first */
		finish_move(&w);
	}
	world_done(&w);
}

static void test_nowhere(void **state)
{
	struct world w;

	world_init(&w, 3, 1);
	w.view.drain = true;
	w.nodes[0].mem_free = 210;
	w.nodes[1].flags = NODE_NO_GUESTS;
	w.jobs[0].memory = 100;
	assert_false(world_decide(&w));
	assert_reason(&w, BALANCE_STAYS_NOWHERE);
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_reason(&w, BALANCE_STAYS_NOWHERE);
	/* The job's home takes it despite the lack of memory. */
	w.jobs[0].home = 2;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.to, 2);
	world_done(&w);
}

static void test_expel(void **state)
{
	struct world w;

	world_init(&w, 4, 4);
	w.jobs[1].home = 3;
	w.jobs[3].home = 4;
	w.jobs[3].flags = JOB_STAYS | JOB_FROZEN;
	w.view.expel = true;
	for (unsigned int i = 0; i < 2; i++) {
		assert_true(world_decide(&w));
		assert_reason(&w, BALANCE_OWNER);
		assert_int_equal(w.decision.job % 2, 0);
		finish_move(&w);
	}
	w.view.off = true;
	assert_false(world_decide(&w)); /* the node's own jobs stay */
	world_done(&w);
}

static void test_expel_home(void **state)
{
	struct world w;

	world_init(&w, 3, 1);
	w.jobs[0].home = 3;
	w.view.expel = true;
	w.nodes[0].flags = NODE_NO_GUESTS;
	w.nodes[1].flags = NODE_NO_GUESTS; /* the job's home, where it is not a guest */
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.to, 3);
	world_done(&w);
}

/* Guests leave if the owner's work has to wait for them, but only as many as needed. */
static void test_owner(void **state)
{
	struct world w;

	world_init(&w, 4, 4);
	w.self.cpus = 4000;
	w.view.off = true;
	w.jobs[0].home = w.jobs[1].home = 3;
	w.self.runnable = 4000;
	w.self.flags = NODE_OWNER_BUSY;
	assert_false(world_decide(&w)); /* each task has a CPU */
	w.self.cpus = 3000;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_OWNER);
	assert_in_range(w.decision.job, 1, 2);
	finish_move(&w);
	assert_false(world_decide(&w)); /* three tasks are left for three CPUs */
	w.self.cpus = 2000;
	w.jobs[0].flags = w.jobs[1].flags = w.jobs[2].flags = JOB_LOCKED;
	assert_false(world_decide(&w)); /* locked jobs stay */
	w.jobs[0].flags = w.jobs[1].flags = w.jobs[2].flags = 0;
	assert_true(world_decide(&w));
	finish_move(&w);
	w.self.cpus = 1000;
	assert_false(world_decide(&w)); /* no guests are left */
	world_done(&w);
	/* Guests do not drive each other out. */
	world_init(&w, 4, 2);
	w.view.off = true;
	w.self.flags = NODE_OWNER_BUSY;
	w.jobs[0].home = w.jobs[1].home = 3;
	assert_false(world_decide(&w));
	w.self.runnable = 3500; /* other load does, if it is seen twice */
	assert_false(world_decide(&w));
	assert_true(world_decide(&w));
	world_done(&w);
}

/* The reasons rank in this order: drain, memory, owner, load. */
static void test_order(void **state)
{
	static const enum balance_reason order[] = {BALANCE_DRAIN, BALANCE_MEMORY, BALANCE_OWNER,
						    BALANCE_LOAD};

	for (size_t i = 0; i < 4; i++) {
		struct world w;

		world_init(&w, 4, 4);
		w.jobs[0].home = 3;
		w.view.drain = i < 1;
		if (i < 2)
			w.self.mem_free = 100;
		w.view.expel = i < 3;
		assert_true(world_decide(&w));
		assert_reason(&w, order[i]);
		world_done(&w);
	}
}

/* Neither load nor the owner's work moves a job that listens, but memory, expel and drain do. */
static void test_listener(void **state)
{
	uint32_t mem_free;
	struct world w;

	world_init(&w, 4, 3);
	for (size_t i = 0; i < 3; i++) {
		w.jobs[i].flags = JOB_LISTENS;
		w.jobs[i].home = 3;
		w.jobs[i].memory = 300;
	}
	w.self.runnable = 5000;
	w.self.flags = NODE_OWNER_BUSY;
	assert_false(world_decide(&w));
	balance_explain(w.balance, &w.view, &w.jobs[0], &w.decision);
	assert_reason(&w, BALANCE_STAYS_LISTENS);
	mem_free = w.self.mem_free;
	w.self.mem_free = 100;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_MEMORY);
	finish_move(&w);
	w.self.mem_free = mem_free;
	w.view.expel = true;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_OWNER);
	finish_move(&w);
	w.view.drain = true;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_DRAIN);
	world_done(&w);
}

/* Returns how many of 20 jobs of @mib a drain moves at a time, with so much free memory. */
static unsigned int count_overlap(uint32_t cpus, uint32_t mib, uint32_t free_here,
				  uint32_t free_there)
{
	unsigned int count = 0, moving = 0;
	struct world w;

	world_init(&w, 2, 20);
	w.view.drain = w.view.in_parallel = true;
	w.self.cpus = w.nodes[0].cpus = cpus * 1000;
	w.self.mem_free = free_here;
	w.nodes[0].mem_free = free_there;
	for (size_t i = 0; i < 20; i++)
		w.jobs[i].memory = mib;
	for (; world_decide(&w); count++) {
		assert_false(moving >> w.decision.job & 1);
		moving |= 1u << w.decision.job;
	}
	world_done(&w);
	return count;
}

static void test_overlap(void **state)
{
	assert_int_equal(count_overlap(64, 1, 4000, 4000), 8);
	assert_int_equal(count_overlap(256, 1, 4000, 4000), BALANCE_MOVES_MAX);
	assert_int_equal(count_overlap(1, 1, 4000, 4000), 3);
	assert_int_equal(count_overlap(64, 600, 4000, 4000), 1);
	assert_int_equal(count_overlap(64, 100, 600, 4000), 2);
	assert_int_equal(count_overlap(64, 100, 4000, 600), 2);
	assert_int_equal(count_overlap(64, 100, 10, 4000), 1);
}

static void test_large_moves_overlap_on_a_fast_network(void **state)
{
	struct world w;

	world_init(&w, 1, 0);
	w.self.cpus = 64000;
	w.self.mem_free = 500000;
	assert_false(balance_can_overlap(w.balance, &w.self, 2, 20000));
	for (int i = 0; i < 20; i++)
		balance_learn(w.balance, 10000, 10000);
	assert_true(balance_can_overlap(w.balance, &w.self, 5, 50000));
	assert_false(balance_can_overlap(w.balance, &w.self, 6, 60000));
	for (int i = 0; i < 4; i++)
		balance_learn(w.balance, 90000, 10000);
	assert_false(balance_can_overlap(w.balance, &w.self, 2, 20000));
	world_done(&w);
}

/* The node sends off exactly its surplus, although samples still show the jobs that are leaving. */
static void test_large_node_sheds_in_parallel(void **state)
{
	unsigned int count = 0;
	struct world w;

	world_init(&w, 8, 34);
	w.self.cpus = 64000;
	w.self.cores = 32000;
	for (size_t i = 0; i < 34; i++)
		w.jobs[i].age_ms = 3600000;
	while (world_decide(&w))
		count++;
	assert_int_equal(count, 2);
	world_done(&w);
}

static void test_moves_for_load_yield_to_memory(void **state)
{
	struct world w;

	world_init(&w, 8, 60);
	w.self.cpus = 32000;
	assert_true(world_decide(&w));
	assert_true(world_decide(&w));
	w.jobs[59].growth = 2000;
	w.nodes[6].mem_total = w.nodes[6].mem_free = 500000;
	assert_false(world_decide(&w));
	w.jobs[59].growth = 0;
	assert_true(world_decide(&w));
	world_done(&w);
}

static void test_busy_node_takes_sleeping_job(void **state)
{
	struct job_facts j = world_job(9);
	struct world w;

	world_init(&w, 2, 4);
	assert_false(balance_accept(w.balance, &w.view, &j, 0));
	j.demand = 0;
	assert_true(balance_accept(w.balance, &w.view, &j, 0));
	world_done(&w);
}

static void test_make_room(void **state)
{
	struct world w;

	world_init(&w, 4, 2);
	w.jobs[0].flags = JOB_LISTENS;
	w.nodes[0].mem_free = 10;
	w.nodes[1].runnable = 500; /* node 4 would be cheaper */
	assert_false(balance_make_room(w.balance, &w.view, &w.jobs[0], 3, &w.decision));
	assert_false(balance_make_room(w.balance, &w.view, &w.jobs[1], 2, &w.decision));
	assert_true(balance_make_room(w.balance, &w.view, &w.jobs[1], 3, &w.decision));
	assert_reason(&w, BALANCE_ROOM);
	assert_int_equal(w.decision.to, 3);
	assert_false(world_decide(&w));
	assert_reason(&w, BALANCE_STAYS_BUSY);
	world_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_drain),
		cmocka_unit_test(test_drain_order),
		cmocka_unit_test(test_nowhere),
		cmocka_unit_test(test_expel),
		cmocka_unit_test(test_expel_home),
		cmocka_unit_test(test_owner),
		cmocka_unit_test(test_order),
		cmocka_unit_test(test_listener),
		cmocka_unit_test(test_overlap),
		cmocka_unit_test(test_large_moves_overlap_on_a_fast_network),
		cmocka_unit_test(test_large_node_sheds_in_parallel),
		cmocka_unit_test(test_moves_for_load_yield_to_memory),
		cmocka_unit_test(test_busy_node_takes_sleeping_job),
		cmocka_unit_test(test_make_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
