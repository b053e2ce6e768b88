/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests home's verdicts on the copies that a node lists in a GuestList (policy/reconcile.h). */
#include "common/array.h"
#include "policy/reconcile.h"
#include "test/unit/harness.h"

enum { NODE = 2, OTHER = 3, JOB = 5, MOVE = 17 };

/* The job's valid copy is generation 4 at NODE, created by MOVE. */
static const struct handover_job job = {.job = JOB, .gen = 4, .node = NODE, .move = MOVE};
static const struct handover_job no_job = {.job = JOB};

static const struct {
	enum handover_copy state;
	uint32_t gen;
	uint64_t move;
	uint32_t node;
	uint64_t arbiter;
	enum reconcile_verdict verdict;
} cases[] = {
	/* running copies */
	{HANDOVER_COPY_RUNNING, 4, 0, NODE, 0, RECONCILE_KEEP},
	{HANDOVER_COPY_STARTING, 4, 0, NODE, 0, RECONCILE_KEEP},
	{HANDOVER_COPY_RUNNING, 4, 0, NODE, 18, RECONCILE_KEEP},
	{HANDOVER_COPY_RUNNING, 3, 0, NODE, 0, RECONCILE_KILL},
	{HANDOVER_COPY_RUNNING, 3, 0, OTHER, MOVE, RECONCILE_KILL},
	{HANDOVER_COPY_RUNNING, 4, 0, OTHER, 0, RECONCILE_KILL},
	{HANDOVER_COPY_RUNNING, 5, 0, NODE, 0, RECONCILE_KILL},
	/* ended copies */
	{HANDOVER_COPY_ENDED, 4, 0, NODE, 0, RECONCILE_ENDED},
	{HANDOVER_COPY_ENDED, 3, 0, NODE, 0, RECONCILE_ACK},
	{HANDOVER_COPY_ENDED, 4, 0, OTHER, 0, RECONCILE_ACK},
	/* copies in a move whose arbiter exists */
	{HANDOVER_COPY_DUMPING, 4, 18, NODE, 18, RECONCILE_KEEP},
	{HANDOVER_COPY_DUMPED, 4, 18, NODE, 18, RECONCILE_KEEP},
	{HANDOVER_COPY_RESTORING, 5, 18, OTHER, 18, RECONCILE_KEEP},
	{HANDOVER_COPY_READY, 5, 18, OTHER, 18, RECONCILE_KEEP},
	{HANDOVER_COPY_DUMPED, 3, MOVE, OTHER, MOVE, RECONCILE_KEEP},
	{HANDOVER_COPY_READY, 4, MOVE, NODE, MOVE, RECONCILE_KEEP},
	/* sources of a forgotten move: the job's valid copy continues, others die */
	{HANDOVER_COPY_DUMPED, 4, 18, NODE, 0, RECONCILE_ABORT},
	{HANDOVER_COPY_DUMPED, 4, 18, NODE, 19, RECONCILE_ABORT},
	{HANDOVER_COPY_DUMPED, 3, MOVE, OTHER, 0, RECONCILE_COMMIT},
	{HANDOVER_COPY_DUMPED, 2, 16, NODE, 0, RECONCILE_COMMIT},
	{HANDOVER_COPY_DUMPING, 4, 18, NODE, 0, RECONCILE_ABORT},
	{HANDOVER_COPY_DUMPING, 3, MOVE, OTHER, 0, RECONCILE_KILL},
	/* destinations of a forgotten move */
	{HANDOVER_COPY_READY, 4, MOVE, NODE, 0, RECONCILE_COMMIT},
	{HANDOVER_COPY_READY, 4, 16, NODE, 0, RECONCILE_ABORT},
	{HANDOVER_COPY_READY, 4, 16, OTHER, 0, RECONCILE_ABORT},
	{HANDOVER_COPY_READY, 5, 18, OTHER, 0, RECONCILE_ABORT},
	{HANDOVER_COPY_RESTORING, 5, 18, OTHER, 0, RECONCILE_ABORT},
};

static void test_verdicts(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct reconcile_copy guest = {
			.job = JOB,
			.gen = cases[i].gen,
			.move = cases[i].move,
			.state = cases[i].state,
		};
		enum reconcile_verdict v;

		v = reconcile_copy(&job, cases[i].arbiter, cases[i].node, &guest, NULL);
		if (v != cases[i].verdict)
			fail_msg("case %zu: %d, not %d", i, (int)v, (int)cases[i].verdict);
	}
}

static void test_no_job(void **state)
{
	static const enum reconcile_verdict verdicts[] = {
		[HANDOVER_COPY_STARTING] = RECONCILE_KILL,
		[HANDOVER_COPY_RUNNING] = RECONCILE_KILL,
		[HANDOVER_COPY_DUMPING] = RECONCILE_KILL,
		[HANDOVER_COPY_DUMPED] = RECONCILE_COMMIT,
		[HANDOVER_COPY_RESTORING] = RECONCILE_ABORT,
		[HANDOVER_COPY_READY] = RECONCILE_ABORT,
		[HANDOVER_COPY_ENDED] = RECONCILE_ACK,
	};

	for (enum handover_copy c = HANDOVER_COPY_STARTING; c <= HANDOVER_COPY_ENDED; c++) {
		struct reconcile_copy guest = {.job = JOB, .gen = 4, .move = MOVE, .state = c};
		bool impossible = true;

		assert_int_equal(reconcile_copy(&no_job, 0, NODE, &guest, &impossible),
				 verdicts[c]);
		assert_false(impossible);
	}
}

