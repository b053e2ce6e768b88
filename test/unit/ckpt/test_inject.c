/* SPDX-License-Identifier: GPL-2.0-or-later */
/* System calls that another process is made to do, and what it must not notice of them. */
#include "test/unit/harness.h"

#include <signal.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/thread_stop.h"

static pid_t start(void)
{
	pid_t pid = fork();

	assert_true(pid >= 0);
	while (pid == 0)
		pause();
	return pid;
}

static void end(pid_t pid)
{
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static void ask_for_its_pid(pid_t pid)
{
	struct injection in;

	assert_int_equal(inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), 0);
	assert_int_equal(inject_call(&in, SYS_getpid, 0, 0, 0, 0), pid);
	assert_int_equal(inject_end(&in), 0);
}

static void stop_is_kept(void **state)
{
	struct thread_stop t;
	pid_t pid = start();
	int status;

	(void)state;
	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(kill(pid, SIGSTOP), 0);
	ask_for_its_pid(pid);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	assert_true(WIFSTOPPED(status));
	end(pid);
}

static void stopped_stays_stopped(void **state)
{
	struct thread_stop t;
	pid_t pid = start();
	int status;

	(void)state;
	assert_int_equal(kill(pid, SIGSTOP), 0);
	assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid);
	assert_int_equal(thread_stop(&t, pid), 0);
	ask_for_its_pid(pid);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(kill(pid, SIGCONT), 0);
	do
		assert_int_equal(waitpid(pid, &status, WUNTRACED | WCONTINUED), pid);
	while (!WIFCONTINUED(status));
	assert_int_equal(waitpid(pid, &status, WUNTRACED | WNOHANG), 0);
	end(pid);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stop_is_kept),
		cmocka_unit_test(stopped_stays_stopped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
