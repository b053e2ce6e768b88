/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the line of home 1, in a cluster of 256 busy nodes with 4 CPUs each. */
#include <time.h>

#include "policy/queue/line.h"
#include "policy/queue/rules.h"
#include "test/unit/policy/policy_world.h"

enum { NODES = 256, JOBS = 200000 };

#define ADD(number, ...) add((struct line_request){.job = (number), .need = {__VA_ARGS__}})

static struct line *line;
static struct line_job *jobs[JOBS + 1];
static struct wish wishes[NODES + 1][WISHES_MAX];
static size_t counts[NODES + 1];
static int64_t now_ms;

static void set_node(uint32_t node, uint32_t cpus, uint16_t job_count, uint32_t runnable)
{
	struct node_facts n = world_node(node);

	n.cpus = 1000 * cpus;
	n.jobs = job_count;
	n.runnable = 1000 * runnable;
	assert_int_equal(line_set_node(line, &n), 0);
}

static int set_up(void **state)
{
	line = line_new(1, 1);
	now_ms = 0;
	memset(counts, 0, sizeof(counts));
	for (uint32_t n = 1; n <= NODES; n++)
		set_node(n, 4, 4, 4);
	return 0;
}

static int tear_down(void **state)
{
	line = line_free(line);
	return 0;
}

static void add(struct line_request rq)
{
	jobs[rq.job] = line_add(line, &rq);
	assert_non_null(jobs[rq.job]);
}

/* Returns the number of messages. */
static int flush(void)
{
	struct wish next[WISHES_MAX];
	int messages = 0;
	size_t count;

	for (uint32_t n; (n = line_next_wishes(line, now_ms, next, &count)); messages++) {
		memcpy(wishes[n], next, count * sizeof(*next));
		counts[n] = count;
	}
	return messages;
}

/* Grants the first wish at @node, and returns the job that starts. */
static uint64_t start(uint32_t node)
{
	const struct grant g = {1, wishes[node][0].job, wishes[node][0].need};
	const uint64_t job = line_match(line, now_ms, node, &g);

	if (job)
		line_remove(line, jobs[job]);
	return job;
}

/* Returns the only node that gathers room. */
static uint32_t gatherer(void)
{
	uint32_t node = 0;

	flush();
	for (uint32_t n = 1; n <= NODES; n++) {
		for (size_t i = 0; i < counts[n]; i++) {
			if (!wishes[n][i].reserves)
				continue;
			assert_int_equal(node, 0);
			node = n;
		}
	}
	assert_int_not_equal(node, 0);
	return node;
}

static void test_order(void **state)
{
	const uint64_t order[] = {5, 4, 3, 1, 2};

	ADD(2, .cpus = 1);
	ADD(1, .cpus = 1);
	add((struct line_request){3, {.cpus = 1}, .since_ms = -5});
	add((struct line_request){4, {.cpus = 1}, .resumes = true});
	ADD(5, .cpus = 2, .priority = 1);
	ADD(6, .cpus = 1, .uid = 7, .priority = 9);
	line_note_use(line, now_ms, 7, 1000);
	for (int i = 0; i < 5; i++) {
		const struct line_place place = line_explain(line, jobs[2]);

		assert_int_equal(place.ahead, 4 - i);
		assert_int_equal(place.first_ahead, i < 4 ? order[i] : 0);
		assert_int_equal(place.other_jobs, 1);
		flush();
		assert_int_equal(start(8), order[i]);
	}
	now_ms += (int64_t)USE_HALF_LIFE_MS;
	flush();
	assert_int_equal(lround(wishes[8][0].use), 500);
}

static void test_asks_few_nodes(void **state)
{
	set_node(77, 4, 0, 0);
	ADD(1, .cpus = 1);
	assert_int_equal(flush(), 1);
	assert_int_equal(counts[77], 1);
	now_ms += 1000;
	assert_int_equal(flush(), 8 + 1); /* node 77 has not answered, and is told to gather */
	now_ms += 60000;
	assert_int_equal(flush(), 0);
	for (int i = 2; i <= 1000; i++)
		ADD(i, .cpus = 1);
	assert_int_equal(flush(), NODES);
	assert_int_equal(start(200), 1);
	assert_int_equal(flush(), 2); /* that node and the gatherer */
}

