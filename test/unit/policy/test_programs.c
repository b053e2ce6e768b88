/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which programs and processes are worth another node. */
#include "policy/family/programs.h"
#include "policy/family/split.h"
#include "test/unit/harness.h"

#define SCRIPT_KEY(args) program_key("/bin/sh", PROGRAM_INTERPRETER, args, sizeof(args))
#define COMPILER_KEY(args) program_key("/bin/cc", PROGRAM_KNOWN, args, sizeof(args))
#define IS_SENT(...) program_run_is_worth_sending(&(struct program_run){__VA_ARGS__})
#define IS_SPLIT(...)                      \
	program_worker_is_worth_splitting( \
		&(struct program_worker){.recent.cpu_ms = 80, __VA_ARGS__})

static void test_kinds(void **state)
{
	char long_name[300] = "";

	assert_int_equal(program_kind_of("gcc"), PROGRAM_KNOWN);
	assert_int_equal(program_kind_of("x86_64-linux-gnu-g++-14"), PROGRAM_KNOWN);
	assert_int_equal(program_kind_of("clang-tidy-19"), PROGRAM_KNOWN);
	assert_int_equal(program_kind_of("bzip2"), PROGRAM_KNOWN);
	assert_int_equal(program_kind_of("python3.13"), PROGRAM_INTERPRETER);
	assert_int_equal(program_kind_of("make"), PROGRAM_STARTER);
	assert_int_equal(program_kind_of("mosix-make"), PROGRAM_OURS);
	assert_int_equal(program_kind_of("gcc-ar"), PROGRAM_PLAIN);
	assert_int_equal(program_kind_of("yacc"), PROGRAM_PLAIN);
	assert_int_equal(program_kind_of("1.2-3"), PROGRAM_PLAIN);
	assert_int_equal(program_kind_of(""), PROGRAM_PLAIN);
	memset(long_name, 'c', sizeof(long_name) - 1);
	assert_int_equal(program_kind_of(long_name), PROGRAM_PLAIN);
}

static void test_keys(void **state)
{
	const uint64_t plain = program_key("/a", PROGRAM_PLAIN, "a\0x", 4);

	assert_int_equal(plain, program_key("/a", PROGRAM_PLAIN, "a\0y", 4));
	assert_int_not_equal(plain, program_key("/b", PROGRAM_PLAIN, "a\0x", 4));
	assert_int_equal(SCRIPT_KEY("sh\0one"), SCRIPT_KEY("sh\0-e\0--norc\0one\0input"));
	assert_int_not_equal(SCRIPT_KEY("sh\0one"), SCRIPT_KEY("sh\0two"));
	assert_int_not_equal(SCRIPT_KEY("R\0--file=one"), SCRIPT_KEY("R\0--file=two"));
	assert_int_equal(program_key("/a", PROGRAM_PLAIN, "a\0-V=full", 10), 0);
	assert_int_equal(program_key("/a", PROGRAM_PLAIN, "a\0-V\0x", 7), plain);
	assert_int_equal(SCRIPT_KEY("sh"), 0);
	assert_int_equal(SCRIPT_KEY("sh\0-c\0true"), 0);
	assert_int_equal(SCRIPT_KEY("sh\0-ec\0true"), 0);
	assert_int_equal(SCRIPT_KEY("sh\0-\0input"), 0);
	assert_int_equal(COMPILER_KEY("rustc\0-vV"), 0);
	assert_int_equal(COMPILER_KEY("rustc\0-\0--crate-name\0___\0--print=file-names"), 0);
	assert_int_not_equal(COMPILER_KEY("cc\0-v\0-c\0a.c"), 0);
}

static void test_pool_workers(void **state)
{
	char args[] = "python\0-m\0joblib.externals.loky.backend.popen_loky_posix";

	assert_true(program_is_pool_worker(args, sizeof(args)));
	for (size_t len = 0; len < sizeof(args); len++)
		assert_false(program_is_pool_worker(args, len));
	args[sizeof(args) - 1] = '2';
	assert_false(program_is_pool_worker(args, sizeof(args)));
}

static void test_home_keeps_its_cpus_busy(void **state)
{
	assert_int_equal(split_dispatch_tasks(0, 250), 0);
	assert_int_equal(split_dispatch_tasks(7, 8000), 0);
	assert_int_not_equal(split_dispatch_tasks(1, 250), 0);
	assert_int_not_equal(split_dispatch_tasks(8, 8000), 0);
}

