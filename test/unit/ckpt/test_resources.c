/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds real resources against all purposes and verdicts. A child makes one resource and acts as
 * the job. test_movable.c has further cases of what refuses a move.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "ckpt/movable/movable.h"
#include "common/array.h"
#include "common/fd.h"
#include "test/unit/alone.h"
#include "test/unit/harness.h"

#define READY 100 /* the child closes this descriptor when it has its resource */

/* Counters of a build for coverage lie in shared memory (test/coverage/). */
__attribute__((weak)) extern char counters_start[], counters_end[];

static char *dir;
static pid_t child;
static int outside[2]; /* a pipe whose reading end stays with the test */

static bool make_nothing(void)
{
	return true;
}

static bool make_harmless(void)
{
	int p[2];

	return open("file", O_RDWR) >= 0 && open("/dev/null", O_RDWR) >= 0 && eventfd(0, 0) >= 0 &&
	       pipe(p) == 0 && open(".", O_RDONLY) >= 0;
}

static bool make_outside_pipe(void)
{
	return dup(outside[1]) >= 0;
}

static bool make_named_pipe(void)
{
	return mkfifo("fifo", 0600) == 0 && open("fifo", O_RDONLY | O_NONBLOCK) >= 0;
}

static bool make_socket_pair(void)
{
	int s[2];

	return socketpair(AF_UNIX, SOCK_STREAM, 0, s) == 0;
}

static bool make_datagram_pair(void)
{
	int s[2];

	return socketpair(AF_UNIX, SOCK_DGRAM, 0, s) == 0;
}

static bool make_fd_in_flight(void)
{
	int s[2];

	return socketpair(AF_UNIX, SOCK_STREAM, 0, s) == 0 &&
	       unix_send_fd(s[0], "x", 1, open("file", O_RDONLY), 0) == 1;
}

static bool make_listener(void)
{
	const struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	const int fd = socket(AF_INET, SOCK_STREAM, 0);

	return fd >= 0 && bind(fd, (const struct sockaddr *)&a, sizeof(a)) == 0 &&
	       listen(fd, 1) == 0;
}

static bool make_waiting_connection(void)
{
	return unix_listen("socket", 0600) >= 0 && unix_connect("socket") >= 0;
}

static bool make_waiting_datagram(void)
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	const int fd = socket(AF_INET, SOCK_DGRAM, 0);
	socklen_t len = sizeof(a);

	return fd >= 0 && bind(fd, (struct sockaddr *)&a, len) == 0 &&
	       getsockname(fd, (struct sockaddr *)&a, &len) == 0 &&
	       connect(fd, (struct sockaddr *)&a, len) == 0 && send(fd, "x", 1, 0) == 1 &&
	       fd_wait(fd, POLLIN, 5000) == 0;
}

static bool make_read_lock(void)
{
	return flock(open("file", O_RDONLY), LOCK_SH) == 0;
}

static bool make_write_lock(void)
{
	return lockf(open("file", O_RDWR), F_LOCK, 0) == 0 && open("file", O_RDONLY) >= 0;
}

static bool make_directory_lock(void)
{
	return flock(open(".", O_RDONLY), LOCK_SH) == 0;
}

static bool make_walk(void)
{
	return open(".", O_RDONLY | O_NONBLOCK) >= 0;
}

static bool make_updated_file(void)
{
	return dup2(open("file", O_RDWR), 9) == 9;
}

static bool make_partial_lock(void)
{
	const struct flock lock = {.l_type = F_RDLCK, .l_start = 7, .l_len = 1};

	return fcntl(open("file", O_RDONLY), F_SETLK, &lock) == 0;
}

static bool make_unread_event(void)
{
	const int fd = inotify_init();

	return inotify_rm_watch(fd, inotify_add_watch(fd, ".", IN_DELETE_SELF)) == 0;
}

static bool make_name_watch(void)
{
	return inotify_add_watch(inotify_init(), ".", IN_CREATE) >= 0;
}

static bool make_thread_file(void)
{
	return open("/proc/thread-self/stat", O_RDONLY) >= 0;
}

static bool make_pidfd(void)
{
	return syscall(SYS_pidfd_open, getpid(), 0) >= 0;
}

static bool make_signalling_pipe(void)
{
	int p[2];

	return pipe(p) == 0 && fcntl(p[0], F_SETFL, O_ASYNC) == 0;
}

static bool make_terminal(void)
{
	int master, slave;

	return openpty(&master, &slave, NULL, NULL, NULL) == 0;
}

