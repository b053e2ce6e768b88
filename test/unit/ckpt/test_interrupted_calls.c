/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests threads that leave their system call between the measurement of their wait and the freeze.
 * Plain files stand in for the cgroup, and SIGSTOP for its freezer.
 */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "ckpt/process/interrupted_calls.h"
#include "common/cleanup.h"
#include "common/system/proc.h"
#include "test/unit/harness.h"

#define HOUR_MS 3600000

static char *cgroup;
static pid_t child;
static int wake[2];

/* Shared with the child. */
static volatile struct {
	int begun, ended;
} *progress;

static void start_child(int (*run)(void))
{
	char pid[16];

	progress = mmap(NULL, sizeof(*progress), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
			-1, 0);
	assert_true(progress != MAP_FAILED && pipe(wake) == 0);
	child = fork();
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		_exit(run());
	}
	cgroup = test_mkdir();
	snprintf(pid, sizeof(pid), "%d\n", (int)child);
	test_write(test_path(cgroup, "cgroup.procs"), pid);
	test_write(test_path(cgroup, "cgroup.events"), "frozen 1\n");
	assert_int_equal(mkfifo(test_path(cgroup, "cgroup.freeze"), 0600), 0);
}

static void stop_child(void)
{
	kill(child, SIGSTOP);
	waitpid(child, NULL, WUNTRACED);
}

/* Lets the child run to its end, and returns its wait status. */
static int end_child(void)
{
	int status;

	progress->ended = 1;
	assert_int_equal(write(wake[1], "", 1), 1);
	kill(child, SIGCONT);
	assert_int_equal(waitpid(child, &status, 0), child);
	close(wake[0]);
	close(wake[1]);
	test_rmdir(cgroup);
	return status;
}

/* ------------------------------------------------------------------ at the source */

static int poll_again_and_again(void)
{
	struct pollfd p = {wake[0], POLLIN, 0};
	char byte;

	do
		progress->begun++;
	while (poll(&p, 1, HOUR_MS) == 1 && read(wake[0], &byte, 1) == 1 && !progress->ended);
	return 0;
}

/* Waits until a thread sleeps in the system call @nr, with these @bits in its third argument. */
static void await_call(pid_t tid, long nr, unsigned long bits)
{
	for (;; usleep(100)) {
		_cleanup_free_ char *text = NULL;
		unsigned long third;
		long found;

		if (proc_read(tid, "syscall", &text) == 0 &&
		    sscanf(text, "%ld %*x %*x %lx", &found, &third) == 2 && found == nr &&
		    (third & bits) == bits)
			return;
	}
}

static void await_poll(int number)
{
	while (progress->begun < number)
		usleep(100);
	await_call(child, SYS_poll, HOUR_MS);
}

/*
 * Acts as the freezer. calls_freeze() has finished measuring once it blocks in opening the FIFO
 * cgroup.freeze.
 */
static void *freezer(void *wakes_first)
{
	char byte;
	int fd;

	await_call(getpid(), SYS_openat, O_WRONLY);
	if (wakes_first && write(wake[1], "", 1) == 1)
		await_poll(2);
	stop_child();
	fd = open(test_path(cgroup, "cgroup.freeze"), O_RDONLY | O_CLOEXEC);
	while (read(fd, &byte, 1) > 0)
		;
	close(fd);
	return NULL;
}

static size_t count_waits(void *wakes_first)
{
	struct call_waits w = {0};
	pthread_t thread;
	size_t count;

	start_child(poll_again_and_again);
	await_poll(1);
	assert_int_equal(pthread_create(&thread, NULL, freezer, wakes_first), 0);
	assert_int_equal(calls_freeze(cgroup, &w, -1), 0);
	pthread_join(thread, NULL);
	count = w.count;
	calls_done(&w);
	assert_int_equal(end_child(), 0);
	return count;
}

static void same_call_keeps_its_wait(void **state)
{
	assert_int_equal(count_waits(NULL), 1);
}

static void next_call_has_its_whole_time(void **state)
{
	assert_int_equal(count_waits(state), 0);
}

/* ------------------------------------------------------------------ at the destination */

/* Computes with registers that look like the arguments of poll(). */
static int compute(void)
{
	long number = SYS_poll, timeout = HOUR_MS;

	__asm__ volatile("movl $1, %2; 1: cmpl $0, %3; je 1b"
			 : "+a"(number), "+d"(timeout), "=m"(progress->begun)
			 : "m"(progress->ended)
			 : "cc");
	return timeout != HOUR_MS;
}

static void computing_thread_keeps_its_registers(void **state)
{
	struct call_wait wait = {.usec = 5000};
	struct call_waits w = {.list = &wait, .count = 1};

	start_child(compute);
	while (!progress->begun)
		usleep(100);
	stop_child();
	assert_int_equal(proc_ns_pid(child, &wait.tid), 0);
	assert_int_equal(calls_shorten(cgroup, &w), 0);
	assert_int_equal(end_child(), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(same_call_keeps_its_wait),
		cmocka_unit_test(next_call_has_its_whole_time),
		cmocka_unit_test(computing_thread_keeps_its_registers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
