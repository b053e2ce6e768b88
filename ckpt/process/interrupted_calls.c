/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Freezes and thaws a job so that its system calls continue: measures waits through
 * /proc/TID/syscall and /proc/TID/sched, and restarts calls and shortens their timeouts with
 * ptrace. See interrupted_calls.h.
 */
#include "ckpt/process/interrupted_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <time.h>
#include <unistd.h>
#include <linux/futex.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/resumed_sleeps.h"
#include "ckpt/process/short_writes.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"

/*
 * The kernel's internal ERESTART_RESTARTBLOCK. The kernel would continue with restart_syscall(),
 * and if that were interrupted in turn, the original call could no longer be identified.
 */
#define RESTARTBLOCK 516
/* Its codes for a call that restarts unless a handler runs: one without SA_RESTART, or any. */
#define RESTARTSYS 512
#define RESTARTNOHAND 514
/* Offset of the scratch space below the stack pointer. It lies beyond the red zone. */
#define SCRATCH 256
/* How long to wait for a cgroup that was already frozen to be frozen again. */
#define REFREEZE_MS 100
#define STOPPED_FREEZE_MS 5000 /* for one whose threads are all stopped */
#define WAKE_MS 5              /* between two calls of call_waits.wake */
/* A thread may first run this long after a thaw. */
#define THAW_LATENCY_USEC 5000

/* ------------------------------------------------------------------ which calls */

/*
 * Argument number @argument of call @nr is the timeout: milliseconds, or the address of a timespec.
 */
struct timeout {
	long nr;
	int argument;
	bool milliseconds;
};

static const struct timeout timeouts[] = {
	{SYS_poll, 2, true},        {SYS_epoll_wait, 3, true},
	{SYS_epoll_pwait, 3, true}, {SYS_epoll_pwait2, 3, false},
	{SYS_nanosleep, 0, false},  {SYS_clock_nanosleep, 2, false},
	{SYS_futex, 3, false},      {SYS_rt_sigtimedwait, 2, false},
	{SYS_semtimedop, 3, false}, {SYS_io_getevents, 4, false},
};

#define ARGUMENTS 6

static const struct timeout *find_call(uint64_t nr)
{
	for (size_t i = 0; i < ARRAY_SIZE(timeouts); i++) {
		if ((uint64_t)timeouts[i].nr == nr)
			return &timeouts[i];
	}
	return NULL;
}

/*
 * On sockets with a timeout (SO_RCVTIMEO, SO_SNDTIMEO) these calls return EINTR after a freeze.
 * Their first argument is the descriptor. They restart with the full timeout. connect() cannot be
 * restarted.
 */
static const long socket_calls[] = {
	SYS_read,    SYS_readv,    SYS_write,  SYS_writev,  SYS_recvfrom, SYS_recvmsg, SYS_accept,
	SYS_accept4, SYS_recvmmsg, SYS_sendto, SYS_sendmsg, SYS_sendmmsg, SYS_preadv2, SYS_pwritev2,
};

static bool is_socket_call(uint64_t nr)
{
	for (size_t i = 0; i < ARRAY_SIZE(socket_calls); i++) {
		if ((uint64_t)socket_calls[i] == nr)
			return true;
	}
	return false;
}

bool call_is_restartable(uint64_t nr)
{
	return find_call(nr) || nr == SYS_semop || is_socket_call(nr);
}

/*
 * Returns the call's entry if it has a relative timeout. Returns NULL if it waits for ever, until
 * an absolute time, or not at all.
 */
static const struct timeout *find_timeout(uint64_t nr, const uint64_t *args)
{
	const struct timeout *t = find_call(nr);

	if (!t || (nr == SYS_clock_nanosleep && args[1]) ||
	    (nr == SYS_futex && (args[1] & (uint64_t)FUTEX_CMD_MASK) != FUTEX_WAIT))
		return NULL;
	if (t->milliseconds)
		return (int32_t)args[t->argument] > 0 ? t : NULL;
	return args[t->argument] ? t : NULL;
}

