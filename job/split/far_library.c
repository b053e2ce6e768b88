/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-far.so; see ckpt/process/far_semaphore.h. Until its process has left, it calls the C
 * library's functions, and counts the threads inside. It also replaces poll(), because a pool asks
 * whether its shared pipe has input without wanting to take any, and write(), because a lock must
 * not be released before what its thread has written. Its getenv() loads the files of
 * cli/run/wide/.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/single_threaded.h>
#include <time.h>
#include <unistd.h>

#include "ckpt/process/far_semaphore.h"
#include "common/word_list.h"
#include "job/split/caught_signals.h"
#include "job/split/own_semaphore.h"
#include "job/watcher/deputy_call.h"
#include "job/watcher/wide_variables.h"

#define POLL_FDS_MAX 256
#define SHARED_WAIT_MS 5 /* the deputy waits for one thread at a time */
#define MIXED_POLL_MS 10 /* between two questions to home, while a poll() waits here too */

#define EXPORT __attribute__((visibility("default")))

/* Another library's constructor may call us before ours has run. */
#define REAL(name) (real.name ? real.name : (find_real(), real.name))

/* With _FORTIFY_SOURCE, <poll.h> has a definition of its own. */
EXPORT int our_poll(struct pollfd *fds, nfds_t count, int timeout_ms) __asm__("poll");

/* This takes the place of a sem_t that the deputy has. */
struct stand_in {
	char unused[FAR_MARK_OFFSET];
	uint64_t mark;
	uintptr_t key; /* 0: its address */
};

static struct far_state state = {.mark = FAR_MARK};
static enum {
	BEGUN_AS_CHILD, /* it has left at its execve() */
	BEGUN_IN_CHILD, /* a process on another node has started it */
	BEGUN_AT_HOME,  /* in a job that spreads */
} origin;
static void *_Atomic opened[FAR_SEMAPHORES_MAX]; /* stand-ins, by key */
/* The last argument of FAR_CALL. */
static thread_local uint64_t written __attribute__((tls_model("initial-exec")));
/* A handler has run while the thread tried this semaphore in vain. */
static thread_local const sem_t *tried __attribute__((tls_model("initial-exec")));

static struct {
	typeof(sem_wait) *sem_wait, *sem_trywait, *sem_post, *sem_close;
	typeof(sem_open) *sem_open;
	typeof(sem_unlink) *sem_unlink;
	typeof(sem_clockwait) *sem_clockwait;
	typeof(sem_getvalue) *sem_getvalue;
	typeof(write) *write;
	typeof(our_poll) *poll;
} real;

static void find_real(void)
{
	*(void **)&real.sem_open = dlsym(RTLD_NEXT, "sem_open");
	*(void **)&real.sem_unlink = dlsym(RTLD_NEXT, "sem_unlink");
	*(void **)&real.sem_close = dlsym(RTLD_NEXT, "sem_close");
	*(void **)&real.sem_wait = dlsym(RTLD_NEXT, "sem_wait");
	*(void **)&real.sem_trywait = dlsym(RTLD_NEXT, "sem_trywait");
	*(void **)&real.sem_post = dlsym(RTLD_NEXT, "sem_post");
	*(void **)&real.sem_clockwait = dlsym(RTLD_NEXT, "sem_clockwait");
	*(void **)&real.sem_getvalue = dlsym(RTLD_NEXT, "sem_getvalue");
	*(void **)&real.write = dlsym(RTLD_NEXT, "write");
	*(void **)&real.poll = dlsym(RTLD_NEXT, "poll");
}

static void forget_other_threads(void)
{
	state.inside = 0;
	state.posts = 0;
}

__attribute__((constructor)) static void set_up(void)
{
	char **to = environ;

	for (char **from = environ; *from; from++) {
		if (strncmp(*from, FAR_RESTARTED, strlen(FAR_RESTARTED)) == 0) {
			(void)prctl(PR_SET_NAME, *from + strlen(FAR_RESTARTED));
			origin = BEGUN_IN_CHILD;
		} else if (!far_is_preload(*from)) {
			*to++ = *from;
		}
	}
	*to = NULL;
	find_real();
	if (access(SPLIT_SOCKET, F_OK) == 0)
		origin = BEGUN_AT_HOME;
	pthread_atfork(own_semaphore_publish, NULL, forget_other_threads);
}

