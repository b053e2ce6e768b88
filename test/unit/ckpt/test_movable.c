/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the obstacles to a move on live processes. For each obstacle a child creates it in a cgroup
 * of its own. The child acts as the job, so its mounts and namespaces count as the job's.
 */
#include <arpa/inet.h>
#include <netinet/udp.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <linux/userfaultfd.h>

#include "ckpt/movable/movable.h"
#include "common/system/cgroup.h"
#include "test/unit/harness.h"

static char base[3000], group[3100]; /* each child has its own cgroup, killed as a whole */
static int other[2];                 /* the test's socket pair, outside the job */
static int pipes[2];                 /* the test's pipe, outside the job */

struct child {
	pid_t pid;
	bool made; /* the child's function has succeeded */
};

/*
 * Starts a process in the cgroup that calls @fn, which returns 0 on success, and waits to be
 * killed.
 */
static struct child start(int (*fn)(void))
{
	struct child c = {0};
	static int number;
	int ready[2];
	char b = 1;

	snprintf(group, sizeof(group), "%s/%d", base, number++);
	assert_int_equal(cgroup_create(group), 0);
	assert_int_equal(pipe2(ready, O_CLOEXEC), 0);
	c.pid = fork();
	assert_true(c.pid >= 0);
	if (c.pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		close(ready[0]);
		b = cgroup_enter(group, 0) < 0 || fn() != 0;
		if (write(ready[1], &b, 1) != 1)
			_exit(1);
		close(ready[1]);
		for (;;)
			pause();
	}
	close(ready[1]);
	assert_int_equal(read(ready[0], &b, 1), 1);
	close(ready[0]);
	c.made = b == 0;
	return c;
}

static void stop(struct child *c)
{
	assert_int_equal(cgroup_kill(group, 5000), 0);
	assert_int_equal(waitpid(c->pid, NULL, 0), c->pid);
	assert_int_equal(cgroup_remove(group), 0);
}

/* Checks a child that has called @fn. Returns the reasons, one per line, in a static buffer. */
static const char *check_child(int (*fn)(void))
{
	static char text[8192];
	struct movable m = {0};
	struct child c = start(fn);
	struct stat st;
	size_t n = 0;

	*text = '\0';
	if (!c.made) {
		stop(&c);
		return NULL;
	}
	assert_int_equal(fstat(pipes[0], &st), 0);
	assert_int_equal(movable_check(&m, c.pid, group, &st.st_ino, 1), 0);
	for (size_t i = 0; i < m.count; i++)
		n += (size_t)snprintf(text + n, sizeof(text) - n, "%s\n", m.reasons[i]);
	movable_done(&m);
	stop(&c);
	return text;
}

/* Asserts that the reasons contain @want, or that there are none if @want is empty. */
static void expect(int (*fn)(void), const char *want)
{
	const char *text = check_child(fn);

	if (!text)
		skip();
	if (!*want)
		assert_string_equal(text, "");
	else if (!strstr(text, want))
		fail_msg("\"%s\" is not in \"%s\"", want, text);
}

/* Closes the test's descriptors, which a job must not hold. */
static void close_all(void)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	for (int i = 0; i < 3; i++)
		dup2(null, i);
	close(null);
}

static void close_others(void)
{
	close_all();
	close(other[0]);
	close(other[1]);
	close(pipes[0]);
	close(pipes[1]);
}

/* ------------------------------------------------------------------ what moves */

static int make_nothing(void)
{
	close_others();
	return 0;
}

static int make_harmless(void)
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_ANY)};
	int p[2], s[2], dead[2], fd;

	close_others();
	if (pipe(p) < 0 || socketpair(AF_UNIX, SOCK_STREAM, 0, s) < 0 || pipe(dead) < 0)
		return -1;
	close(dead[0]); /* a pipe that nobody reads any more */
	if (timerfd_create(CLOCK_MONOTONIC, 0) < 0)
		return -1;
	fd = socket(AF_INET, SOCK_STREAM, 0);
	if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof(a)) < 0 || listen(fd, 1) < 0)
		return -1;
	fd = socket(AF_INET, SOCK_DGRAM, 0);
	a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof(a)) < 0)
		return -1;
	fd = memfd_create("x", 0);
	if (fd < 0 || open("/dev/urandom", O_RDONLY) < 0)
		return -1;
	return mmap(NULL, 4096, PROT_READ, MAP_SHARED | MAP_ANONYMOUS, -1, 0) == MAP_FAILED;
}