static void test_runs(void **state)
{
	assert_true(IS_SENT(.cpu_ms = 100));
	assert_true(IS_SENT(.cpu_ms = UINT64_C(1) << 32));
	assert_true(IS_SENT(.cpu_ms = 1000, .bytes = 1 << 20));
	assert_false(IS_SENT(.cpu_ms = 10));
	assert_false(IS_SENT(.cpu_ms = 1000, .bytes = 1 << 30));
	assert_false(IS_SENT(.cpu_ms = 1000, .needs_home = true));
}

static void test_workers(void **state)
{
	assert_true(IS_SPLIT(.cpu_ms = 100, .is_fork = true));
	assert_true(IS_SPLIT(.cpu_ms = 100, .has_semaphores = true));
	assert_true(IS_SPLIT(.cpu_ms = 20, .is_fork = true, .rivals = 7));
	assert_false(IS_SPLIT(.cpu_ms = 60, .is_fork = true, .rivals = 2));
	assert_false(IS_SPLIT(.cpu_ms = 100, .rivals = 7));
	assert_false(IS_SPLIT(.cpu_ms = 100));
	assert_true(IS_SPLIT(.cpu_ms = 1000, .recent_calls = 200));
	assert_false(IS_SPLIT(.cpu_ms = 1000, .recent_calls = 200, .has_semaphores = true));
	assert_false(IS_SPLIT(.cpu_ms = 1000, .recent_calls = 10000));
	assert_false(IS_SPLIT(.cpu_ms = 1000, .memory_bytes = UINT64_C(8) << 30));
	/* No worker leaves that would come back at once. */
	for (uint64_t calls = 0; calls < 200; calls++)
		if (IS_SPLIT(.cpu_ms = 1000, .recent_calls = calls, .has_semaphores = true))
			assert_false(program_is_too_chatty(calls, 80));
}

#define IS_QUIET(...) program_is_quiet(&(struct program_talk){.run.cpu_ms = 1000, __VA_ARGS__})

static void test_talk(void **state)
{
	assert_true(IS_QUIET(.calls = 100, .waits = 100, .switches = 700, .has_partner = true));
	assert_true(IS_QUIET(.calls = 5000));
	assert_false(IS_QUIET(.calls = 50000));
	assert_false(IS_QUIET(.run.bytes = 1 << 30));
	assert_false(IS_QUIET(.calls = 400, .has_partner = true));
	assert_false(IS_QUIET(.waits = 400, .switches = 400, .has_partner = true));
	assert_false(IS_QUIET(.switches = 5000, .has_partner = true));
}

static void test_no_ping_pong(void **state)
{
	unsigned int repeats = 0, pulls = 0;

	for (int64_t ms = 0; ms < 3600000; pulls++) {
		ms += program_stay_ms(repeats) + 1000;
		repeats = program_count_repeats(repeats, 1000);
	}
	assert_in_range(pulls, 5, 10);
	assert_int_equal(program_count_repeats(repeats, 3600000), 0);
}

#define IS_INLINE(path, args) program_is_inline_code(path, args, sizeof(args))

static void test_kin(void **state)
{
	assert_true(IS_INLINE("/bin/python3", "python3\0-B\0-c\0pass"));
	assert_false(IS_INLINE("/bin/python3", "python3\0script\0-c\0file"));
	assert_false(IS_INLINE("/bin/python3", "python3"));
	assert_false(IS_INLINE("/bin/bash", "bash\0-c\0true"));
	assert_false(IS_INLINE("/bin/gcc", "gcc\0-c\0file"));
	assert_int_equal(program_kin_key("./a", PROGRAM_PLAIN, 7),
			 program_kin_key("/b/c", PROGRAM_PLAIN, 7));
	assert_int_not_equal(program_kin_key("./a", PROGRAM_PLAIN, 7),
			     program_kin_key("./a", PROGRAM_PLAIN, 8));
	assert_int_not_equal(program_kin_key("/bin/node", PROGRAM_INTERPRETER, 7),
			     program_kin_key("/bin/awk", PROGRAM_INTERPRETER, 7));
	assert_int_equal(program_kin_key("/usr/bin/rm", PROGRAM_PLAIN, 7), 0);
}