/* Reads the system call that a thread is blocked in. Returns false if there is none. */
static bool read_call(pid_t tid, uint64_t *ret_nr, uint64_t ret_args[ARGUMENTS])
{
	_cleanup_free_ char *text = NULL;
	uint64_t *a = ret_args;

	return proc_read(tid, "syscall", &text) == 0 &&
	       sscanf(text, "%lu %lx %lx %lx %lx %lx %lx", ret_nr, &a[0], &a[1], &a[2], &a[3],
		      &a[4], &a[5]) == 1 + ARGUMENTS;
}

/* ------------------------------------------------------------------ waiting for a descriptor */

#define POLL_MAX 64 /* no name service lookup polls more descriptors */

static bool is_polling_fd(pid_t pid, const uint64_t *args, int fd)
{
	struct pollfd p[POLL_MAX];
	size_t n = args[1] < POLL_MAX ? args[1] : POLL_MAX;
	struct iovec own = {p, n * sizeof(*p)}, theirs = {(void *)(uintptr_t)args[0], own.iov_len};

	if (process_vm_readv(pid, &own, 1, &theirs, 1, 0) != (ssize_t)own.iov_len)
		return false;
	for (size_t i = 0; i < n; i++) {
		if (p[i].fd == fd)
			return true;
	}
	return false;
}

static int thread_waits_for(void *arg, pid_t pid, pid_t tid)
{
	const int *fd = arg;
	uint64_t nr, args[ARGUMENTS];

	if (!read_call(tid, &nr, args))
		return 0;
	if (nr == SYS_poll || nr == SYS_ppoll)
		return is_polling_fd(pid, args, *fd);
	return is_socket_call(nr) && (int)args[0] == *fd;
}

bool call_waits_for(pid_t pid, int fd)
{
	return tasks_each_thread_of(pid, thread_waits_for, &fd) > 0;
}

/* ------------------------------------------------------------------ measuring waits */

struct history {
	uint64_t ran_ns; /* when the thread last ran, by its CPU's clock; 0 = unknown */
	uint64_t sleeps; /* how often it has gone to sleep */
};

/* Returns the text after the colon of a line in /proc/TID/sched, or "". */
static const char *sched_value(const char *text, const char *name)
{
	const char *p = strstr(text, name);

	p = p ? strchr(p, ':') : NULL;
	return p ? p + 1 : "";
}

static struct history read_sched_history(pid_t tid)
{
	_cleanup_free_ char *text = NULL;
	unsigned long ms, ns, sleeps;

	if (proc_read(tid, "sched", &text) < 0 ||
	    sscanf(sched_value(text, "\nse.exec_start"), " %lu.%6lu", &ms, &ns) != 2 ||
	    sscanf(sched_value(text, "\nnr_voluntary_switches"), " %lu", &sleeps) != 1)
		return (struct history){0};
	return (struct history){ms * 1000000 + ns, sleeps};
}

/* Reads the scheduler clock of a CPU by running on it. Changes the caller's affinity. */
static uint64_t read_cpu_clock(int cpu)
{
	cpu_set_t set;

	CPU_ZERO(&set);
	if (cpu >= 0 && cpu < CPU_SETSIZE)
		CPU_SET((size_t)cpu, &set);
	(void)sched_setaffinity(0, sizeof(set), &set);
	sched_yield();
	return read_sched_history((pid_t)syscall(SYS_gettid)).ran_ns;
}

static uint64_t find_wait(const struct call_waits *w, pid_t inner)
{
	for (size_t i = 0; i < w->count; i++) {
		if (w->list[i].tid == inner)
			return w->list[i].usec;
	}
	return 0;
}

struct measure {
	const struct call_waits *before;
	uint64_t running_usec; /* since the last thaw */
	struct call_waits now;
};

/*
 * Adds the previous measurement to @usec if the thread has not run since the last thaw. The
 * scheduler counts a freeze and thaw as running, even if the thread never left its call.
 */
static uint64_t total_wait(const struct measure *m, pid_t inner, uint64_t usec)
{
	return usec + THAW_LATENCY_USEC > m->running_usec ? find_wait(m->before, inner) + usec
							  : usec;
}

static int add_wait(struct measure *m, pid_t tid, uint64_t usec, uint64_t sleeps)
{
	struct call_waits *w = &m->now;
	pid_t inner;
	int r;

	r = proc_ns_pid(tid, &inner);
	if (r < 0)
		return r;
	return ARRAY_APPEND(w->list, w->size, w->count,
			    (struct call_wait){inner, total_wait(m, inner, usec), tid, sleeps});
}