static int make_own_listener(void)
{
	struct sockaddr_un a = {.sun_family = AF_UNIX};
	int l = socket(AF_UNIX, SOCK_STREAM, 0), c = socket(AF_UNIX, SOCK_STREAM, 0);

	close_others();
	/* An abstract address that the kernel picks; the client is not accepted yet. */
	if (bind(l, (struct sockaddr *)&a, sizeof(sa_family_t)) < 0 || listen(l, 4) < 0)
		return -1;
	socklen_t len = sizeof(a);
	if (getsockname(l, (struct sockaddr *)&a, &len) < 0)
		return -1;
	return connect(c, (struct sockaddr *)&a, len);
}

/* Listeners at which no client waits. */
static int make_idle_listeners(void)
{
	const struct sockaddr_un a = {.sun_family = AF_UNIX};

	close_others();
	for (int i = 0; i < 3; i++) {
		const int l = socket(AF_UNIX, SOCK_STREAM, 0);

		if (bind(l, (const struct sockaddr *)&a, sizeof(sa_family_t)) < 0 ||
		    listen(l, 4) < 0)
			return -1;
	}
	return 0;
}

static int make_stdio(void)
{
	close_all();
	close(other[0]);
	close(other[1]);
	close(pipes[0]);
	return dup2(pipes[1], 1) < 0;
}

static void test_movable(void **state)
{
	expect(make_nothing, "");
	expect(make_harmless, "");
	expect(make_own_listener, "");
	expect(make_idle_listeners, "");
	expect(make_stdio, "");
}

/* ------------------------------------------------------------------ what does not */

static int make_tcp(void)
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int l = socket(AF_INET, SOCK_STREAM, 0), c = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t len = sizeof(a);

	close_others();
	if (bind(l, (struct sockaddr *)&a, sizeof(a)) < 0 || listen(l, 4) < 0 ||
	    getsockname(l, (struct sockaddr *)&a, &len) < 0)
		return -1;
	if (connect(c, (struct sockaddr *)&a, sizeof(a)) < 0)
		return -1;
	/* A connection inside the job moves unless an end has shut it down. */
	return accept(l, NULL, NULL) < 0 || shutdown(c, SHUT_WR) < 0;
}

static int make_tcp_queue(void)
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int l = socket(AF_INET, SOCK_STREAM, 0), c = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t len = sizeof(a);

	close_others();
	if (bind(l, (struct sockaddr *)&a, sizeof(a)) < 0 || listen(l, 4) < 0 ||
	    getsockname(l, (struct sockaddr *)&a, &len) < 0)
		return -1;
	if (connect(c, (struct sockaddr *)&a, sizeof(a)) < 0)
		return -1;
	close(c);
	return 0;
}

static int make_unix(void)
{
	close_all();
	close(other[0]);
	close(pipes[0]);
	close(pipes[1]);
	return 0;
}

static int make_pipe(void)
{
	/* The job must hold no other pipe or socket of the test. */
	close_all();
	close(other[0]);
	close(other[1]);
	close(pipes[0]);
	close(pipes[1]);
	int fds[2];
	pid_t pid;

	if (pipe(fds) < 0)
		return -1;
	pid = fork();
	if (pid == 0) {
		/* The parent moves this reader out of the job's cgroup. */
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		close(fds[1]);
		for (;;)
			pause();
	}
	close(fds[0]);
	return cgroup_enter(base, pid);
}

static int make_device(void)
{
	close_others();
	return open("/dev/kmsg", O_RDONLY) < 0;
}