static void test_sleeping_jobs_cause_no_search(void **state)
{
	const struct room_report full = {.cpus = 4, .memory_mib = 4000};
	int messages = 0;

	for (uint32_t n = 1; n <= NODES; n++)
		set_node(n, 4, 4, 0);
	ADD(1, .cpus = 1);
	for (; now_ms < 3000; now_ms += 10) {
		messages += flush();
		for (uint32_t n = 1; n <= NODES; n++)
			if (counts[n])
				line_heard(line, now_ms, n, &full);
	}
	assert_in_range(messages, 8, 24);
	set_node(200, 4, 3, 0);
	flush();
	assert_int_equal(counts[200], 1);
}

static void test_allowed_nodes(void **state)
{
	uint32_t allowed[] = {50, 60};

	add((struct line_request){1, {.cpus = 1}, .allowed = allowed, .allowed_count = 2});
	allowed[0] = 1;
	assert_int_equal(flush(), 2);
	assert_int_equal(line_match(line, now_ms, 1, &(struct grant){1, 1, {.cpus = 1}}), 0);
	assert_int_equal(flush(), 1);
	line_forget_node(line, 50);
	counts[50] = 0;
	assert_int_equal(gatherer(), 60);
	set_node(50, 4, 4, 4);
	assert_int_equal(flush(), 1);
	assert_int_equal(start(50), 1);
}

static void test_gatherer(void **state)
{
	struct room_report report = {.cpus = 4, .memory_mib = 4000, .fixed_cpus = 1};
	uint32_t node = 5, changes = 0;

	set_node(3, 4, 1, 1);
	ADD(1, .cpus = 4);
	ADD(2, .cpus = 4, .memory_mib = 9);
	assert_int_equal(gatherer(), 3);
	assert_true(line_explain(line, jobs[1]).is_reserved);
	line_heard(line, now_ms, 3, &report);
	assert_int_equal(gatherer(), 1);
	report = (struct room_report){
		.cpus = 4, .memory_mib = 4000, .next_job = 1, .can_park = true};
	line_heard(line, now_ms, node, &report);
	assert_int_equal(gatherer(), node);
	report.can_park = false;
	line_heard(line, now_ms, node, &report);
	for (; now_ms < 3600000; now_ms += 10000) {
		changes += gatherer() != node;
		node = gatherer();
	}
	assert_int_equal(changes, 2);
}

static void test_jobs_without_node_block_nothing(void **state)
{
	for (int i = 1; i < 1000; i++)
		ADD(i, .cpus = 8, .limit_s = i);
	ADD(1000, .cpus = 1);
	assert_int_equal(line_explain(line, jobs[1]).node, 0);
	assert_int_equal(start(gatherer()), 1000);
	set_node(9, 8, 0, 0);
	flush();
	assert_int_equal(start(9), 1);
}

/* Returns the CPU time of 200 starts, with @count jobs that all differ. */
static clock_t time_starts(uint32_t count, uint32_t users)
{
	clock_t before;

	tear_down(NULL);
	set_up(NULL);
	for (uint32_t i = 1; i <= count; i++)
		ADD(i, .uid = i % users, .cpus = 1, .limit_s = i);
	flush();
	before = clock();
	for (int i = 0; i < 200; i++) {
		uint32_t node = 1;

		while (!counts[node])
			node++;
		assert_int_not_equal(start(node), 0);
		assert_in_range(flush(), 1, 40);
	}
	return clock() - before;
}

static void test_long_line_is_cheap(void **state)
{
	for (uint32_t users = 1; users <= 5000; users *= 5000) {
		const clock_t few = time_starts(500, users), many = time_starts(JOBS, users);

		print_message("# %u users: a start takes %ld us, and %ld us in a long line\n",
			      users, few / 200, many / 200);
		assert_true(many < 20 * few);
	}
}

static void add_jobs_for_three_servers(uint64_t count)
{
	for (uint32_t node = 11; node <= 13; node++) {
		struct node_facts n = world_node(node);

		n.cpus = 32000;
		n.cores = 16000;
		assert_int_equal(line_set_node(line, &n), 0);
	}
	for (uint64_t job = 1; job <= count; job++)
		ADD(job, .cpus = 1);
	flush();
}

static void test_cores_before_hyperthreads(void **state)
{
	add_jobs_for_three_servers(50);
	assert_int_equal(wishes[11][0].count, 18);
	assert_int_equal(wishes[12][0].count, 16);
	assert_int_equal(wishes[13][0].count, 16);
	for (int i = 0; i < 16; i++)
		assert_int_not_equal(start(12), 0);
	flush();
	assert_int_equal(counts[12], 0);
}