static int measure_thread(void *arg, pid_t pid, pid_t tid)
{
	uint64_t nr, args[ARGUMENTS], now;
	struct history h;
	struct proc_stat st;
	int r;

	if (!read_call(tid, &nr, args) || !find_timeout(nr, args))
		return 0;
	h = read_sched_history(tid);
	now = h.ran_ns && proc_stat(tid, &st) == 0 ? read_cpu_clock(st.cpu) : 0;
	if (now <= h.ran_ns)
		return 0;
	r = add_wait(arg, tid, (now - h.ran_ns) / 1000, h.sleeps);
	return r == -ESRCH ? 0 : r;
}

/* Measures all threads. One that cannot be measured will wait for its full timeout again. */
static void measure_all(const char *cgroup, struct call_waits *w)
{
	struct measure m = {.before = w, .running_usec = UINT64_MAX};
	cpu_set_t own;

	if (w->thawed_ms)
		m.running_usec = (uint64_t)((clock_ms() - w->thawed_ms) * 1000);
	if (sched_getaffinity(0, sizeof(own), &own) == 0) {
		(void)tasks_each_thread(cgroup, measure_thread, &m);
		(void)sched_setaffinity(0, sizeof(own), &own);
	}
	m.now.wake = w->wake;
	m.now.arg = w->arg;
	calls_done(w);
	*w = m.now;
	w->measured_ms = clock_ms();
}

/* True if the thread has stayed in the call that was measured. The freeze itself wakes it once. */
static bool is_in_measured_call(const struct call_wait *wait)
{
	uint64_t nr, args[ARGUMENTS];

	return read_call(wait->outer_tid, &nr, args) && find_timeout(nr, args) &&
	       read_sched_history(wait->outer_tid).sleeps <= wait->sleeps + 1;
}

int calls_wait_frozen(const char *cgroup, const struct call_waits *w, int timeout_ms)
{
	const int64_t end_ms = clock_ms() + timeout_ms;
	int r = cgroup_freeze(cgroup, w->wake ? 0 : timeout_ms);

	/* A thread may begin such a sleep just after the request. */
	while (r == -ETIMEDOUT && w->wake && clock_ms() < end_ms) {
		w->wake(w->arg);
		r = cgroup_freeze(cgroup, WAKE_MS);
	}
	return r;
}

void calls_finish_freeze(struct call_waits *w)
{
	size_t kept = 0;

	for (size_t i = 0; i < w->count; i++) {
		if (is_in_measured_call(&w->list[i]))
			w->list[kept++] = w->list[i];
	}
	w->count = kept;
}

int calls_begin_freeze(const char *cgroup, struct call_waits *w, int timeout_ms)
{
	measure_all(cgroup, w);
	return calls_wait_frozen(cgroup, w, timeout_ms);
}

int calls_freeze(const char *cgroup, struct call_waits *w, int timeout_ms)
{
	const int r = calls_begin_freeze(cgroup, w, timeout_ms);

	calls_finish_freeze(w);
	return r;
}

void calls_done(struct call_waits *w)
{
	free(w->list);
	*w = (struct call_waits){0};
}

/* ------------------------------------------------------------------ registers */

typedef unsigned long long reg;

static reg *argument_of(struct user_regs_struct *r, int number)
{
	reg *const args[ARGUMENTS] = {&r->rdi, &r->rsi, &r->rdx, &r->r10, &r->r8, &r->r9};

	return args[number];
}

/* Writes the timespec at @from, reduced by @usec, to the scratch space at @to. */
static int write_remaining_time(pid_t pid, uint64_t from, uint64_t to, uint64_t usec)
{
	struct timespec t;
	struct iovec own = {&t, sizeof(t)}, theirs = {(void *)(uintptr_t)from, sizeof(t)};
	int64_t left;

	if (process_vm_readv(pid, &own, 1, &theirs, 1, 0) != (ssize_t)sizeof(t))
		return -EFAULT;
	if (t.tv_sec > INT64_MAX / 2000000000)
		return 0; /* for ever */
	left = t.tv_sec * 1000000000 + t.tv_nsec - (int64_t)usec * 1000;
	if (left < 0)
		left = 0;
	t = (struct timespec){left / 1000000000, left % 1000000000};
	theirs.iov_base = (void *)(uintptr_t)to;
	return process_vm_writev(pid, &own, 1, &theirs, 1, 0) == (ssize_t)sizeof(t) ? 0 : -EFAULT;
}