/* ------------------------------------------------------------------------------- --wide */

/*
 * Makes Python and R load our files at their start. The environment stays as it is, so neither
 * their scripts nor the programs that those start see these values. An answer is never freed.
 */
EXPORT char *getenv(const char *name)
{
	static bool has_told_r;
	const bool is_path = strcmp(name, "PYTHONPATH") == 0;
	const bool has_hook =
		is_path ? secure_getenv(WIDE_COUNT) != NULL : !strcmp(name, "R_TESTS");
	char *own = secure_getenv(name), *answer;
	const bool has_own = own && *own;

	if (!has_hook || is_path == (dlsym(RTLD_DEFAULT, "R_NilValue") != NULL))
		return own;
	if (is_path && !has_own)
		return (char *)WIDE_HOOKS;
	if (is_path)
		return asprintf(&answer, WIDE_HOOKS ":%s", own) < 0 ? own : answer;
	/* Where R cannot find the file, it does not start. */
	if (has_own || has_told_r || access(WIDE_R_FILE, R_OK) < 0)
		return own;
	has_told_r = true;
	return (char *)WIDE_R_FILE;
}

/* --------------------------------------------------------------------------- semaphores */

/* A named semaphore has a page to itself. The locks of threads hardly ever begin one. */
static bool may_be_named(const sem_t *s)
{
	return (uintptr_t)s % FAR_PAGE_BYTES == 0;
}

/* Returns true if the deputy has @s. Each call needs a leave(). */
static bool enter(const sem_t *s)
{
	if (!may_be_named(s))
		return false;
	state.inside++;
	return state.has_left && ((const struct stand_in *)s)->mark == FAR_MARK;
}

static int leave(const sem_t *s, int result)
{
	if (may_be_named(s))
		state.inside--;
	return result;
}

static uintptr_t key_of(const sem_t *s)
{
	const uintptr_t key = ((const struct stand_in *)s)->key;

	return key ? key : (uintptr_t)s;
}

/* Returns how long the next call may wait, rounded up. @until is NULL if there is no limit. */
static long next_wait_ms(clockid_t clock, const struct timespec *until)
{
	const long most = state.inside > 1 ? SHARED_WAIT_MS : FAR_WAIT_MS;
	struct timespec now;
	long nsec;

	if (!until || clock_gettime(clock, &now) < 0 || until->tv_sec > now.tv_sec + 1)
		return most;
	nsec = until->tv_sec < now.tv_sec
		       ? 0
		       : (until->tv_sec - now.tv_sec) * 1000000000 + until->tv_nsec - now.tv_nsec;
	return MIN(howmany(MAX(nsec, 0), 1000000), most);
}

static int call(enum far_op op, uintptr_t what, long ms)
{
	return (int)syscall(FAR_CALL, (long)op, what, ms,
			    __libc_single_threaded ? FAR_ALL_FDS : written);
}

/* For a call that does not wait, and so must not be interrupted. */
static int call_now(enum far_op op, uintptr_t what)
{
	int r;

	do
		r = call(op, what, 0);
	while (r < 0 && (errno == EINTR || errno == FAR_AGAIN));
	return r;
}

static int try_far(const sem_t *s)
{
	const uint64_t earlier = caught_signals_begin();
	const int r = call_now(FAR_WAIT, key_of(s));

	tried = r < 0 && caught_signals_interrupt(false) ? s : NULL;
	if (!tried)
		caught_signals_end(earlier);
	return r;
}

