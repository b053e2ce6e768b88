/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the moves that avoid a memory shortage. Nodes have 4096 MiB and reserve 5 %, or 204 MiB. */
#include "test/unit/policy/policy_world.h"

enum { RESERVE = 204 };

static void test_enough(void **state)
{
	struct world w;

	world_init(&w, 4, 1);
	w.view.off = true;
	w.self.mem_free = RESERVE;
	assert_false(world_decide(&w));
	w.jobs[0].growth = 10;
	w.self.mem_free = 1000;
	assert_false(world_decide(&w)); /* memory lasts for 80 s */
	world_done(&w);
}

static void test_low(void **state)
{
	struct world w;

	world_init(&w, 4, 3);
	w.self.mem_free = 100;
	w.jobs[0].memory = 50;   /* frees too little */
	w.jobs[1].memory = 2000; /* frees enough, but moves more slowly than the next */
	w.jobs[2].memory = 300;
	w.jobs[2].age_ms = w.jobs[2].here_ms = 1; /* residency does not count */
	w.view.off = true;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_MEMORY);
	assert_int_equal(w.decision.job, 3);
	world_done(&w);
}

static void test_low_all(void **state)
{
	struct world w;

	/* If no job frees enough alone, the one that frees most for its moving time goes. */
	world_init(&w, 4, 3);
	w.view.off = true;
	w.self.mem_free = 4;
	w.jobs[0].memory = 10;
	w.jobs[1].memory = 150;
	w.jobs[2].memory = 60;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.job, 2);
	world_done(&w);
	/* No job may move. */
	world_init(&w, 4, 3);
	w.view.off = true;
	w.self.mem_free = 4;
	w.jobs[0].flags = JOB_LOCKED;
	w.jobs[1].flags = JOB_UNMOVABLE;
	w.jobs[2].flags = JOB_STAYS;
	assert_false(world_decide(&w));
	world_done(&w);
}

/* A growing job leaves while there is still time to move it. */
static void test_growth(void **state)
{
	double left;
	struct world w;

	world_init(&w, 4, 1);
	w.view.off = true;
	w.jobs[0].growth = 50;
	w.jobs[0].memory = 1000;
	w.self.mem_free = 1800;
	for (;;) {
		bool goes = world_decide(&w);

		left = (w.self.mem_free - RESERVE) / 50.0; /* s */
		if (goes)
			break;
		assert_true(left > 0.15 + 0.002 * w.jobs[0].memory);
		w.self.mem_free -= 50;
		w.jobs[0].memory += 50;
		w.view.now_ms += 1000;
	}
	assert_reason(&w, BALANCE_MEMORY);
	/* It leaves with one decision period to spare, but not needlessly early. */
	assert_true(left > 1 + w.decision.move_ms / 1000.0);
	assert_true(left < 10);
	world_done(&w);
}

/*
 * Jobs leave in time for memory that they have only announced, if another node has room for it.
 * Other jobs do not leave for that reason.
 */
static void test_promise(void **state)
{
	struct world w;

	world_init(&w, 4, 3);
	w.view.off = true;
	w.jobs[0].growth = 1;
	w.jobs[1].mem_hint = 10000000;
	assert_false(world_decide(&w));
	w.jobs[1].mem_hint = 1500;
	w.jobs[2].mem_hint = 2500;
	w.jobs[1].growth = w.jobs[2].growth = 100; /* they grow only up to the hint */
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_MEMORY);
	assert_in_range(w.decision.job, 2, 3);
	assert_int_equal(w.decision.memory, w.jobs[w.decision.job - 1].mem_hint);
	world_done(&w);
}

/* A job avoids nodes where memory would run out next. */
static void test_target(void **state)
{
	struct world w;

	world_init(&w, 4, 1);
	w.view.off = true;
	w.self.mem_free = 100;
	w.jobs[0].memory = 600;
	w.nodes[0].mem_free = 600 + RESERVE - 10; /* does not fit */
	w.nodes[1].mem_free = 2000;
	w.nodes[1].flags = NODE_MEMORY_LOW;
	w.nodes[2].mem_free = 900;
	w.nodes[2].runnable = 5000;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.to, 4);
	world_done(&w);
	/* Growth counts: the job prefers a loaded node that has room for it. */
	world_init(&w, 3, 1);
	w.view.off = true;
	w.self.mem_free = 100;
	w.jobs[0].memory = 600;
	w.jobs[0].growth = 20;
	w.nodes[0].mem_free = 600 + RESERVE + 300;
	w.nodes[1].mem_free = 600 + RESERVE + 1000;
	w.nodes[1].runnable = 5000;
	assert_true(world_decide(&w));
	assert_int_equal(w.decision.to, 3);
	w.nodes[1].mem_free = 600;
	balance_moved(w.balance, w.view.now_ms, 1, 3, false, 1, 1);
	balance_forget(w.balance, 1);
	assert_true(world_decide(&w)); /* the only node that still fits */
	assert_int_equal(w.decision.to, 2);
	world_done(&w);
}

/* If the large job fits nowhere, a smaller one leaves to make room for it. */
static void test_makes_room(void **state)
{
	struct world w;

	world_init(&w, 3, 2);
	w.view.off = true;
	w.self.mem_free = 250;
	w.jobs[0].memory = 3000;
	w.jobs[0].growth = 20;
	w.jobs[1].memory = 700;
	w.nodes[0].mem_free = w.nodes[1].mem_free = 1500;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_MEMORY);
	assert_int_equal(w.decision.job, 2);
	world_done(&w);
}

/* NODE_MEMORY_LOW causes a move even if the free memory looks sufficient. */
static void test_flag(void **state)
{
	struct world w;

	world_init(&w, 3, 1);
	w.view.off = true;
	w.jobs[0].memory = 500;
	w.self.flags = NODE_MEMORY_LOW;
	assert_true(world_decide(&w));
	assert_reason(&w, BALANCE_MEMORY);
	world_done(&w);
	/* Nothing moves if the node's memory is unknown. */
	world_init(&w, 3, 1);
	w.self.mem_total = w.self.mem_free = 0;
	assert_false(world_decide(&w));
	world_done(&w);
}

/* Memory of a job that was just sent to a node counts as used there. */
static void test_debit(void **state)
{
	struct world w;

	world_init(&w, 2, 2);
	w.view.off = true;
	w.self.mem_free = 0;
	w.jobs[0].memory = w.jobs[1].memory = 150;
	w.nodes[0].mem_free = RESERVE + 200;
	assert_true(world_decide(&w));
	balance_moved(w.balance, w.view.now_ms, w.decision.job, 2, true, 400, 150);
	w.jobs[0] = w.jobs[2 - w.decision.job];
	w.view.job_count = 1;
	w.nodes[0].age_ms += 2000;
	w.view.now_ms += 2000;
	assert_false(world_decide(&w));
	w.nodes[0].age_ms = 0; /* a fresh report replaces the debit */
	assert_true(world_decide(&w));
	world_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_enough),     cmocka_unit_test(test_low),
		cmocka_unit_test(test_low_all),    cmocka_unit_test(test_promise),
		cmocka_unit_test(test_growth),     cmocka_unit_test(test_target),
		cmocka_unit_test(test_makes_room), cmocka_unit_test(test_flag),
		cmocka_unit_test(test_debit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