/*
 * True if the kernel has already stored the remaining time in the request, as sleep(3) asks it to.
 */
static bool is_timeout_updated(uint64_t nr, const uint64_t *args)
{
	return (nr == SYS_nanosleep && args[1] == args[0]) ||
	       (nr == SYS_clock_nanosleep && args[3] == args[2]);
}

/*
 * Reduces by @usec the timeout of call @nr, which the thread will enter when it runs. If that
 * fails, the thread waits for the full timeout again.
 */
static void shorten_timeout(pid_t tid, struct user_regs_struct *r, uint64_t nr, uint64_t usec)
{
	uint64_t args[ARGUMENTS], to = (r->rsp - SCRATCH) & ~15ull;
	const struct timeout *t;
	reg *value;

	for (int i = 0; i < ARGUMENTS; i++)
		args[i] = *argument_of(r, i);
	t = find_timeout(nr, args);
	if (!t || !usec || is_timeout_updated(nr, args))
		return;
	value = argument_of(r, t->argument);
	if (t->milliseconds)
		*value = *value > usec / 1000 ? *value - usec / 1000 : 0;
	else if (write_remaining_time(tid, *value, to, usec) == 0)
		*value = to;
}

/* ------------------------------------------------------------------ threads */

static int continue_write(pid_t tid, struct user_regs_struct *r, uint64_t usec)
{
	return short_write_continue(tid, r);
}

static int prepare_for_dump(pid_t tid, struct user_regs_struct *r, uint64_t usec)
{
	const int renewed = resumed_sleep_renew(tid, r);

	return renewed ? renewed : short_write_continue(tid, r);
}

static int repair_regs(pid_t tid, struct user_regs_struct *r, uint64_t usec)
{
	const uint64_t nr = r->orig_rax;
	const int continued = short_write_continue(tid, r);

	if (continued)
		return continued;
	if ((r->rax != (reg)-EINTR && r->rax != (reg)-RESTARTBLOCK) || !call_is_restartable(nr))
		return 0;
	shorten_timeout(tid, r, nr, usec);
	/* Only the kernel knows whether a handler will run first: the job may stay stopped. */
	r->rax = (reg)-RESTARTNOHAND;
	return 1;
}

static bool is_before_call(pid_t tid, const struct user_regs_struct *r)
{
	uint8_t code[SYSCALL_INSN_LEN];
	struct iovec own = {code, sizeof(code)}, theirs = {(void *)(uintptr_t)r->rip, sizeof(code)};

	return process_vm_readv(tid, &own, 1, &theirs, 1, 0) == SYSCALL_INSN_LEN &&
	       code[0] == 0x0f && code[1] == 0x05;
}

/* Returns the code with which a signal interrupts the call that @r is about to enter, or 0. */
static int interruption_code(const struct user_regs_struct *r)
{
	const reg command = r->rsi & (reg)FUTEX_CMD_MASK;

	switch (r->rax) {
	case SYS_futex:
		if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET)
			return 0;
		return r->r10 ? RESTARTNOHAND : RESTARTSYS;
	case SYS_fcntl:
		return r->rsi == F_SETLKW || r->rsi == F_OFD_SETLKW ? RESTARTSYS : 0;
	case SYS_flock:
		return r->rsi & (LOCK_UN | LOCK_NB) ? 0 : RESTARTSYS;
	case SYS_wait4:
	case SYS_waitid:
		return RESTARTSYS;
	case SYS_msgrcv:
	case SYS_msgsnd:
	case SYS_pause:
	case SYS_ppoll:
	case SYS_pselect6:
	case SYS_rt_sigsuspend:
	case SYS_select:
	case SYS_semop:
		return RESTARTNOHAND;
	case SYS_sendto: /* the tether holds it even if it does not block */
		return 0;
	default:
		return is_socket_call(r->rax) ? RESTARTSYS : find_call(r->rax) ? RESTARTNOHAND : 0;
	}
}