static int make_userfaultfd(void)
{
	close_others();
	return syscall(SYS_userfaultfd, UFFD_USER_MODE_ONLY) < 0;
}

static int make_io_uring(void)
{
	char params[120] = {0};

	close_others();
	return syscall(SYS_io_uring_setup, 4, params) < 0;
}

static int make_secret(void)
{
	int fd = (int)syscall(SYS_memfd_secret, 0);

	close_others();
	if (fd < 0 || ftruncate(fd, 4096) < 0)
		return -1;
	return mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0) == MAP_FAILED;
}

/* Maps a file as low as a non-PIE program lies, so that /proc pads the addresses with zeros. */
static int make_low_mapping(void)
{
	int program = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);

	if (mmap((void *)0x200000, 4096, PROT_READ, MAP_PRIVATE | MAP_FIXED_NOREPLACE, program,
		 0) == MAP_FAILED)
		return -1;
	return make_secret();
}

static int make_packet(void)
{
	close_others();
	return socket(AF_PACKET, SOCK_RAW, 0) < 0;
}

static int make_vsock(void)
{
	close_others();
	return socket(AF_VSOCK, SOCK_STREAM, 0) < 0;
}

static int make_traced(void)
{
	pid_t pid = fork();

	close_others();
	if (pid == 0) {
		ptrace(PTRACE_TRACEME, 0, NULL, NULL);
		raise(SIGSTOP);
		for (;;)
			pause();
	}
	return waitpid(pid, NULL, WUNTRACED) != pid;
}

static int make_namespace(void)
{
	int p[2];
	char b;

	close_others();
	if (pipe(p) < 0)
		return -1;
	if (fork() == 0) {
		if (unshare(CLONE_NEWUTS) < 0 || write(p[1], "x", 1) != 1)
			_exit(1);
		close(p[0]);
		close(p[1]);
		for (;;)
			pause();
	}
	close(p[1]);
	b = read(p[0], &b, 1) == 1;
	close(p[0]);
	return !b;
}

static int make_large_deleted(void)
{
	/* Avoid /tmp, which may be a tmpfs. */
	int fd = open(".", O_TMPFILE | O_RDWR, 0600);

	close_others();
	if (fd < 0)
		fd = open("/tmp", O_TMPFILE | O_RDWR, 0600);
	return fd < 0 ? -1 : fallocate(fd, 0, 0, ((off_t)1 << 30) + 4096);
}

/* Runs as a thread that creates a timer for itself and exits. */
static void *leave_timer(void *arg)
{
	struct sigevent ev = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGUSR1};
	timer_t timer;

	ev._sigev_un._tid = (pid_t)syscall(SYS_gettid);
	*(int *)arg = timer_create(CLOCK_MONOTONIC, &ev, &timer);
	return NULL;
}

static int make_orphan_timer(void)
{
	pthread_t thread;
	int r;

	close_others();
	return pthread_create(&thread, NULL, leave_timer, &r) || pthread_join(thread, NULL) || r;
}

static void test_timer(void **state)
{
	expect(make_orphan_timer, "a timer that signals a thread which has ended");
}

static int make_deleted_directory(void)
{
	char name[] = "/tmp/movable.XXXXXX";

	close_others();
	return !mkdtemp(name) || chdir(name) < 0 || rmdir(name) < 0;
}

static void test_sockets(void **state)
{
	expect(make_tcp, "has a TCP connection to 127.0.0.1:");
	expect(make_tcp_queue, "1 connections that wait to be accepted");
	expect(make_unix, "connected to a process outside of the job");
}

static void test_packet(void **state)
{
	expect(make_packet, "has a packet socket");
}

static void test_vsock(void **state)
{
	expect(make_vsock, "has a vsock socket");
}

static void test_pipe(void **state)
{
	expect(make_pipe, "has a pipe to a process outside of the job");
}

static void test_device(void **state)
{
	expect(make_device, "uses the device /dev/kmsg");
}

