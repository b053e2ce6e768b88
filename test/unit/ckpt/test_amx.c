/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the detection of the register sets that a thread uses. Few machines have AMX, so AVX stands
 * in for it; both are detected in the same way.
 */
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "ckpt/process/cpu_features.h"
#include "ckpt/state/amx.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "test/unit/harness.h"

#define AVX (1ull << 2)

/* Starts a process that leaves the upper halves of the vector registers in use if @use is set. */
static pid_t start(bool use)
{
	int p[2];
	pid_t pid;
	char b;

	assert_int_equal(pipe2(p, O_CLOEXEC), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		static const uint64_t ones[4] = {~0ull, ~0ull, ~0ull, ~0ull};

		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (write(p[1], "x", 1) != 1)
			_exit(1);
		/* From here on no library may touch the registers. */
		if (use)
			__asm__ volatile("vmovdqu %0, %%ymm5" ::"m"(ones));
		else
			__asm__ volatile("vzeroall");
		for (;;)
			__asm__ volatile("syscall" ::"a"(34 /* pause */) : "rcx", "r11", "memory");
	}
	close(p[1]);
	assert_int_equal(read(p[0], &b, 1), 1);
	close(p[0]);
	return pid;
}

static void stop(pid_t pid)
{
	kill(pid, SIGKILL);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

/* Polls until the answer is @want: the child may not have reached its instruction yet. */
static int uses_soon(pid_t pid, uint64_t bits, int want)
{
	int r = -1;

	for (int i = 0; i < 500 && r != want; i++) {
		r = amx_thread_uses(pid, bits);
		usleep(1000);
	}
	return r;
}

static void test_used(void **state)
{
	pid_t pid;

	if (!(cpu_xcr0() & AVX))
		skip();
	pid = start(true);
	assert_int_equal(uses_soon(pid, AVX, 1), 1);
	assert_int_equal(amx_thread_uses(pid, AVX | 1ull << 17), 1);
	assert_int_equal(amx_thread_uses(pid, 1ull << 17 | 1ull << 18), 0);
	stop(pid);
}

static void test_not_used(void **state)
{
	pid_t pid;

	if (!(cpu_xcr0() & AVX))
		skip();
	pid = start(false);
	assert_int_equal(uses_soon(pid, AVX, 0), 0);
	assert_int_equal(amx_thread_uses(pid, AVX), 0);
	stop(pid);
}

static void test_gone(void **state)
{
	pid_t pid = fork();

	if (pid == 0)
		_exit(0);
	waitpid(pid, NULL, 0);
	assert_int_equal(amx_thread_uses(pid, AVX), -ESRCH);
}

/* The check works in a frozen cgroup, as during a move, and leaves it frozen. */
static void test_frozen(void **state)
{
	char group[3100], self[3000];
	pid_t pid;

	if (!(cpu_xcr0() & AVX) || cgroup_self(self, sizeof(self)) < 0)
		skip();
	snprintf(group, sizeof(group), "%s/mosix-amx.%d", self, (int)getpid());
	if (cgroup_create(group) < 0)
		skip();
	pid = start(true);
	assert_int_equal(uses_soon(pid, AVX, 1), 1);
	assert_int_equal(cgroup_enter(group, pid), 0);
	assert_int_equal(cgroup_freeze(group, 5000), 0);
	assert_int_equal(amx_thread_uses(pid, AVX), 1);
	assert_int_equal(cgroup_freeze(group, 5000), 0);
	assert_int_equal(amx_check(group, NULL), 0);
	stop(pid);
	assert_int_equal(cgroup_kill(group, 5000), 0); /* waits until the cgroup is empty */
	assert_int_equal(cgroup_remove(group), 0);
}

/* A stopped process stops again after the check, and does not go back to its pause(). */
static void test_stopped(void **state)
{
	struct proc_stat st;
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		for (;;)
			pause();
	}
	kill(pid, SIGSTOP);
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	for (int i = 0; i < 1000; i++)
		assert_true(amx_thread_uses(pid, AVX) >= 0);
	do
		assert_int_equal(proc_stat(pid, &st), 0);
	while (st.state == 'R');
	assert_int_equal(st.state, 'T');
	stop(pid);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_stopped),  cmocka_unit_test(test_used),
		cmocka_unit_test(test_not_used), cmocka_unit_test(test_gone),
		cmocka_unit_test(test_frozen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