/*
 * Changes only a thread that is about to enter a call. Its call may have ended just before the
 * freeze, and the registers then hold other data.
 *
 * criu leaves a waiting thread before its call. A signal from the time of the move would run its
 * handler there, and pause() would then wait for ever. So put the thread back into the call, and
 * let the kernel choose between EINTR and a restart. rcx shows that it has been in that call.
 */
static int resume_regs(pid_t tid, struct user_regs_struct *r, uint64_t usec)
{
	const int code = r->rcx == r->rip + SYSCALL_INSN_LEN ? interruption_code(r) : 0;

	/* A computing thread's code may lie on a page that has not arrived yet. */
	if ((!usec && !code) || !is_before_call(tid, r))
		return 0;
	shorten_timeout(tid, r, r->rax, usec);
	if (code) {
		r->orig_rax = r->rax;
		r->rax = (reg)-code;
		r->rip = r->rcx;
	}
	return 1;
}

/* Returns the signals that have a handler, and that the thread does not block. */
static uint64_t handled_signals(pid_t tid, uint64_t *ret_pending)
{
	_cleanup_free_ char *text = NULL;

	*ret_pending = 0;
	if (proc_read(tid, "status", &text) < 0)
		return 0;
	*ret_pending = number_after(text, "\nSigPnd:", 16) | number_after(text, "\nShdPnd:", 16);
	return number_after(text, "\nSigCgt:", 16) & ~number_after(text, "\nSigBlk:", 16);
}

/* The kernel gives a process's signals to its first thread, unless that blocks them. */
static bool may_run_handler(pid_t pid, pid_t tid)
{
	uint64_t pending;
	const uint64_t handled = handled_signals(tid, &pending);

	return handled &&
	       (tid == pid || handled & pending || handled & ~handled_signals(pid, &pending));
}

static void forget_wait(struct call_waits *w, pid_t inner)
{
	for (size_t i = 0; i < w->count; i++) {
		if (w->list[i].tid == inner)
			w->list[i].usec = 0;
	}
}

struct change {
	struct call_waits *waits;
	int (*fn)(pid_t tid, struct user_regs_struct *r, uint64_t usec); /* see change_regs() */
	bool (*wants)(pid_t pid, pid_t tid); /* chooses among threads without a measured wait */
	int error;                           /* the first; the other threads are still changed */
	bool lacks_page;                     /* see SHORT_WRITE_LACKS_PAGE */
	bool is_partial;                     /* some threads have not frozen, and may not stop */
};

static bool is_socket(pid_t pid, int fd)
{
	return tasks_is_socket(AT_FDCWD, proc_path(pid, "fd/%d", fd).s);
}

/* True if the thread is between two kinds of stop, so that the kernel cannot report its call. */
static bool is_between_stops(pid_t tid)
{
	_cleanup_free_ char *text = NULL;

	return proc_read(tid, "syscall", &text) == 0 && strncmp(text, "running", 7) == 0;
}

/*
 * True if the thread may be in a call that needs a restart. This avoids stopping the many threads
 * that read from something other than a socket.
 */
static bool is_in_restartable_call(pid_t pid, pid_t tid)
{
	uint64_t nr, args[ARGUMENTS];

	if (!read_call(tid, &nr, args))
		return is_between_stops(tid);
	return call_is_restartable(nr) && (!is_socket_call(nr) || is_socket(pid, (int)args[0]) ||
					   short_write_is_possible(tid, nr, args));
}

static bool may_be_harmed_by_dump(pid_t pid, pid_t tid)
{
	uint64_t nr, args[ARGUMENTS];

	if (!read_call(tid, &nr, args))
		return is_between_stops(tid);
	return nr == SYS_restart_syscall || short_write_is_possible(tid, nr, args);
}

/* Lets @fn change a stopped thread's registers, and return 1 then. Returns its result or -errno. */
static int change_regs(pid_t tid, uint64_t usec,
		       int (*fn)(pid_t tid, struct user_regs_struct *r, uint64_t usec))
{
	struct user_regs_struct regs;
	int r = thread_get_regs(tid, &regs);

	if (r < 0)
		return r == -ENOTSUP ? 0 : r;
	r = fn(tid, &regs, usec);
	if (r != 1)
		return r;
	r = thread_set_regs(tid, &regs);
	return r < 0 ? r : 1;
}

