/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the interface to criu: its version, the messages made from its log, and its RPC service. */
#include "ckpt/criu/criu_log.h"
#include "ckpt/criu/criu_rpc.h"
#include "ckpt/criu/criu_usable.h"
#include "test/unit/harness.h"

static void test_usable(void **state)
{
	struct err e = {0};

	assert_int_equal(criu_usable("6.18.44-fc-v595", 40201, &e), 0);
	assert_int_equal(criu_usable("6.12.0", 40101, &e), 0);
	assert_int_equal(criu_usable("7.0.1", 40200, &e), 0);
	assert_string_equal(e.text, "");
	assert_int_equal(criu_usable("6.16.0", 40101, &e), -ENOTSUP);
	assert_non_null(strstr(e.text, "criu 4.1.1 does not work with Linux 6.16.0"));
	assert_non_null(strstr(e.text, "4.2 or later (the package criu of Debian 14"));
	assert_int_equal(criu_usable("6.12.57", 40000, &e), 0);
	assert_int_equal(criu_usable("6.15.0", 40100, &e), 0);
	assert_int_equal(criu_usable("6.13.0", 40000, &e), -ENOTSUP);
	assert_non_null(strstr(e.text, "install criu 4.1 or later."));
	assert_int_equal(criu_usable("6.6.1", 40201, &e), -ENOTSUP);
	assert_non_null(strstr(e.text, "6.7"));
	assert_int_equal(criu_usable("6.12.1", 0, &e), -ENOTSUP);
	assert_non_null(strstr(e.text, "install criu 4.0"));
	assert_int_equal(criu_usable("what", 40201, &e), -ENOTSUP);
	assert_int_equal(criu_usable("6.12.1", 0, NULL), -ENOTSUP);
	assert_int_equal(criu_usable("7.2.0", 40299, &e), 0);
	assert_int_equal(criu_usable("7.2.0", 50000, &e), -ENOTSUP);
	assert_int_equal(criu_usable("7.2.0", 40300, &e), -ENOTSUP);
	assert_non_null(strstr(e.text, "criu 4.3.0 is newer"));
	assert_non_null(strstr(e.text, "install criu 4.2 as /usr/local/sbin/criu"));
}

static void test_error_message(void **state)
{
	struct err e;

	criu_log_to_error("(00.004) Warn  (criu/x.c:1): Error in nothing\n"
			  "(00.005) Error (criu/util.c:15): rlimit: Can't setup RLIMIT_NOFILE\n"
			  "(00.009)  12: Error (criu/files-reg.c:1790): Can't lookup mount=7 for "
			  "fd=3 path=/srv/x.\n"
			  "(00.010) Error (criu/cr-dump.c:2): Dumping FAILED.\n",
			  "other", "criu could not save the job", false, &e);
	assert_string_equal(e.text,
			    "criu could not save the job: a file is open on a mount that is not "
			    "the job's: close it (criu: Can't lookup mount=7 for fd=3 "
			    "path=/srv/x).");
}

static void test_error_message_without_log(void **state)
{
	struct err e;

	criu_log_to_error(NULL, "some\nreason", "It failed", false, &e);
	assert_string_equal(e.text, "It failed (criu: somereason).");
	criu_log_to_error("", "rlimit: Can't setup RLIMIT_NOFILE", "It failed", false, &e);
	assert_string_equal(e.text, "It failed and gave no reason.");
	criu_log_to_error("no error here", NULL, "It failed", false, &e);
	assert_string_equal(e.text, "It failed and gave no reason.");
	criu_log_to_error(NULL, "x has bad size", "It failed", true, &e);
	assert_non_null(strstr(e.text, "put the former version back"));
	criu_log_to_error(NULL, "Can't open x: Permission denied", "It failed", true, &e);
	assert_int_equal(e.cause, CAUSE_DENIED);
	assert_int_equal(
		criu_log_to_error(NULL, "Unaccessible path opened 8:11, need 8:12", "", false, &e),
		12);
}

static void test_error_message_from_hostile_log(void **state)
{
	char log[5000];
	struct err e;

	memset(log, 'x', sizeof(log) - 1);
	log[sizeof(log) - 1] = '\0';
	memcpy(log, "Error (a): \x1b[31m", 16);
	criu_log_to_error(log, NULL, "It failed", false, &e);
	assert_null(strchr(e.text, '\x1b'));
	assert_true(strlen(e.text) < ERR_MAX);
}

static pid_t inner(void *arg, pid_t pid)
{
	return pid == 4711 ? 12 : pid == 3 ? 1000000 : 0;
}

static void test_numbers(void **state)
{
	struct err e = {.text = "Task 4711 (pid=4711) of 47110, 14711, 123456789012345 and 3."};

	criu_log_translate_pids(&e, inner, NULL);
	assert_string_equal(e.text,
			    "Task 12 (pid=12) of 47110, 14711, 123456789012345 and 1000000.");
	memset(e.text, '3', ERR_MAX - 1);
	for (size_t i = 1; i < ERR_MAX - 1; i += 2)
		e.text[i] = ' ';
	criu_log_translate_pids(&e, inner, NULL);
	assert_int_equal(strlen(e.text), ERR_MAX - 1);
}

static void test_version(void **state)
{
	uint32_t version = 0;
	int r = criu_version(&version);

	if (r == -ENOENT)
		skip();
	assert_int_equal(r, 0);
	assert_true(version >= 40000 && version < 1000000);
}

static void test_service_is_reaped(void **state)
{
	static const struct criu_spawn plain = {.die_with_parent = true};
	int fds = test_count_fds();
	struct criu_event ev;
	struct criu *c;
	uint32_t version;

	assert_int_equal(criu_spawn(&c, &plain, NULL), 0);
	if (criu_ask_version(c, &version, 10000) == -ECONNRESET) {
		criu_free(c, 0);
		skip();
	}
	/* criu answers repeatedly, is silent unless asked, and exits when the socket closes. */
	assert_int_equal(criu_ask_version(c, &version, 10000), 0);
	assert_int_equal(criu_next(c, &ev), 0);
	assert_int_equal(criu_wait(c, &ev, 10), -ETIMEDOUT);
	assert_int_equal(criu_reap(c, 10), -ETIMEDOUT);
	assert_null(criu_free(c, 10000));
	assert_int_equal(test_count_fds(), fds);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_usable),
		cmocka_unit_test(test_error_message),
		cmocka_unit_test(test_error_message_without_log),
		cmocka_unit_test(test_error_message_from_hostile_log),
		cmocka_unit_test(test_numbers),
		cmocka_unit_test(test_version),
		cmocka_unit_test(test_service_is_reaped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
