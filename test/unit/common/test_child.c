/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how children are set up, and what their parents learn of them. */
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "common/fd.h"
#include "common/system/child.h"
#include "common/system/child_open.h"
#include "test/unit/harness.h"

static bool is_open(int fd)
{
	return fcntl(fd, F_GETFD) >= 0;
}

static bool is_blocked(int signo)
{
	sigset_t set;

	sigprocmask(SIG_BLOCK, NULL, &set);
	return sigismember(&set, signo);
}

static void block(int how, int signo)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, signo);
	sigprocmask(how, &set, NULL);
}

/* Returns a bit for each way in which the caller differs from a plain child. */
static int differences(void)
{
	char name[16];
	int death;

	prctl(PR_GET_NAME, name);
	prctl(PR_GET_PDEATHSIG, &death);
	return (strcmp(name, "named") == 0) | (death == SIGKILL) << 1 |
	       (getsid(0) == getpid()) << 2 | (getpgrp() == getpid()) << 3 |
	       !is_blocked(SIGUSR1) << 4;
}

static int differences_of(struct child_setup setup)
{
	const pid_t pid = child_fork(&setup, NULL);

	if (pid == 0)
		_exit(differences());
	return child_exit_code(child_wait(pid));
}

static void test_a_child_is_set_up_as_asked(void **state)
{
	block(SIG_BLOCK, SIGUSR1);
	assert_int_equal(differences_of((struct child_setup){0}), 0);
	assert_int_equal(differences_of((struct child_setup){.name = "named"}), 1);
	assert_int_equal(differences_of((struct child_setup){.dies_with_parent = true}), 2);
	assert_int_equal(differences_of((struct child_setup){.own_session = true}), 4 | 8);
	assert_int_equal(differences_of((struct child_setup){.own_group = true}), 8);
	assert_int_equal(differences_of((struct child_setup){.unblock_signals = true}), 16);
	block(SIG_UNBLOCK, SIGUSR1);
}

/* Returns a bit for each of the descriptors 40 to 44 that a child has. */
static int kept_of(int a, int b)
{
	const pid_t pid =
		child_fork(&(struct child_setup){.close_fds = true, .keep = {a, b}}, NULL);
	int kept = 0;

	if (pid != 0)
		return child_exit_code(child_wait(pid));
	for (int i = 0; i < 5; i++)
		kept |= is_open(40 + i) << i;
	_exit(is_open(STDERR_FILENO) ? kept : 99);
}

static void test_a_child_keeps_only_the_named_descriptors(void **state)
{
	for (int fd = 40; fd < 45; fd++)
		assert_int_equal(dup2(STDERR_FILENO, fd), fd);
	assert_int_equal(kept_of(0, 0), 0);
	assert_int_equal(kept_of(41, -1), 2);
	assert_int_equal(kept_of(43, 41), 2 | 8);
	assert_int_equal(kept_of(41, 42), 2 | 4);
	assert_int_equal(kept_of(42, 42), 4);
	close_range(40, 44, 0);
}

static void test_a_pidfd_names_the_child(void **state)
{
	int pidfd = -1;
	const pid_t pid = child_fork(&(struct child_setup){.dies_with_parent = true}, &pidfd);

	if (pid == 0)
		_exit(pause());
	assert_true(pid > 0);
	assert_int_equal(child_wait(-1), -ECHILD);
	assert_int_equal(pidfd_send_signal(pidfd, SIGKILL, NULL, 0), 0);
	assert_int_equal(child_exit_code(child_wait(pid)), 128 + SIGKILL);
	assert_int_equal(child_wait(pid), -ECHILD);
	close(pidfd);
}

static void test_a_program_gets_its_descriptors(void **state)
{
	const char *const argv[] = {"sh", "-c", "cat; echo b >&2; exit 3", NULL};
	const int in = memfd_from("in", "a", 1);
	char text[4] = "";
	int out[2];

	test_socketpair(out);
	assert_int_equal(child_exit_code(child_wait(child_spawn(argv, in, out[1], out[1]))), 3);
	close(out[1]);
	assert_int_equal(fd_read_full(out[0], text, 3), 0);
	assert_string_equal(text, "ab\n");
	assert_int_equal(child_spawn((const char *[]){"/nonexistent", NULL}, -1, -1, -1), -ENOENT);
	close(out[0]);
	close(in);
}

static int end_as(void *how)
{
	if (!strcmp(how, "crash"))
		raise(SIGKILL);
	while (!strcmp(how, "hang"))
		pause();
	return -ENOSPC;
}

static void test_a_call_reports_how_it_ended(void **state)
{
	assert_int_equal(child_call("call", end_as, (char[]){"fail"}, -1), -ENOSPC);
	assert_int_equal(child_call("call", end_as, (char[]){"crash"}, -1), -ECHILD);
	assert_int_equal(child_call("call", end_as, (char[]){"hang"}, 10), -ETIMEDOUT);
}

static int open_text(void *text)
{
	return memfd_from("text", text, 1);
}

static void test_a_child_returns_a_descriptor(void **state)
{
	const int fd = child_open(open_text, (char[]){"a"});
	char byte = 0;

	assert_int_equal(pread(fd, &byte, 1, 0), 1);
	assert_int_equal(byte, 'a');
	close(fd);
	assert_int_equal(child_open(end_as, (char[]){"fail"}), -ENOSPC);
	assert_int_equal(child_open(end_as, (char[]){"crash"}), -ECHILD);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_child_is_set_up_as_asked),
		cmocka_unit_test(test_a_child_keeps_only_the_named_descriptors),
		cmocka_unit_test(test_a_pidfd_names_the_child),
		cmocka_unit_test(test_a_program_gets_its_descriptors),
		cmocka_unit_test(test_a_call_reports_how_it_ended),
		cmocka_unit_test(test_a_child_returns_a_descriptor),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