/* Python tries first, and then waits without a look at its signals. Here that try takes long. */
static int wait_far(const sem_t *s, clockid_t clock, const struct timespec *until)
{
	const uint64_t earlier = tried == s ? 0 : caught_signals_begin();
	int r;

	tried = NULL;
	do {
		r = call(FAR_WAIT, key_of(s), next_wait_ms(clock, until));
		if (r < 0 && errno == FAR_AGAIN && caught_signals_interrupt(!until))
			errno = EINTR;
	} while (r < 0 && errno == FAR_AGAIN);
	caught_signals_end(earlier);
	if (r < 0 && errno == EAGAIN)
		errno = ETIMEDOUT;
	return r;
}

EXPORT int sem_wait(sem_t *s)
{
	return leave(s, enter(s) ? wait_far(s, CLOCK_MONOTONIC, NULL) : REAL(sem_wait)(s));
}

EXPORT int sem_clockwait(sem_t *s, clockid_t clock, const struct timespec *until)
{
	return leave(s,
		     enter(s) ? wait_far(s, clock, until) : REAL(sem_clockwait)(s, clock, until));
}

EXPORT int sem_timedwait(sem_t *s, const struct timespec *until)
{
	return sem_clockwait(s, CLOCK_REALTIME, until);
}

EXPORT int sem_trywait(sem_t *s)
{
	return leave(s, enter(s) ? try_far(s) : REAL(sem_trywait)(s));
}

EXPORT ssize_t write(int fd, const void *data, size_t len)
{
	const uint16_t latest = (uint16_t)(fd + 1);
	uint64_t others = 0;

	for (int shift = 64 - FAR_FD_BITS; shift >= 0; shift -= FAR_FD_BITS)
		if ((uint16_t)(written >> shift) != latest)
			others = others << FAR_FD_BITS | (uint16_t)(written >> shift);
	written = others << FAR_FD_BITS | latest;
	own_semaphore_publish();
	return REAL(write)(fd, data, len);
}

EXPORT int sem_post(sem_t *s)
{
	if (may_be_named(s))
		state.posts++;
	return leave(s, enter(s) ? call_now(FAR_POST, key_of(s)) : REAL(sem_post)(s));
}

EXPORT int sem_getvalue(sem_t *s, int *ret)
{
	if (!enter(s))
		return leave(s, REAL(sem_getvalue)(s, ret));
	*ret = call_now(FAR_VALUE, key_of(s));
	return leave(s, MIN(*ret, 0));
}

/* -------------------------------------------------------------------------------- names */

/* Returns a key, or -1 with ENOSYS or EBADF if no deputy opens semaphores for this process. */
static long ask_for_key(const char *name)
{
	uint64_t words[FAR_NAME_BYTES / sizeof(uint64_t)] = {0};

	memcpy(words, name + 1, strlen(name));
	return TEMP_FAILURE_RETRY(syscall(FAR_CALL, (long)FAR_OPEN, words[0], words[1], words[2]));
}