static void test_userfaultfd(void **state)
{
	expect(make_userfaultfd, "userfaultfd");
}

static void test_io_uring(void **state)
{
	expect(make_io_uring, "io_uring");
}

static void test_secret(void **state)
{
	expect(make_low_mapping, "uses secret memory: this cannot move");
	expect(make_secret, "secret memory");
}

static void test_traced(void **state)
{
	expect(make_traced, "is traced by process");
}

static void test_namespace(void **state)
{
	expect(make_namespace, "host name namespace");
}

static void test_deleted(void **state)
{
	expect(make_deleted_directory, "as its working directory: deleted directories cannot move");
	expect(make_large_deleted, "takes more than 1 GiB");
}

/* ------------------------------------------------------------------ what criu refuses */

static int make_corked(void)
{
	const int on = 1;

	close_others();
	return setsockopt(socket(AF_INET, SOCK_DGRAM, 0), IPPROTO_UDP, UDP_CORK, &on, sizeof(on));
}

static int make_empty_datagram(void)
{
	int s[2];

	close_others();
	return socketpair(AF_UNIX, SOCK_DGRAM, 0, s) < 0 || send(s[0], "", 0, 0) < 0;
}

static int make_credentials(void)
{
	const int on = 1;
	int s[2];

	close_others();
	return socketpair(AF_UNIX, SOCK_STREAM, 0, s) < 0 ||
	       setsockopt(s[1], SOL_SOCKET, SO_PASSCRED, &on, sizeof(on)) < 0 ||
	       send(s[0], "x", 1, 0) < 0;
}

/* Sends from a socket of the test, to which the kernel gives an abstract name. */
static int outsider = -1;

static int make_foreign_datagram(void)
{
	struct sockaddr_un a = {.sun_family = AF_UNIX};
	const int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
	socklen_t len = sizeof(a);

	close_others();
	return bind(outsider, (struct sockaddr *)&a, sizeof(sa_family_t)) < 0 ||
	       bind(fd, (struct sockaddr *)&a, sizeof(sa_family_t)) < 0 ||
	       getsockname(fd, (struct sockaddr *)&a, &len) < 0 ||
	       sendto(outsider, "x", 1, 0, (struct sockaddr *)&a, len) < 0 || close(outsider) < 0;
}

static int make_watch(void)
{
	close_others();
	return inotify_add_watch(inotify_init(), "/proc/self/exe", IN_DELETE_SELF) < 0;
}

static void test_unread(void **state)
{
	expect(make_watch, "watches files with inotify");
	expect(make_corked, "has a UDP socket with the option UDP_CORK");
	expect(make_empty_datagram, "has not yet read an empty datagram");
	expect(make_credentials, "has not yet read a message with its sender's credentials");
	outsider = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	expect(make_foreign_datagram, "a datagram from a socket that the job does not hold");
	close(outsider);
}

static int make_pidfd(void)
{
	close_others();
	return syscall(SYS_pidfd_open, getpid(), 0) < 0;
}

static int make_thread_pidfd(void)
{
	close_others();
	return syscall(SYS_pidfd_open, getpid(), O_EXCL /* PIDFD_THREAD */) < 0;
}

static void test_pidfd(void **state)
{
	expect(make_pidfd, "");
	expect(make_thread_pidfd, "has a pidfd of a single thread");
}

static void *wait_for_ever(void *arg)
{
	for (;;)
		pause();
	return arg;
}

static int make_pending_trap(void)
{
	pthread_t thread;
	sigset_t trap;

	close_others();
	sigemptyset(&trap);
	sigaddset(&trap, SIGTRAP);
	return sigprocmask(SIG_BLOCK, &trap, NULL) ||
	       pthread_create(&thread, NULL, wait_for_ever, NULL) || pthread_kill(thread, SIGTRAP);
}

static void test_trap(void **state)
{
	expect(make_pending_trap, "has a SIGTRAP pending");
}