static void test_hyperthreads_if_cores_do_not_come(void **state)
{
	add_jobs_for_three_servers(20);
	assert_int_equal(counts[13], 0);
	now_ms += 1000;
	flush();
	for (uint32_t node = 11; node <= 13; node++)
		assert_int_equal(counts[node] ? wishes[node][0].count : 0, 20);
}

static void add_wide(uint64_t job, uint32_t nodes, const uint32_t *held, uint32_t held_count)
{
	add((struct line_request){job,
				  {.cpus = 4},
				  .further_nodes = nodes - 1 - held_count,
				  .held = held,
				  .held_count = held_count});
}

/* Returns the only node that may grant room, or 0. Checks that @count nodes gather. */
static uint32_t next_of_nodes(int count)
{
	uint32_t node = 0;

	flush();
	for (uint32_t n = 1; n <= NODES; n++) {
		for (size_t i = 0; i < counts[n]; i++) {
			count -= wishes[n][i].reserves;
			if (!wishes[n][i].count)
				continue;
			assert_int_equal(node, 0);
			node = n;
		}
	}
	assert_int_equal(count, 0);
	return node;
}

/* The second job must not take a node that the first one needs. No time passes. */
static void test_idle_nodes_start_wide_job_at_once(void **state)
{
	static uint32_t held[NODES];

	for (uint32_t n = 1; n <= NODES; n++)
		set_node(n, 4, 0, 0);
	add_wide(1, NODES, NULL, 0);
	add_wide(2, NODES, NULL, 0);
	for (uint32_t i = 0; i < NODES; i++) {
		held[i] = next_of_nodes(NODES - i);
		assert_int_equal(held[i], i + 1);
		assert_int_equal(start(held[i]), 1);
		line_heard(line, now_ms, held[i],
			   &(struct room_report){.cpus = 4, .memory_mib = 4000});
		if (i + 1 == NODES)
			break;
		flush();
		assert_int_equal(wishes[NODES][0].job, 1);
		add_wide(1, NODES, held, i + 1);
	}
}

static void test_wide_job_holds_nothing_until_all_have_room(void **state)
{
	set_node(70, 4, 0, 0);
	set_node(90, 4, 0, 0);
	add_wide(1, 3, NULL, 0);
	assert_int_equal(next_of_nodes(3), 0);
	assert_true(counts[70] && counts[90]);
	assert_int_equal(line_explain(line, jobs[1]).report.free_cpus, 0);
	assert_int_equal(start(70), 0);
	set_node(80, 4, 0, 0);
	assert_int_equal(next_of_nodes(3), 70);
}

static void test_wide_job_stops_waiting_for_all(void **state)
{
	add_wide(1, NODES, NULL, 0);
	for (now_ms = INT64_C(7) * 86400000; now_ms < INT64_C(8) * 86400000 - 60000;
	     now_ms += 60000)
		assert_int_equal(next_of_nodes(NODES), 0);
	assert_int_equal(next_of_nodes(NODES), 1);
}

static void test_wide_job_waits_only_for_higher_nodes(void **state)
{
	const uint32_t held[] = {NODES - 2};

	add_wide(1, 3, held, 1);
	assert_int_equal(next_of_nodes(2), NODES - 1);
	assert_true(wishes[NODES - 1][0].resumes);
	assert_int_equal(line_explain(line, jobs[1]).node, 0);
	set_node(5, 4, 0, 0);
	set_node(NODES, 4, 0, 0);
	assert_int_equal(next_of_nodes(2), 5);
	assert_int_not_equal(line_explain(line, jobs[1]).node, 0);
	line_forget_node(line, NODES);
	line_forget_node(line, NODES - 1);
	assert_int_equal(line_explain(line, jobs[1]).node, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_order, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_asks_few_nodes, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_sleeping_jobs_cause_no_search, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_allowed_nodes, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_gatherer, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_jobs_without_node_block_nothing, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_cores_before_hyperthreads, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_hyperthreads_if_cores_do_not_come, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_idle_nodes_start_wide_job_at_once, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_wide_job_holds_nothing_until_all_have_room,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_wide_job_stops_waiting_for_all, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_wide_job_waits_only_for_higher_nodes, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_long_line_is_cheap, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
