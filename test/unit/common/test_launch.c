/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what a launched program inherits, and that its caller neither waits nor is changed. */
#include <poll.h>
#include <signal.h>

#include "common/fd.h"
#include "common/system/child.h"
#include "common/system/launch.h"
#include "test/unit/harness.h"

static pid_t start(struct launch l)
{
	int pidfd = -1;
	const pid_t pid = launch_program(&l, &pidfd);

	assert_true(pid > 0);
	assert_int_equal(close(pidfd), 0);
	return pid;
}

static int exit_code(pid_t pid)
{
	return child_exit_code(child_wait(pid));
}

static void assert_holds(int fd, const char *text)
{
	char found[256] = "";

	assert_true(read(fd, found, sizeof(found) - 1) > 0);
	assert_string_equal(found, text);
}

static void test_inheritance(void **state)
{
	const char *const argv[] = {"/bin/sh", "-c",
				    "echo $KEPT-$GONE >&3; readlink /dev/fd/0 >&4; "
				    "[ ! -e /dev/fd/9 ] && kill -USR1 -$$",
				    NULL};
	int a[2], b[2];
	sigset_t set;

	assert_int_equal(pipe(a) | pipe(b), 0);
	assert_int_equal(dup2(a[0], 9), 9);
	setenv("KEPT", "1", 1);
	setenv("GONE", "1", 1);
	signal(SIGUSR1, SIG_IGN);
	sigemptyset(&set);
	sigaddset(&set, SIGUSR1);
	sigprocmask(SIG_BLOCK, &set, NULL);
	assert_int_equal(exit_code(start((struct launch){argv, NULL, "GONE=", {b[1], a[1]}, 2})),
			 128 + SIGUSR1);
	assert_holds(b[0], "1-\n");
	assert_holds(a[0], "/dev/null\n");
	assert_non_null(getenv("GONE"));
}

static void test_arguments_may_change_at_once(void **state)
{
	char command[32];
	const char *const argv[] = {"/bin/sh", "-c", command, NULL};
	pid_t pids[100];

	for (int i = 0; i < 100; i++) {
		snprintf(command, sizeof(command), "exit %d", i);
		pids[i] = start((struct launch){.argv = argv});
	}
	for (int i = 0; i < 100; i++)
		assert_int_equal(exit_code(pids[i]), i);
}

/* The child cannot log its failure until the caller has made room in the pipe. */
static void test_failure(void **state)
{
	const char *const argv[] = {"/missing", NULL};
	const int own = dup(STDERR_FILENO);
	char page[4096] = "";
	int log[2];
	pid_t pid;

	assert_int_equal(pipe(log), 0);
	assert_int_equal(fcntl(log[1], F_SETPIPE_SZ, sizeof(page)), sizeof(page));
	assert_int_equal(fd_write_full(log[1], page, sizeof(page)), 0);
	dup2(log[1], STDERR_FILENO);
	pid = start((struct launch){.argv = argv});
	assert_int_equal(fd_read_full(log[0], page, sizeof(page)), 0);
	assert_int_equal(exit_code(pid), CHILD_FAILED);
	dup2(own, STDERR_FILENO);
	assert_holds(log[0], "<3>Cannot start /missing: No such file or directory\n");
}

/* The kernel never shrinks a table of descriptors, so its size shows what was copied. */
static void test_copies_few_descriptors(void **state)
{
	const char *const argv[] = {"/bin/sh", "-c", "grep FDSize /proc/$$/status >&3", NULL};
	int ends[2];

	launch_prepare();
	assert_int_equal(pipe(ends), 0);
	assert_int_equal(dup2(ends[1], 900), 900);
	assert_int_equal(exit_code(start((struct launch){argv, .fds = {900}, 1})), 0);
	assert_holds(ends[0], "FDSize:\t64\n");
	assert_int_equal(close(900) | close(ends[1]), 0);
	assert_int_equal(fd_poll(ends[0], POLLIN, 0), POLLHUP);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_inheritance),
		cmocka_unit_test(test_arguments_may_change_at_once),
		cmocka_unit_test(test_failure),
		cmocka_unit_test(test_copies_few_descriptors),
		/* Again, now that the descriptors travel through mailboxes. */
		cmocka_unit_test(test_inheritance),
		cmocka_unit_test(test_arguments_may_change_at_once),
		cmocka_unit_test(test_failure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