/* Each open of one semaphore must return the same address. */
static sem_t *get_stand_in(uintptr_t key)
{
	void *earlier = NULL,
	     *page = mmap(NULL, FAR_PAGE_BYTES, PROT_READ | PROT_WRITE,
			  /* cppcheck-suppress invalidFunctionArg ; there is no file */
			  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (!page || page == MAP_FAILED)
		return SEM_FAILED;
	*(struct stand_in *)page = (struct stand_in){.mark = FAR_MARK, .key = key};
	(void)mprotect(page, FAR_PAGE_BYTES, PROT_READ);
	state.has_left = true;
	if (atomic_compare_exchange_strong(&opened[key - 1], &earlier, page))
		return page;
	munmap(page, FAR_PAGE_BYTES);
	return earlier;
}

static bool is_of_python(const char *name)
{
	static const char *const starts[] = {FAR_PYTHON_NAMES("/"), NULL};

	return word_list_has_prefix_of(starts, name) && strlen(name) <= FAR_NAME_BYTES;
}

/* The real function maps a file, for which the tether pulls a child home. */
EXPORT sem_t *sem_open(const char *name, int flags, ...)
{
	const bool has_own_deputy = state.has_left || origin == BEGUN_AS_CHILD;
	const bool is_new = flags == (O_CREAT | O_EXCL);
	unsigned int value = 0;
	mode_t mode = 0;
	va_list rest;
	long key;

	va_start(rest, flags);
	if (flags & O_CREAT) {
		mode = va_arg(rest, mode_t);
		value = va_arg(rest, unsigned int);
	}
	va_end(rest);
	own_semaphore_publish();
	/* A stand-in would tie the process to the deputy of the child in which it runs. */
	if (!is_of_python(name) || !(has_own_deputy || (is_new && origin == BEGUN_IN_CHILD)))
		return REAL(sem_open)(name, flags, mode, value);
	key = ask_for_key(name);
	if (is_new && key < 0 && errno == ENOENT)
		return own_semaphore_new(name, mode, value);
	if (!(flags & O_CREAT) && key >= 1 && key <= FAR_SEMAPHORES_MAX)
		return get_stand_in((uintptr_t)key);
	/* A real one would not keep its order with the streams of a queue. */
	if (has_own_deputy && key < 0 && errno == EMFILE)
		return SEM_FAILED;
	return REAL(sem_open)(name, flags, mode, value);
}

EXPORT int sem_unlink(const char *name)
{
	return own_semaphore_unlink(name) ? 0 : REAL(sem_unlink)(name);
}

/* The deputy keeps what it has opened, because a fork of this process may still use it. */
EXPORT int sem_close(sem_t *s)
{
	own_semaphore_publish();
	for (size_t i = 0; i < FAR_SEMAPHORES_MAX; i++)
		if (opened[i] && opened[i] == s)
			return 0;
	return REAL(sem_close)(s) == 0 || own_semaphore_close(s) ? 0 : -1;
}

/* ------------------------------------------------------------------------------- poll() */

/*
 * Asks home about the inputs on demand, and the kernel about the others. Waits @ms at most. As in
 * Linux, a signal gives EINTR only if no descriptor is ready.
 */
static int poll_once(struct pollfd *fds, nfds_t count, long ms)
{
	struct pollfd near[POLL_FDS_MAX] = {0};
	bool is_interrupted = false;
	int ready = 0, r;

	for (nfds_t i = 0; i < count; i++) {
		near[i] = fds[i];
		fds[i].revents = 0;
		if (!(fds[i].events & POLLIN) || fds[i].fd < 0)
			continue;
		r = call(FAR_POLL, (uintptr_t)fds[i].fd, count == 1 ? ms : 0);
		if (r < 0 && errno == EINTR) {
			is_interrupted = true;
			ms = 0;
			r = call_now(FAR_POLL, (uintptr_t)fds[i].fd);
		}
		if (r < 0 && errno == EBADF)
			continue;
		if (r < 0 && errno != FAR_AGAIN)
			return -1;
		fds[i].revents = (short)MAX(r, 0);
		near[i].fd = -1;
		ready += r > 0;
		ms = ready ? 0 : MIN(ms, MIXED_POLL_MS);
	}
	r = count == 1 && near[0].fd != fds[0].fd ? 0 : REAL(poll)(near, count, (int)ms);
	if (r < 0 && errno != EINTR)
		return -1;
	for (nfds_t i = 0; r > 0 && i < count; i++)
		fds[i].revents |= near[i].revents;
	ready += MAX(r, 0);
	if (ready || !(r < 0 || is_interrupted || caught_signals_interrupt(false)))
		return ready;
	errno = EINTR;
	return -1;
}

static int poll_far(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	const uint64_t earlier = caught_signals_begin();
	struct timespec until;
	long ms;
	int r;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += timeout_ms * 1000000L;
	until.tv_sec += until.tv_nsec / 1000000000;
	until.tv_nsec %= 1000000000;
	do {
		ms = next_wait_ms(CLOCK_MONOTONIC, timeout_ms < 0 ? NULL : &until);
		r = poll_once(fds, count, ms);
	} while (r == 0 && ms);
	caught_signals_end(earlier);
	return r;
}

int our_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	int r;

	state.inside++;
	r = state.has_left && count && count <= POLL_FDS_MAX ? poll_far(fds, count, timeout_ms)
							     : REAL(poll)(fds, count, timeout_ms);
	state.inside--;
	return r;
}