#define JOINS(advice, is_stage, ...)                                                           \
	program_crowd_is_worth_joining(&(struct program_crowd){__VA_ARGS__}, PROGRAM_##advice, \
				       is_stage)

static void test_crowds(void **state)
{
	assert_true(program_worker_leaves_early(0, 50));
	assert_false(program_worker_leaves_early(5, 400));
	assert_true(program_worker_leaves_early(5, 2000));
	assert_true(program_worker_leaves_early(18, 400));
	assert_true(JOINS(UNKNOWN, false, .busy = 2));
	assert_false(JOINS(UNKNOWN, false, .busy = 1, .away = 5));
	assert_true(JOINS(HEAVY, false, .away = 2));
	assert_false(JOINS(BOUND, false, .busy = 8, .used.cpu_ms = 9000));
	assert_false(JOINS(LIGHT, false, .busy = 8, .used.cpu_ms = 100));
	assert_true(JOINS(LIGHT, false, .busy = 2, .used.cpu_ms = 200));
	assert_false(JOINS(UNKNOWN, true, .busy = 2));
	assert_false(JOINS(UNKNOWN, true, .busy = 2, .used = {40, 1 << 30}));
	assert_true(JOINS(UNKNOWN, true, .busy = 2, .used = {40, 1 << 20}));
}

static void test_loading(void **state)
{
	struct program_worker w = {.cpu_ms = 40, .recent.cpu_ms = 20, .recent_calls = 200};

	assert_true(program_worker_is_loading(&w));
	w.cpu_ms = 400;
	assert_false(program_worker_is_loading(&w));
	w.is_python = true;
	assert_true(program_worker_is_loading(&w));
	w.is_fork = true;
	assert_false(program_worker_is_loading(&w));
	w.is_fork = false;
	w.cpu_ms = 4000;
	assert_false(program_worker_is_loading(&w));
}

static enum program_advice run(struct program_history *h, uint64_t key, int times, uint64_t cpu_ms)
{
	while (times--)
		program_history_note(h, key, &(struct program_run){.cpu_ms = cpu_ms});
	return program_history_ask(h, key);
}

static void test_history_learns(void **state)
{
	struct program_history h = {0};

	assert_int_equal(program_history_ask(&h, 0), PROGRAM_UNKNOWN);
	assert_int_equal(run(&h, 1, 1, 1), PROGRAM_LIGHT);
	assert_int_equal(run(&h, 1, 70000, 1), PROGRAM_TINY);
	assert_int_equal(run(&h, 1, 1, 3600000), PROGRAM_HEAVY);
	assert_int_equal(run(&h, 1, 20, 1), PROGRAM_LIGHT);
	program_history_note(&h, 1, &(struct program_run){.needs_home = true});
	assert_int_equal(run(&h, 1, 15, 1000), PROGRAM_BOUND);
	assert_int_equal(run(&h, 1, 1, 1000), PROGRAM_HEAVY);
}

static void test_history_keeps_the_latest(void **state)
{
	enum { KEYS = 2 * PROGRAM_HISTORY_WAYS };
	struct program_history h = {0};
	unsigned int seed = 1, last[KEYS] = {0};

	for (unsigned int now = 1; now < 1000; now++) {
		const size_t used = (size_t)rand_r(&seed) % KEYS;

		last[used] = now;
		run(&h, 1 + used * PROGRAM_HISTORY_SETS, 1, 1000);
		for (size_t i = 0; i < KEYS; i++) {
			size_t later = 0;

			for (size_t k = 0; k < KEYS; k++)
				later += last[k] > last[i];
			assert_int_equal(program_history_ask(&h, 1 + i * PROGRAM_HISTORY_SETS),
					 last[i] && later < PROGRAM_HISTORY_WAYS ? PROGRAM_HEAVY
										 : PROGRAM_UNKNOWN);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_kinds),
		cmocka_unit_test(test_keys),
		cmocka_unit_test(test_pool_workers),
		cmocka_unit_test(test_home_keeps_its_cpus_busy),
		cmocka_unit_test(test_runs),
		cmocka_unit_test(test_workers),
		cmocka_unit_test(test_talk),
		cmocka_unit_test(test_no_ping_pong),
		cmocka_unit_test(test_kin),
		cmocka_unit_test(test_crowds),
		cmocka_unit_test(test_loading),
		cmocka_unit_test(test_history_learns),
		cmocka_unit_test(test_history_keeps_the_latest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
