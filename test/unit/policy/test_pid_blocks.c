/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and ends many jobs of one home, and checks the PIDs that they get. */
#include "policy/pid_blocks.h"
#include "test/unit/harness.h"

enum { MIN_PID = 1000, SMALL_MAX = 32768, HELD_MAX = 8192 };

static struct pid_history history;
static struct pid_block held[HELD_MAX];
static struct pid_view view;
static bool is_used[PID_LIMIT];
static uint32_t process_step; /* home has a process at each multiple; 0: none */

static uint32_t last_process(void *arg, struct pid_block b)
{
	const uint32_t last = b.first + b.count - 1;

	return process_step && last % process_step < b.count ? last - last % process_step : 0;
}

static int set_up(void **state)
{
	memset(&history, 0, sizeof(history));
	memset(is_used, 0, sizeof(is_used));
	process_step = 0;
	view = (struct pid_view){.min = MIN_PID,
				 .max = PID_LIMIT,
				 .home_last = 500,
				 .held = held,
				 .last_process = last_process};
	return 0;
}

static void hold(struct pid_block b)
{
	size_t i = view.held_count++;

	for (; i && held[i - 1].first > b.first; i--)
		held[i] = held[i - 1];
	held[i] = b;
}

static struct pid_block start_job(void)
{
	struct pid_block b;

	assert_true(pid_blocks_choose(&history, &view, &b));
	assert_true(b.first >= view.min && b.first + b.count <= view.max);
	assert_int_equal(last_process(NULL, b), 0);
	for (size_t i = 0; i < view.held_count; i++)
		assert_true(b.first >= held[i].first + held[i].count ||
			    held[i].first >= b.first + b.count);
	hold(b);
	return b;
}

/* Returns how many of the job's PIDs an earlier job has had. */
static unsigned int end_job(struct pid_block b, uint32_t processes, bool is_reported)
{
	const uint32_t start = pid_block_start(b);
	unsigned int repeats = 0;
	size_t i = 0;

	while (held[i].first != b.first)
		i++;
	memmove(held + i, held + i + 1, (--view.held_count - i) * sizeof(*held));
	pid_blocks_spend(&history, b, is_reported ? start + processes - 1 : 0);
	for (uint32_t pid = start; pid < start + processes; pid++) {
		repeats += is_used[pid];
		is_used[pid] = true;
	}
	return repeats;
}

static unsigned int run_batch(size_t jobs, size_t at_once, uint32_t processes, bool is_reported)
{
	static struct pid_block running[HELD_MAX];
	unsigned int repeats = 0;

	for (size_t i = 0; i < jobs + at_once; i++) {
		if (i >= at_once)
			repeats += end_job(running[i % at_once], processes, is_reported);
		if (i < jobs)
			running[i % at_once] = start_job();
		view.home_last = (view.home_last + 4) % view.max;
	}
	return repeats;
}

static void test_rising(void **state)
{
	struct pid_block last = start_job();

	assert_int_equal(last.count, PID_LIMIT / 32);
	for (int i = 0; i < 1000; i++) {
		const struct pid_block b = start_job();

		assert_true(b.first > last.first);
		last = b;
	}
}

static void test_one_after_another(void **state)
{
	const struct pid_block first = start_job();

	end_job(first, 200000, true); /* more than its block */
	assert_int_equal(pid_block_start(start_job()), pid_block_start(first) + 200000);
}

static void test_no_repeats(void **state)
{
	assert_int_equal(run_batch(5000, 4, 11, true), 0);
	assert_int_equal(run_batch(200, 8, 2000, true), 0);
	assert_int_equal(run_batch(3000, 200, 100, true), 0);
}

static void test_no_repeats_with_few_pids(void **state)
{
	view.max = SMALL_MAX;
	assert_int_equal(run_batch(1000, 4, 11, true), 0);
}

static void test_older_nodes(void **state)
{
	assert_int_equal(run_batch(1000, 4, 100, false), 0);
}

static void test_all_spent(void **state)
{
	view.max = SMALL_MAX;
	assert_in_range(run_batch(10000, 4, 11, true), 1, 10000 * 11 - SMALL_MAX / 2);
}

static void test_thousands_of_jobs(void **state)
{
	for (int i = 0; i < HELD_MAX; i++)
		start_job();
}

static void test_too_many_jobs(void **state)
{
	struct pid_block b;

	view.max = SMALL_MAX;
	while (pid_blocks_choose(&history, &view, &b))
		hold(b);
	assert_in_range(view.held_count, 400, HELD_MAX);
	assert_true(b.first >= MIN_PID && b.first + b.count <= SMALL_MAX);
}

static void test_avoids_other_processes(void **state)
{
	process_step = 10007;
	view.home_last = PID_LIMIT - 10;
	view.caller = PID_LIMIT / 2;
	hold((struct pid_block){PID_LIMIT / 3, 100000}); /* two restores of one checkpoint */
	hold((struct pid_block){PID_LIMIT / 3 + 1, 10});
	for (int i = 0; i < 300; i++) {
		const struct pid_block b = start_job();

		assert_true(b.first > PID_LIMIT / 5 && view.caller - b.first >= b.count);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_rising, set_up),
		cmocka_unit_test_setup(test_one_after_another, set_up),
		cmocka_unit_test_setup(test_no_repeats, set_up),
		cmocka_unit_test_setup(test_no_repeats_with_few_pids, set_up),
		cmocka_unit_test_setup(test_older_nodes, set_up),
		cmocka_unit_test_setup(test_all_spent, set_up),
		cmocka_unit_test_setup(test_thousands_of_jobs, set_up),
		cmocka_unit_test_setup(test_too_many_jobs, set_up),
		cmocka_unit_test_setup(test_avoids_other_processes, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