static int make_breaking_lease(void)
{
	char name[] = "/tmp/movable.XXXXXX";
	int fd, r;

	close_others();
	signal(SIGIO, SIG_IGN);
	fd = close(mkstemp(name)) < 0 ? -1 : open(name, O_RDONLY);
	r = fd < 0 || fcntl(fd, F_SETLEASE, F_RDLCK) < 0 || open(name, O_WRONLY | O_NONBLOCK) >= 0;
	return unlink(name) < 0 || r;
}

static void test_lease(void **state)
{
	expect(make_breaking_lease, "has a lease that it was asked to give up");
}

static int pause_for_ever(void *arg)
{
	return wait_for_ever(arg) != NULL;
}

static int make_shared_memory_child(void)
{
	static char stack[65536] __attribute__((aligned(16)));

	close_others();
	return clone(pause_for_ever, stack + sizeof(stack), CLONE_VM | SIGCHLD, NULL) < 0;
}

static void test_vfork(void **state)
{
	expect(make_shared_memory_child, "shares its parent's memory");
}

/* ------------------------------------------------------------------ sessions */

static int do_nothing(void)
{
	return 0;
}

/* Forks a child that calls @fn and stays. Returns its pid once @fn has returned. */
static pid_t fork_and_stay(int (*fn)(void))
{
	pid_t pid = -1;
	int done[2];
	char b;

	if (pipe(done) == 0 && (pid = fork()) == 0) {
		close(done[0]);
		if (fn() == 0 && write(done[1], "x", 1) == 1 && close(done[1]) == 0)
			wait_for_ever(NULL);
		_exit(1);
	}
	close(done[1]);
	if (read(done[0], &b, 1) != 1)
		pid = -1;
	close(done[0]);
	return pid;
}

/* Adopts a daemon: a grandchild whose parent has founded a session and exited. */
static int adopt_daemon(void)
{
	pid_t pid;
	int status;

	if (prctl(PR_SET_CHILD_SUBREAPER, 1) < 0)
		return -1;
	pid = fork();
	if (pid == 0)
		_exit(setsid() < 0 || (fork() == 0 && wait_for_ever(NULL)));
	return waitpid(pid, &status, 0) != pid || status;
}

static int make_daemon(void)
{
	close_others();
	return adopt_daemon();
}

static int make_subreaper(void)
{
	close_others();
	return fork_and_stay(adopt_daemon) < 0;
}

static int leave_child_behind(void)
{
	return fork_and_stay(do_nothing) < 0 || setsid() < 0;
}

static int make_late_session(void)
{
	close_others();
	return fork_and_stay(leave_child_behind) < 0;
}

static int leave_own_group(void)
{
	const pid_t former = getpgrp();

	return setpgid(0, 0) < 0 || fork_and_stay(do_nothing) < 0 || setpgid(0, former) < 0;
}

static int make_left_group(void)
{
	close_others();
	return setpgid(0, 0) < 0 || fork_and_stay(leave_own_group) < 0;
}

static void test_sessions(void **state)
{
	expect(make_daemon, "");
	expect(make_late_session, "");
	expect(make_subreaper, "is in a session that its present parent cannot have passed on");
	expect(make_left_group, "is in a process group that its leader has left");
}

/* ------------------------------------------------------------------ foreign mounts */

static int fd_on_mount = -1;

static int make_foreign_mount(void)
{
	close(other[0]);
	close(other[1]);
	close(pipes[0]);
	close(pipes[1]);
	close_all();
	return openat(fd_on_mount, "x", O_RDWR | O_CREAT, 0600) < 0;
}

static void test_foreign_mount(void **state)
{
	int fs = (int)syscall(SYS_fsopen, "tmpfs", 1);

	if (fs < 0)
		skip();
	assert_int_equal(syscall(SYS_fsconfig, fs, 6 /* create */, NULL, NULL, 0), 0);
	fd_on_mount = (int)syscall(SYS_fsmount, fs, 1, 0);
	close(fs);
	assert_true(fd_on_mount >= 0);
	expect(make_foreign_mount, "which is not on a mount of the job");
	close(fd_on_mount);
}

