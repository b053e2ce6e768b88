/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes calls that the tether holds while a timer's handler keeps running, first alone and then
 * beside another thread. It prints each call that behaves differently than in Linux, and "done".
 * With an argument, it first makes the file "ready" and waits for "go". Compile with -fexceptions.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#define TURNS 50
#define CANCELS 50
#define NOBODY 0x3ffffff /* no process has this PID */

#define EXPECT(call, error, turns)                                           \
	for (int turn = 0; turn < (turns); turn++) {                         \
		if (((call) == -1 ? errno : 0) == (error))                   \
			continue;                                            \
		printf("%s: %s in turn %d\n", #call, strerror(errno), turn); \
		break;                                                       \
	}
#define HOLD(call, error) EXPECT(call, error, TURNS)

static int file, lock, twin, quiet[2];
static int cleaned;

static void on_alarm(int signal)
{
}

static void set_timer(long usec)
{
	setitimer(ITIMER_REAL, &(struct itimerval){{0, usec}, {0, usec}}, NULL);
}

static int reopen(int flags)
{
	const int fd = open("file", flags);

	return fd < 0 ? fd : close(fd);
}

static int map(void)
{
	char *p = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);

	return p == MAP_FAILED || *p != 'x' ? -1 : munmap(p, 1);
}

static void make_calls(void)
{
	const struct sockaddr nameless = {AF_UNIX};
	struct flock unlock = {.l_type = F_UNLCK};
	struct stat st;
	cpu_set_t cpus;

	set_timer(200);
	HOLD(kill(NOBODY, 0), ESRCH);
	HOLD(syscall(SYS_kill, NOBODY, 0), ESRCH);
	HOLD(syscall(SYS_fstat, file, &st), 0);
	HOLD(setpgid(NOBODY, 0), ESRCH);
	HOLD(reopen(O_RDWR), 0);
	HOLD(reopen(O_NONBLOCK), 0);
	HOLD(map(), 0);
	HOLD(flock(lock, LOCK_EX), 0);
	HOLD(flock(lock, LOCK_EX | LOCK_NB), 0);
	EXPECT(flock(twin, LOCK_EX | LOCK_NB), EWOULDBLOCK, 1);
	HOLD(fcntl(file, F_SETLK, &unlock), 0);
	HOLD(sched_getaffinity(0, sizeof(cpus), &cpus), 0);
	HOLD(poll(&(struct pollfd){file, POLLIN, 0}, 1, 0), 0);
	HOLD(epoll_ctl(-1, EPOLL_CTL_ADD, file, &(struct epoll_event){0}), EBADF);
	HOLD(bind(file, &nameless, sizeof(sa_family_t)), ENOTSOCK);
	HOLD(sendmsg(file, &(struct msghdr){0}, MSG_DONTWAIT), ENOTSOCK);
	HOLD(sendto(file, "", 0, MSG_DONTWAIT, &nameless, sizeof(sa_family_t)), ENOTSOCK);

	/* These wait, so the signal has to end them. */
	set_timer(20000);
	EXPECT(flock(twin, LOCK_EX), EINTR, 1);
	EXPECT(read(quiet[0], &st, 1), EINTR, 2);
	EXPECT(poll(&(struct pollfd){quiet[0], POLLIN, 0}, 1, 1 << 30), EINTR, 2);
	set_timer(0);
}

static void clean(void *unused)
{
	cleaned++;
}

static void *wait_in_read(void *unused)
{
	__attribute__((cleanup(clean))) char byte = 0;

	while (read(quiet[0], &byte, 1))
		;
	return NULL;
}

static void *keep_polling(void *unused)
{
	__attribute__((cleanup(clean))) struct pollfd none = {-1, 0, 0};

	while (poll(&none, 1, 0) <= 0)
		;
	return NULL;
}

/* The new thread leaves the timer's signals to the first one. */
static pthread_t start(void *(*function)(void *))
{
	sigset_t all, before;
	pthread_t thread;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	pthread_create(&thread, NULL, function, NULL);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return thread;
}

static int cancel(pthread_t thread)
{
	cleaned = 0;
	usleep(200);
	pthread_cancel(thread);
	pthread_join(thread, NULL);
	return cleaned ? 0 : -1;
}

int main(int argc, char **argv)
{
	pthread_t other;

	if (argc > 1)
		close(creat("ready", 0600));
	while (argc > 1 && access("go", F_OK) < 0)
		usleep(10000);
	file = creat("file", 0600);
	if (write(file, "x", 1) != 1 || close(file) < 0 || pipe(quiet) < 0)
		return 1;
	file = open("file", O_RDONLY);
	lock = open("lock", O_RDONLY | O_CREAT, 0600);
	twin = open("lock", O_RDONLY);
	sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL);
	make_calls();
	other = start(wait_in_read);
	make_calls();
	EXPECT(cancel(other), 0, 1);
	EXPECT(cancel(start(wait_in_read)), 0, CANCELS);
	EXPECT(cancel(start(keep_polling)), 0, CANCELS);
	puts("done");
	return 0;
}