static bool make_unopened_terminal(void)
{
	return posix_openpt(O_RDWR | O_NOCTTY) >= 0;
}

static bool make_stopped_terminal(void)
{
	int master, slave;

	return openpty(&master, &slave, NULL, NULL, NULL) == 0 && tcflow(slave, TCOOFF) == 0;
}

static bool make_shared_memory(void)
{
	return mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0) !=
	       MAP_FAILED;
}

static bool make_deleted_directory(void)
{
	return mkdir("gone", 0700) == 0 && chdir("gone") == 0 && rmdir("../gone") == 0;
}

static bool make_segment(void)
{
	const int id = shmget(IPC_PRIVATE, 1, 0600);

	return (intptr_t)shmat(id, nullptr, 0) != -1 && shmctl(id, IPC_RMID, nullptr) == 0;
}

static bool make_traced(void)
{
	return ptrace(PTRACE_TRACEME, 0, NULL, NULL) == 0;
}

#define R REFUSES
#define D DELAYS
#define F DELAYS_FROZEN
#define V VETOES
#define B DISCOURAGES

static const struct sample {
	bool (*make)(void);
	unsigned int verdicts[PURPOSES]; /* for a move, a checkpoint, parking and a split */
	const char *words;               /* in one of its reasons */
} samples[] = {
	{make_nothing, {0, 0, 0, 0}, NULL},
	{make_harmless, {0, 0, 0, 0}, NULL},
	{make_outside_pipe,
	 {R, R, R, 0},
	 "has a pipe to a process outside of the job (descriptor 0)"},
	{make_named_pipe,
	 {R | F | B, 0, V, V},
	 "/fifo only there, so balancing leaves the job at home."},
	{make_socket_pair, {0, 0, 0, 0}, NULL},
	{make_datagram_pair, {0, 0, 0, V}, "has a unix socket (descriptor"},
	{make_fd_in_flight,
	 {D, D, D, D},
	 "a descriptor waits in one of its unix sockets, in process"},
	{make_listener, {B, B, B | V, B | V}, ", and its clients would not find it"},
	{make_waiting_connection,
	 {D | B, D | B, D | B | V, D | B | V},
	 "has not accepted a connection"},
	{make_waiting_datagram,
	 {R | D, R | D, R | D, R | D | V},
	 "in a moment, or start it with mosix-run --net"},
	{make_read_lock, {0, 0, V, V}, "/file, which others could take"},
	{make_write_lock, {D, 0, V, D | V}, "/file, which it has open twice, in process"},
	{make_directory_lock, {D, 0, V, D | V}, "it holds a lock on the directory /tmp/"},
	{make_walk, {D, D, D, D}, ", whose device differs on another node, in process"},
	{make_updated_file, {B, 0, V, B | V}, ") open for update; close it"},
	{make_partial_lock, {R, 0, R | V, R | V}, "has locked a part of /tmp/"},
	{make_unread_event, {D, D, D, D}, "it has unread inotify events"},
	{make_name_watch, {R | F, 0, 0, R | F}, "watches files with inotify"},
	{make_segment, {R | F | B, R, R, V}, "has attached System V shared memory of its home"},
	{make_thread_file,
	 {R, R, R, R | V},
	 "/stat open (descriptor 0): files of threads cannot move"},
	{make_pidfd, {0, 0, 0, V}, "pidfd"},
	{make_signalling_pipe, {0, 0, 0, V}, "with O_ASYNC"},
	{make_terminal, {0, 0, 0, V}, "has the device /dev/pt"},
	{make_unopened_terminal, {D, D, D, D | V}, "has not opened the other end of a terminal"},
	{make_stopped_terminal, {D, D, D, D | V}, "takes no output, as after Ctrl-S"},
	{make_shared_memory, {0, 0, 0, V}, "shares memory"},
	{make_deleted_directory, {R, R, R, R}, "/gone (deleted) as its working directory"},
	{make_traced,
	 {R | F, R | F, R | F, R | F},
	 "it keeps starting programs, or one is stopped at its start; try again"},
};