static void test_impossible(void **state)
{
	struct reconcile_copy guest = {.job = JOB, .gen = 5, .state = HANDOVER_COPY_RUNNING};
	bool impossible = false;

	reconcile_copy(&job, 0, NODE, &guest, &impossible);
	assert_true(impossible);
	guest.gen = 3;
	reconcile_copy(&job, 0, NODE, &guest, &impossible);
	assert_false(impossible);
}

static void test_missing(void **state)
{
	struct reconcile_copy guests[] = {
		{.job = JOB + 1, .gen = 4, .state = HANDOVER_COPY_RUNNING},
		{.job = JOB, .gen = 4, .move = MOVE, .state = HANDOVER_COPY_READY},
	};

	assert_false(reconcile_is_missing(&job, NODE, guests, 2));
	assert_true(reconcile_is_missing(&job, NODE, guests, 1));
	assert_true(reconcile_is_missing(&job, NODE, NULL, 0));
	assert_false(reconcile_is_missing(&job, OTHER, NULL, 0));
	assert_false(reconcile_is_missing(&no_job, NODE, NULL, 0));
	guests[1].state = HANDOVER_COPY_ENDED;
	assert_false(reconcile_is_missing(&job, NODE, guests, 2));
	guests[1].state = HANDOVER_COPY_DUMPED;
	guests[1].move = MOVE + 1;
	assert_false(reconcile_is_missing(&job, NODE, guests, 2));

	/* A copy from another attempt, or one that is still being restored, is not the job. */
	guests[1].state = HANDOVER_COPY_READY;
	assert_true(reconcile_is_missing(&job, NODE, guests, 2));
	guests[1].state = HANDOVER_COPY_RESTORING;
	guests[1].move = MOVE;
	assert_true(reconcile_is_missing(&job, NODE, guests, 2));
	guests[1].state = HANDOVER_COPY_RUNNING;
	guests[1].gen = 3;
	assert_true(reconcile_is_missing(&job, NODE, guests, 2));
}

/* Cases after a reboot of home, whose journal has generation 4 at NODE, created by MOVE. */
static const struct {
	const char *what;
	struct reconcile_found found[3];
	size_t count;
	bool all_told;
	int index;
} recalls[] = {
	{"a running copy is the job",
	 {{.copy = {JOB, 4, 18, HANDOVER_COPY_DUMPED}, .node = NODE, .other_told = true},
	  {.copy = {JOB, 5, 0, HANDOVER_COPY_RUNNING}, .node = OTHER}},
	 2,
	 false,
	 1},
	{"an older copy is not the job",
	 {{.copy = {JOB, 3, 0, HANDOVER_COPY_RUNNING}, .node = OTHER}},
	 1,
	 true,
	 -1},
	{"a frozen source waits for its destination's report",
	 {{.copy = {JOB, 4, 18, HANDOVER_COPY_DUMPED}, .node = NODE}},
	 1,
	 false,
	 -1},
	{"a frozen source continues if no copy runs at its destination",
	 {{.copy = {JOB, 4, 18, HANDOVER_COPY_DUMPED}, .node = NODE, .other_told = true}},
	 1,
	 false,
	 0},
	{"a source that has seen the commit does not continue",
	 {{.copy = {JOB, 4, 18, HANDOVER_COPY_DUMPED},
	   .node = NODE,
	   .other_told = true,
	   .committed = true},
	  {.copy = {JOB, 5, 18, HANDOVER_COPY_READY}, .node = OTHER, .other_told = true}},
	 2,
	 true,
	 1},
	{"a restored copy waits for the reports of all nodes",
	 {{.copy = {JOB, 5, 18, HANDOVER_COPY_READY}, .node = OTHER, .other_told = true}},
	 1,
	 false,
	 -1},
	{"a copy from another attempt is not the job",
	 {{.copy = {JOB, 4, MOVE - 1, HANDOVER_COPY_READY}, .node = OTHER, .other_told = true}},
	 1,
	 true,
	 -1},
	{"an exited copy wins over a restored one",
	 {{.copy = {JOB, 4, 0, HANDOVER_COPY_ENDED}, .node = NODE, .exited = true},
	  {.copy = {JOB, 5, 18, HANDOVER_COPY_READY}, .node = OTHER, .other_told = true}},
	 2,
	 true,
	 0},
};

static void test_recall(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(recalls); i++) {
		int r = reconcile_find_true_copy(&job, recalls[i].found, recalls[i].count,
						 recalls[i].all_told);

		if (r != recalls[i].index)
			fail_msg("%s: %d, not %d", recalls[i].what, r, recalls[i].index);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_verdicts),   cmocka_unit_test(test_no_job),
		cmocka_unit_test(test_impossible), cmocka_unit_test(test_missing),
		cmocka_unit_test(test_recall),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