/* Forks children, each of which holds the only writing end of a pipe to its parent. */
static int make_family(void)
{
	close_others();
	if (fork() != 0)
		return 0;
	for (;;) {
		int p[2];

		if (pipe(p) < 0)
			_exit(1);
		if (fork() == 0) {
			close(p[0]);
			usleep(300);
			_exit(0);
		}
		close(p[1]);
		wait(NULL);
		close(p[0]);
	}
}

static void test_busy_family(void **state)
{
	struct child c = start(make_family);

	for (int i = 0; i < 300; i++) {
		struct movable m = {0};

		assert_int_equal(movable_check(&m, c.pid, group, NULL, 0), 0);
		if (m.count)
			fail_msg("look %d: %s", i, m.reasons[0]);
	}
	stop(&c);
}

static void test_gone(void **state)
{
	struct movable m = {.count = 0};
	pid_t pid = fork();

	if (pid == 0)
		_exit(0);
	waitpid(pid, NULL, 0);
	assert_int_equal(movable_check(&m, pid, base, NULL, 0), -ESRCH);
	assert_int_equal(m.count, 0);
}

static void *swap_descriptor(void *arg)
{
	const int *fds = arg;

	for (int i = 0;; i ^= 1)
		dup2(fds[i], fds[2]);
	return NULL;
}

/* As in a busy web server, one number is now a file and now a socket. */
static int make_reused_descriptor(void)
{
	static int fds[3];
	pthread_t thread;

	close_others();
	fds[0] = open("/proc/self/exe", O_RDONLY);
	fds[1] = socket(AF_INET, SOCK_DGRAM, 0);
	fds[2] = dup(fds[0]);
	return fds[1] < 0 || fds[2] < 0 || pthread_create(&thread, NULL, swap_descriptor, fds);
}

static void test_reused_descriptor(void **state)
{
	struct child c = start(make_reused_descriptor);

	assert_true(c.made);
	for (int i = 0; i < 200; i++) {
		struct movable m = {0};

		assert_int_equal(movable_check(&m, c.pid, group, NULL, 0), 0);
		if (m.count)
			fail_msg("%s", m.reasons[0]);
	}
	stop(&c);
}

static int set_up(void **state)
{
	char self[2900];

	if (cgroup_self(self, sizeof(self)) < 0)
		return -1;
	snprintf(base, sizeof(base), "%s/mosix-test.%d", self, (int)getpid());
	if (cgroup_create(base) < 0) {
		print_message("1..0 # SKIP no cgroup may be made here\n");
		exit(0);
	}
	return socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, other) < 0 ||
	       pipe2(pipes, O_CLOEXEC) < 0;
}

static int tear_down(void **state)
{
	cgroup_kill(base, 5000);
	return cgroup_remove(base);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_movable),
		cmocka_unit_test(test_sockets),
		cmocka_unit_test(test_packet),
		cmocka_unit_test(test_vsock),
		cmocka_unit_test(test_pipe),
		cmocka_unit_test(test_device),
		cmocka_unit_test(test_userfaultfd),
		cmocka_unit_test(test_io_uring),
		cmocka_unit_test(test_secret),
		cmocka_unit_test(test_traced),
		cmocka_unit_test(test_namespace),
		cmocka_unit_test(test_deleted),
		cmocka_unit_test(test_foreign_mount),
		cmocka_unit_test(test_busy_family),
		cmocka_unit_test(test_gone),
		cmocka_unit_test(test_timer),
		cmocka_unit_test(test_unread),
		cmocka_unit_test(test_pidfd),
		cmocka_unit_test(test_trap),
		cmocka_unit_test(test_lease),
		cmocka_unit_test(test_sessions),
		cmocka_unit_test(test_vfork),
		cmocka_unit_test(test_reused_descriptor),
	};

	/* Inherited descriptors must not count as the job's. */
	close_range(3, ~0u, 0);
	return cmocka_run_group_tests(tests, set_up, tear_down);
}
