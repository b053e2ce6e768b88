/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the file server can end while a gate holds a call on a file system that it watches. */
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/fanotify.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/wait.h>

#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/changes/group_closer.h"
#include "mfsfuse/server/changes/queue.h"
#include "test/unit/harness.h"

#define PATIENCE_MS 30000
#define UNSUPPORTED 77

enum way { GATE_FIRST, GATE_LAST, QUEUE_FREED, SHUTDOWN, CLOSER_DEAD_FIRST, CLOSER_DEAD_LAST };

/* Exits while the gate holds an open, which begins when @go is closed. */
[[noreturn]] static void serve(const char *path, enum way way, int go)
{
	const int file = open(path, O_RDONLY | O_CLOEXEC);
	struct change_queue *queue;
	struct gate gate = {0};
	const bool is_gate_last = way == GATE_LAST || way == CLOSER_DEAD_LAST;

	/* To the server, a closer that has never run is like one that has just been killed. */
	if (setpgid(0, 0) < 0 || (way < CLOSER_DEAD_FIRST && group_closer_start() < 0))
		_exit(1);
	if (way == SHUTDOWN) {
		signal(SIGTERM, SIG_IGN);
		kill(0, SIGTERM);
	}
	if (!is_gate_last)
		gate_start_closed(&gate);
	queue = change_queue_new(0);
	if (is_gate_last)
		gate_start_closed(&gate);
	if (gate.fan < 0 || chdir("/proc/self/fd") < 0)
		_exit(UNSUPPORTED);
	if (change_queue_watch(queue, FAN_MARK_FILESYSTEM, FAN_MODIFY, file) < 0 ||
	    !gate_watch(&gate, file))
		_exit(1);
	close(go);
	if (poll(&(struct pollfd){.fd = gate.fan, .events = POLLIN}, 1, PATIENCE_MS) != 1)
		_exit(1);
	if (way == QUEUE_FREED)
		change_queue_free(queue);
	_exit(0);
}

static void check_exit(enum way way)
{
	struct pollfd end = {.events = POLLIN};
	int go[2], status, ended;
	pid_t server, opener;
	char *dir;

	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		skip();
	dir = test_mkdir();
	assert_int_equal(mount("test", dir, "tmpfs", 0, NULL), 0);
	test_write(test_path(dir, "file"), "");
	test_socketpair(go);
	server = fork();
	if (server == 0)
		serve(test_path(dir, "file"), way, go[1]);
	close(go[1]);
	opener = fork();
	if (opener == 0)
		_exit(read(go[0], &status, 1) != 0 || open(test_path(dir, "file"), O_RDONLY) < 0);
	assert_true(server > 0 && opener > 0);
	end.fd = pidfd_open(server, 0);
	ended = poll(&end, 1, PATIENCE_MS);
	kill(opener, SIGKILL);
	assert_int_equal(waitpid(opener, NULL, 0), opener);
	assert_int_equal(waitpid(server, &status, 0), server);
	close(end.fd);
	close(go[0]);
	assert_int_equal(umount2(dir, MNT_DETACH), 0);
	test_rmdir(dir);
	if (status == W_EXITCODE(UNSUPPORTED, 0))
		skip();
	assert_int_equal(status, 0);
	assert_int_equal(ended, 1);
}

static void test_gate_has_the_lower_descriptor(void **state)
{
	check_exit(GATE_FIRST);
}

static void test_gate_has_the_higher_descriptor(void **state)
{
	check_exit(GATE_LAST);
}

static void test_queue_is_freed_first(void **state)
{
	check_exit(QUEUE_FREED);
}

static void test_shutdown_spares_the_closer(void **state)
{
	check_exit(SHUTDOWN);
}

static void test_closer_is_dead(void **state)
{
	check_exit(CLOSER_DEAD_FIRST);
	check_exit(CLOSER_DEAD_LAST);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_gate_has_the_lower_descriptor),
		cmocka_unit_test(test_gate_has_the_higher_descriptor),
		cmocka_unit_test(test_queue_is_freed_first),
		cmocka_unit_test(test_shutdown_spares_the_closer),
		cmocka_unit_test(test_closer_is_dead),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
