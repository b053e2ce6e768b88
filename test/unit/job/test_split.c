/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the ties and the plan of a split on real children, whose family is this process. */
#include <signal.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "ckpt/movable/outsiders.h"
#include "common/array.h"
#include "common/fd.h"
#include "job/split/plan.h"
#include "test/unit/alone.h"
#include "test/unit/harness.h"

/* The child gets these descriptors of ours as 0, 1, 2 and so on; -1 leaves one closed. */
#define START(...) start((int[]){__VA_ARGS__}, sizeof((int[]){__VA_ARGS__}) / sizeof(int))
#define ASSERT_STREAM(i, fd, stream, demand)                                        \
	assert_true(plan.fds[i].number == (fd) && plan.fds[i].source == (stream) && \
		    !plan.fds[i].is_copy && plan.fds[i].on_demand == (demand))
#define IDLE_USER 64123 /* has no processes */
#define OURS 300        /* our descriptors lie above the child's */

__attribute__((weak)) extern char counters_start[], counters_end[];

static char *dir;
static pid_t child;
static bool child_forks;
static dev_t terminal;
static int child_flags; /* of dup3() */
static struct ties ties;
static struct plan plan;

/* cppcheck-suppress-begin leakNoVarFunctionCall ; keep() does close its argument */
static int keep(int fd)
{
	const int high = fcntl(fd, F_DUPFD, OURS);

	assert_true(high >= 0);
	close(fd);
	return high;
}

static int open_file(int flags)
{
	return keep(open(test_path(dir, "file"), flags));
}

static void make_pipe(int p[2])
{
	assert_int_equal(pipe(p), 0);
	p[0] = keep(p[0]);
	p[1] = keep(p[1]);
}

static void end_child(void)
{
	if (child > 0 && kill(child, SIGKILL) == 0)
		waitpid(child, NULL, 0);
	child = 0;
}

/* A build for coverage has its counters in shared memory (test/coverage/), which would be a tie. */
static void unshare_counters(void)
{
	const size_t size = (uintptr_t)counters_end - (uintptr_t)counters_start;

	if (size && mmap(counters_start, size, PROT_READ | PROT_WRITE,
			 MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED)
		abort();
}

/* Returns the result of ties_read(). */
static bool start(const int *fds, size_t count)
{
	int ready[2];
	char c;

	end_child();
	make_pipe(ready);
	child = fork();
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		unshare_counters();
		if (child_forks && fork() == 0)
			_exit(0);
		close_range(0, OURS - 1, 0);
		for (size_t i = 0; i < count; i++)
			dup3(fds[i], (int)i, child_flags);
		close_range(OURS, ~0u, 0);
		for (;;)
			pause();
	}
	assert_true(child > 0);
	close(ready[1]);
	assert_int_equal(read(ready[0], &c, 1), 0);
	close(ready[0]);
	return ties_read(child, terminal, false, true, &ties);
}

static bool make_plan(void)
{
	return plan_make(&plan, child, &ties, (pid_t[]){getpid(), child}, 2);
}

static int setup(void **state)
{
	dir = test_mkdir();
	test_write(test_path(dir, "file"), "text");
	terminal = 0;
	child_flags = 0;
	child_forks = false;
	return 0;
}

static int teardown(void **state)
{
	end_child();
	close_range(OURS, ~0u, 0);
	test_rmdir(dir);
	return 0;
}