static void run_child(bool (*make)(void), int ready)
{
	const size_t counters = (uintptr_t)counters_end - (uintptr_t)counters_start;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (counters && mmap(counters_start, counters, PROT_READ | PROT_WRITE,
			     MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED)
		_exit(1);
	if (dup2(ready, READY) < 0 || (outside[1] = dup2(outside[1], READY + 1)) < 0)
		_exit(1);
	close_range(0, READY - 1, 0);
	if (chdir(dir) < 0 || !make() || write(READY, "x", 1) != 1)
		_exit(1);
	close_range(READY + 1, ~0u, 0);
	close(READY);
	for (;;)
		pause();
}

static void start(bool (*make)(void))
{
	int ready[2];
	char c;

	dir = test_mkdir();
	test_write(test_path(dir, "file"), "text");
	assert_int_equal(pipe(ready), 0);
	assert_int_equal(pipe(outside), 0);
	child = fork();
	assert_true(child >= 0);
	if (child == 0)
		run_child(make, ready[1]);
	close(ready[1]);
	close(outside[1]);
	assert_int_equal(read(ready[0], &c, 1), 1);
	assert_int_equal(read(ready[0], &c, 1), 0);
	close(ready[0]);
}

static void stop(void)
{
	kill(child, SIGKILL);
	assert_int_equal(waitpid(child, NULL, 0), child);
	close(outside[0]);
	test_rmdir(dir);
}

static struct movable_job job_for(enum purpose purpose)
{
	return (struct movable_job){.purpose = purpose,
				    .init = child,
				    .cgroup = dir,
				    .uid = getuid(),
				    .parked_bytes_max = UINT64_MAX,
				    .is_at_home = true,
				    .has_home_ipc = true,
				    .is_in_family = true,
				    .is_automatic_child = true};
}

/* Returns the verdicts that the child has earned, and appends their reasons to @text. */
static unsigned int judge(const struct movable_job *job, char *text, size_t size)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&child, 1);
	unsigned int found = 0;

	for (unsigned int verdict = REFUSES; verdict <= KEEPS_AWAY; verdict <<= 1) {
		struct movable m;

		assert_int_equal(movable_find(&m, job, s, verdict), 0);
		if (m.count)
			found |= verdict;
		for (size_t i = 0; i < m.count; i++)
			snprintf(text + strlen(text), size - strlen(text), "%s\n", m.reasons[i]);
		movable_done(&m);
	}
	return found;
}

static void test_samples(void **state)
{
	for (const struct sample *s = samples; s < samples + ARRAY_SIZE(samples); s++) {
		char text[8192] = "";

		start(s->make);
		for (enum purpose purpose = 0; purpose < PURPOSES; purpose++) {
			const struct movable_job job = job_for(purpose);
			const unsigned int found = judge(&job, text, sizeof(text));

			if (found != s->verdicts[purpose])
				fail_msg("sample %td, purpose %d: verdicts %#x:\n%s", s - samples,
					 (int)purpose, found, text);
		}
		if (s->words && !strstr(text, s->words))
			fail_msg("\"%s\" is not in \"%s\"", s->words, text);
		stop();
	}
}

static void test_circumstances(void **state)
{
	struct movable_job job;
	char text[8192] = "";

	start(make_updated_file);
	job = job_for(PURPOSE_SPLIT);
	job.may_renumber = true;
	assert_int_equal(judge(&job, text, sizeof(text)), 0);
	stop();

	start(make_listener);
	job = job_for(PURPOSE_PARKING);
	job.has_network = true;
	assert_int_equal(judge(&job, text, sizeof(text)), VETOES);
	assert_string_equal(text, "it has network sockets, whose peers would not wait\n");
	stop();

	start(make_nothing);
	job = job_for(PURPOSE_PARKING);
	job.parked_bytes_max = 0;
	assert_int_equal(judge(&job, text, sizeof(text)), VETOES);
	assert_non_null(strstr(text, "MiB to resume; its node can grant 0 MiB"));
	stop();
}

static void test_every_row_is_complete(void **state)
{
	for (enum resource kind = RESOURCE_NONE + 1; kind < RESOURCE_KINDS; kind++) {
		unsigned int all = 0;

		for (enum purpose purpose = 0; purpose < PURPOSES; purpose++) {
			const unsigned int verdicts = resource_verdicts(kind, purpose);

			for (unsigned int verdict = REFUSES; verdict <= KEEPS_AWAY; verdict <<= 1)
				if (verdicts & verdict)
					assert_non_null(resource_message(kind, purpose, verdict));
			all |= verdicts;
		}
		assert_int_not_equal(all, 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_samples),
		cmocka_unit_test(test_circumstances),
		cmocka_unit_test(test_every_row_is_complete),
	};

	hide_other_processes();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
