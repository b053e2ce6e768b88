/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the order and the log of the engine's phases. The worker is true(1), so it only exits. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ckpt/engine/engine.h"
#include "common/log.h"
#include "common/net/preamble.h"
#include "test/unit/harness.h"

static char dir[] = "/tmp/mosix-engine.XXXXXX", worker[64], logged[4096];

/* The letters stand for the engine's calls; 'e' waits for the final event. */
static void call(struct engine *en, char letter)
{
	static const uint8_t token[PREAMBLE_TOKEN], key[ENGINE_KEY_SIZE];
	const struct engine_dump d = {.token = token, .key = key};
	struct engine_event ev;

	if (letter == 'c')
		engine_copy(en, &d, true);
	if (letter == 'd')
		engine_dump(en, &d);
	if (letter == '+' || letter == '-')
		engine_decide(en, letter == '+');
	if (letter == 'r')
		engine_recv(en, dup(STDERR_FILENO), key, NULL);
	if (letter == 'R')
		engine_restore(en, &(struct engine_restore){0});
	while (letter == 'e' && engine_next(en, &ev) == 0)
		poll(&(struct pollfd){engine_fd(en), POLLIN, 0}, 1, -1);
}

/* Makes the calls in a child, and keeps its log. Returns false if an assertion stops it. */
static bool is_legal(enum engine_role role, const char *calls)
{
	const int log = memfd_create("log", MFD_CLOEXEC);
	const pid_t pid = fork();
	struct engine *en;
	int status;

	if (pid == 0) {
		prctl(PR_SET_DUMPABLE, 0);
		log_level = LOG_DEBUG;
		if (dup2(log, STDERR_FILENO) < 0 || engine_spawn(&en, role, "/", NULL, NULL) < 0)
			_exit(1);
		while (*calls)
			call(en, *calls++);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT));
	memset(logged, 0, sizeof(logged));
	assert_true(pread(log, logged, sizeof(logged) - 1, 0) > 0);
	close(log);
	return status == 0;
}

static void test_changes_are_logged(void **state)
{
	assert_true(is_legal(ENGINE_SOURCE, "cd-e"));
	assert_non_null(strstr(logged, "from started to copying"));
	assert_non_null(strstr(logged, "from copying to dumping"));
	assert_non_null(strstr(logged, "from dumping to aborting"));
	assert_non_null(strstr(logged, "from aborting to ended"));
}

static void test_wrong_order_is_caught(void **state)
{
	assert_false(is_legal(ENGINE_SOURCE, "cd+")); /* the worker has not voted */
	assert_false(is_legal(ENGINE_SOURCE, "dc"));
	assert_false(is_legal(ENGINE_SOURCE, "-d"));
	assert_false(is_legal(ENGINE_SOURCE, "r"));
	assert_false(is_legal(ENGINE_DESTINATION, "R"));
	assert_false(is_legal(ENGINE_DESTINATION, "d"));
}

static void test_outside_causes_are_legal(void **state)
{
	assert_true(is_legal(ENGINE_DESTINATION, "rrRr")); /* a peer connects again */
	assert_true(is_legal(ENGINE_SOURCE, "de+"));       /* the worker has died */
}

static int make_worker(void **state)
{
	if (!mkdtemp(dir))
		return -1;
	snprintf(worker, sizeof(worker), "%s/mosix-ckpt", dir);
	return symlink("/bin/true", worker) < 0 ? -1 : setenv("MOSIX_LIBEXECDIR", dir, 1);
}

static int remove_worker(void **state)
{
	return unlink(worker) < 0 ? -1 : rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_changes_are_logged),
		cmocka_unit_test(test_wrong_order_is_caught),
		cmocka_unit_test(test_outside_causes_are_legal),
	};

	return cmocka_run_group_tests(tests, make_worker, remove_worker);
}