void call_repair(pid_t tid)
{
	(void)change_regs(tid, 0, repair_regs);
}

/* Once a freeze is requested, any other sleep that could last is uninterruptible. */
static bool has_frozen(pid_t tid)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(tid, "status", &status) == 0 &&
	       (strstr(status, "\nState:\tS") || strstr(status, "\nState:\tT"));
}

static int change_thread(struct change *c, pid_t pid, pid_t tid)
{
	struct thread_stop stop;
	uint64_t usec;
	pid_t inner;
	int r;

	if (c->is_partial && !has_frozen(tid))
		return 0;
	r = proc_ns_pid(tid, &inner);
	usec = r == 0 ? find_wait(c->waits, inner) : 0;
	if (r < 0 || (!usec && !c->wants(pid, tid)))
		return 0;
	r = thread_stop(&stop, tid);
	/* A thread in vfork() has no interrupted call. */
	if (r < 0)
		return r == -ESRCH || r == -EBUSY ? 0 : r;
	r = change_regs(tid, usec, c->fn);
	thread_release(&stop);
	c->lacks_page |= r == SHORT_WRITE_LACKS_PAGE;
	if (r == 1)
		forget_wait(c->waits, inner); /* the call restarts with the remaining time */
	return r == -ESRCH || r > 0 ? 0 : r;
}

static int try_thread(void *arg, pid_t pid, pid_t tid)
{
	struct change *c = arg;
	const int r = change_thread(c, pid, tid);

	if (c->error == 0 || r == -ERESTART)
		c->error = r;
	return 0;
}

static int continue_on_new_page(void *arg, pid_t pid, pid_t tid)
{
	int r = change_regs(tid, 0, continue_write);

	if (r == SHORT_WRITE_LACKS_PAGE) {
		r = short_write_add_page(pid, tid);
		if (r == 0)
			r = change_regs(tid, 0, continue_write);
	}
	return r == -ESRCH || r > 0 ? 0 : r;
}

static int continue_on_new_pages(void *cgroup)
{
	return tasks_each_thread(*(const char **)cgroup, continue_on_new_page, NULL);
}

static int change_threads(const char *cgroup, struct change *c)
{
	int r = tasks_each_thread(cgroup, try_thread, c);

	if (r == 0 && c->lacks_page && !c->is_partial) {
		r = thread_stops_call_beside_vfork(cgroup, STOPPED_FREEZE_MS, continue_on_new_pages,
						   &cgroup);
		/* A thread cannot be stopped, as when a debugger traces it. */
		if (r == -EPERM || r == -EBUSY)
			r = 0;
	}
	return r < 0 ? r : c->error;
}

int calls_repair(const char *cgroup, struct call_waits *w)
{
	struct change c = {w, repair_regs, .wants = is_in_restartable_call};

	/*
	 * On this node the time spent frozen counts as waited. After a move it does not, because
	 * the job's clock has stood still.
	 */
	for (size_t i = 0; i < w->count; i++)
		w->list[i].usec += (uint64_t)(clock_ms() - w->measured_ms) * 1000;
	if (!cgroup_is_freeze_requested(cgroup))
		return 0;
	/* Wait until all threads are frozen: a signal wakes a frozen thread for a moment. */
	c.is_partial = cgroup_freeze(cgroup, REFREEZE_MS) < 0;
	return change_threads(cgroup, &c);
}

int calls_prepare_dump(const char *cgroup)
{
	struct change c = {&(struct call_waits){}, prepare_for_dump,
			   .wants = may_be_harmed_by_dump};

	return change_threads(cgroup, &c);
}

int calls_thaw(const char *cgroup, struct call_waits *w)
{
	const int r = calls_repair(cgroup, w);
	/* Thaw the job even if the repair has failed. */
	const int thawed = cgroup_thaw(cgroup);

	if (thawed < 0)
		return thawed;
	w->thawed_ms = clock_ms();
	return r;
}

int calls_shorten(const char *cgroup, struct call_waits *w)
{
	struct change c = {w, resume_regs, .wants = may_run_handler};

	return change_threads(cgroup, &c);
}