static void test_process_states(void **state)
{
	assert_true(START(keep(open("/dev/null", O_RDWR)), keep(open(dir, O_RDONLY))));
	assert_true(ties.parent == getpid() && ties.group == getpgrp() && ties.fd_count == 2);
	assert_true(make_plan() && plan.fd_count == 0 && plan.stdio[0] == STDIO_KIND_NULL);
	kill(child, SIGSTOP);
	assert_int_equal(waitpid(child, NULL, WUNTRACED), child);
	assert_false(ties_read(child, 0, false, false, &ties));
	kill(child, SIGKILL);
	assert_int_equal(waitid(P_PID, (id_t)child, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
	assert_false(ties_read(child, 0, false, false, &ties));
}

static void test_obstacles(void **state)
{
	const int file = open_file(O_RDWR);
	int many[TIES_FDS_MAX + 1];

	for (size_t i = 0; i <= TIES_FDS_MAX; i++)
		many[i] = file;
	assert_true(start(many, TIES_FDS_MAX));
	assert_false(start(many, TIES_FDS_MAX + 1));
	assert_false(START(keep(socket(AF_INET, SOCK_DGRAM, 0))));
	assert_true(START(keep(socket(AF_UNIX, SOCK_STREAM, 0))) && !make_plan());
	assert_false(START(keep(open("/proc/self/stat", O_RDONLY))));
	assert_int_equal(mkfifo(test_path(dir, "fifo"), 0600), 0);
	assert_false(START(keep(open(test_path(dir, "fifo"), O_RDONLY | O_NONBLOCK))));
	assert_int_equal(flock(file, LOCK_EX), 0);
	assert_false(START(file));
}

static void test_tree(void **state)
{
	child_forks = true;
	assert_true(START(-1));
	assert_true(ties.tree.count == 2 && ties.tree.pids[0] == child);
	assert_false(tree_has(&ties.tree, getpid()));
}

static bool start_with_mapping(int protection, int flags, int mode)
{
	void *at = mmap(NULL, 1, protection, flags, open_file(mode), 0);
	const bool can_leave = START(-1);

	assert_int_equal(munmap(at, 1), 0);
	return can_leave;
}

static void test_memory(void **state)
{
	assert_true(start_with_mapping(PROT_WRITE, MAP_PRIVATE, O_RDWR));
	assert_true(start_with_mapping(PROT_READ, MAP_SHARED, O_RDONLY));
	assert_false(start_with_mapping(PROT_READ, MAP_SHARED, O_RDWR));
	assert_false(start_with_mapping(PROT_WRITE, MAP_SHARED, O_RDWR));
	assert_false(start_with_mapping(PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, O_RDWR));
	assert_false(start_with_mapping(PROT_READ, MAP_SHARED | MAP_ANONYMOUS, O_RDWR));
}

static void test_standard_pipes(void **state)
{
	int in[2], out[2];

	make_pipe(in);
	make_pipe(out);
	assert_true(START(out[1]) && !make_plan());
	assert_true(START(-1, in[1], out[1]) && make_plan() && !plan.err_to_out);
	assert_true(START(in[0], out[1], out[1]) && make_plan());
	assert_true(plan.err_to_out && plan.stdio[1] == STDIO_KIND_PIPE && plan.fd_count == 1);
	ASSERT_STREAM(0, 0, LINK_IN, true);
	close(in[0]);
	assert_true(make_plan());
	ASSERT_STREAM(0, 0, LINK_IN, false);
}

static void test_further_pipes(void **state)
{
	int p[2];

	make_pipe(p);
	assert_true(START(-1, -1, -1, p[0], p[1], p[1]) && make_plan() && plan.fd_count == 3);
	ASSERT_STREAM(0, 3, LINK_EXTRA, true);
	ASSERT_STREAM(1, 4, LINK_EXTRA + 3, false);
	assert_true(plan.fds[2].is_copy && plan.fds[2].source == 4);
	close(p[0]);
	close(p[1]);
	assert_true(make_plan() && plan.fd_count == 0);
}

static void test_unseen_waits(void **state)
{
	const int epoll = keep(epoll_create1(0));
	int p[2], fds[TIES_FDS_MAX], low;

	make_pipe(p);
	/* epoll remembers the number, so the child must get the same one. */
	low = fcntl(p[0], F_DUPFD, 100);
	assert_int_equal(low, 100);
	assert_int_equal(epoll_ctl(epoll, EPOLL_CTL_ADD, low, &(struct epoll_event){0}), 0);
	close(low);
	memset(fds, -1, sizeof(fds));
	fds[3] = epoll;
	fds[100] = p[0];
	assert_true(start(fds, TIES_FDS_MAX) && ties.fds[1].is_watched);
	close(epoll);
	assert_false(make_plan());
	assert_int_equal(fcntl(p[0], F_SETFL, O_NONBLOCK), 0);
	assert_true(START(p[0]) && !make_plan());
	close(p[0]);
	assert_true(make_plan());
}

static void test_files(void **state)
{
	const int in = open_file(O_RDONLY), out = open_file(O_WRONLY);
	const int log = open_file(O_WRONLY | O_APPEND);

	assert_true(START(-1, log) && make_plan() && plan.file_count == 0);
	assert_true(START(-1, log, log) && make_plan() && plan.file_count == 2 && plan.err_to_out);
	assert_true(START(-1, -1, -1, open_file(O_RDWR)) && !make_plan());
	assert_true(START(-1, out) && make_plan() && plan.file_count == 1);
	close(out);
	assert_true(make_plan() && plan.file_count == 0);
	assert_true(START(in) && !make_plan());
	lseek(in, 0, SEEK_END);
	assert_true(START(in) && !make_plan());
	close(in);
	assert_true(make_plan() && plan.file_count == 0);
	child_flags = O_CLOEXEC;
	assert_true(START(-1, -1, -1, open_file(O_RDONLY)) && !make_plan());
	assert_true(START(-1, -1, -1, open_file(O_WRONLY)) && !make_plan());
}

static void test_objects(void **state)
{
	const int event = keep(eventfd(0, 0));

	keep(eventfd(0, 0)); /* has the same name in /proc */
	assert_true(START(event) && !make_plan());
	close(event);
	assert_true(make_plan());
}

/* Now we are outside the child's job. */
static bool plan_alone(void)
{
	return plan_make(&plan, child, &ties, &child, 1);
}

static bool stays_for(const char *reason)
{
	return !plan_alone() && strstr(plan.obstacle.text, reason);
}

/* Returns a socket in which @fd waits. Its sender is closed. */
static int send_to_new_socket(int type, int fd)
{
	const int receiver = keep(socket(AF_UNIX, type, 0)), sender = socket(AF_UNIX, type, 0);
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	socklen_t len = sizeof(name);

	assert_int_equal(bind(receiver, (struct sockaddr *)&name, sizeof(name.sun_family)), 0);
	assert_int_equal(getsockname(receiver, (struct sockaddr *)&name, &len), 0);
	assert_true(type == SOCK_DGRAM || listen(receiver, 1) == 0);
	assert_int_equal(connect(sender, (struct sockaddr *)&name, len), 0);
	assert_int_equal(unix_send_fd(sender, "", 1, fd, 0), 1);
	close(sender);
	return receiver;
}

static void test_sent_descriptor(void **state)
{
	static const int types[] = {SOCK_STREAM, SOCK_SEQPACKET, SOCK_DGRAM};

	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		int event = keep(eventfd(0, 0)), receiver = send_to_new_socket(types[i], event);
		char c;

		assert_true(START(event));
		close(event);
		assert_true(outsiders_is_user_sending(getuid()) && stays_for("may have sent"));
		if (types[i] != SOCK_DGRAM) {
			receiver = keep(accept(receiver, NULL, NULL));
			assert_true(stays_for("may have sent"));
		}
		assert_int_equal(unix_receive_fd(receiver, &c, 1, &event, 0), 1);
		assert_true(stays_for("in common"));
		close(event);
		assert_true(plan_alone());
	}
}

static void test_sending_socket(void **state)
{
	const int event = keep(eventfd(0, 0));
	int ends[2];

	test_socketpair(ends);
	ends[0] = keep(ends[0]);
	ends[1] = keep(ends[1]);
	assert_int_equal(unix_send_fd(ends[0], "", 1, open_file(O_RDONLY), 0), 1);
	assert_true(geteuid() != 0 || !outsiders_is_user_sending(IDLE_USER));
	/* The child cannot have sent through a socket that only we have. */
	assert_true(START(event));
	close(event);
	assert_true(plan_alone());
	assert_true(START(ends[0]));
	close(ends[0]);
	assert_true(stays_for("may have sent"));
}

static void test_sent_pipe(void **state)
{
	Mosix__Descriptor input = {.kind = MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM};
	const Mosix__JobSpec spec = {.uid = getuid(),
				     .descriptors = (Mosix__Descriptor *[]){&input},
				     .n_descriptors = 1};
	int p[2], receiver;
	char c;

	make_pipe(p);
	receiver = send_to_new_socket(SOCK_DGRAM, p[0]);
	assert_true(START(p[0]));
	close(p[0]);
	assert_true(plan_alone() && plan_is_read_by_outsider(&spec, &ties, &child, 1));
	ASSERT_STREAM(0, 0, LINK_IN, true);
	assert_int_equal(unix_receive_fd(receiver, &c, 1, &p[0], 0), 1);
	assert_true(plan_alone() && plan_is_read_by_outsider(&spec, &ties, &child, 1));
	ASSERT_STREAM(0, 0, LINK_IN, true);
	close(p[0]);
	assert_true(plan_alone() && !plan_is_read_by_outsider(&spec, &ties, &child, 1));
	ASSERT_STREAM(0, 0, LINK_IN, false);
}

static void test_terminal(void **state)
{
	const int master = keep(posix_openpt(O_RDWR | O_NOCTTY));
	char name[64];
	struct stat st;
	int tty;

	assert_int_equal(unlockpt(master), 0);
	assert_int_equal(ptsname_r(master, name, sizeof(name)), 0);
	tty = keep(open(name, O_RDWR | O_NOCTTY));
	assert_false(START(tty));
	assert_int_equal(stat(name, &st), 0);
	terminal = st.st_rdev;
	assert_true(START(-1, tty, -1, tty) && make_plan() && plan.stdio[1] == STDIO_KIND_TTY);
	assert_true(plan.fds[0].is_copy && plan.fds[0].source == 1);
	assert_true(START(-1, -1, -1, tty) && !make_plan());
}

static void test_many_pipes(void **state)
{
	int fds[STDIO_PIPES_MAX + 1] = {-1, -1, -1}, p[2];

	for (size_t i = 3; i <= STDIO_PIPES_MAX; i++) {
		make_pipe(p);
		close(p[0]);
		fds[i] = p[1];
	}
	child_flags = O_CLOEXEC;
	assert_true(start(fds, STDIO_PIPES_MAX) && make_plan());
	assert_true(start(fds, STDIO_PIPES_MAX + 1) && !make_plan());
}

static void test_digest(void **state)
{
	uint64_t digest;
	int p[2], other[2];

	make_pipe(p);
	make_pipe(other);
	assert_true(START(p[0]));
	digest = ties_digest(&ties, NULL, 0, false);
	assert_true(START(p[0], open_file(O_WRONLY)) &&
		    ties_digest(&ties, NULL, 0, false) == digest);
	assert_true(ties_digest(&ties, (uint32_t[]){1}, 1, false) != digest);
	assert_true(START(other[0]) && ties_digest(&ties, NULL, 0, false) != digest);
	assert_true(START(p[1]) && ties_digest(&ties, NULL, 0, false) != digest);
	assert_true(START(-1, p[0]) && ties_digest(&ties, NULL, 0, false) != digest);
	assert_true(START(p[0]) && setpgid(child, child) == 0 &&
		    ties_read(child, 0, false, false, &ties));
	assert_true(ties_digest(&ties, NULL, 0, false) != digest);
}

/* cppcheck-suppress-end leakNoVarFunctionCall */

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_process_states, setup, teardown),
		cmocka_unit_test_setup_teardown(test_obstacles, setup, teardown),
		cmocka_unit_test_setup_teardown(test_tree, setup, teardown),
		cmocka_unit_test_setup_teardown(test_memory, setup, teardown),
		cmocka_unit_test_setup_teardown(test_standard_pipes, setup, teardown),
		cmocka_unit_test_setup_teardown(test_further_pipes, setup, teardown),
		cmocka_unit_test_setup_teardown(test_unseen_waits, setup, teardown),
		cmocka_unit_test_setup_teardown(test_files, setup, teardown),
		cmocka_unit_test_setup_teardown(test_objects, setup, teardown),
		cmocka_unit_test_setup_teardown(test_sent_descriptor, setup, teardown),
		cmocka_unit_test_setup_teardown(test_sending_socket, setup, teardown),
		cmocka_unit_test_setup_teardown(test_sent_pipe, setup, teardown),
		cmocka_unit_test_setup_teardown(test_terminal, setup, teardown),
		cmocka_unit_test_setup_teardown(test_many_pipes, setup, teardown),
		cmocka_unit_test_setup_teardown(test_digest, setup, teardown),
	};

	hide_other_processes();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
