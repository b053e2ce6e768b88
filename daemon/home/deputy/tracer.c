/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a thread that traces a deputy; see tracer.h. The loop sets its atomics, and wakes it. */
#include "daemon/home/deputy/tracer.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ckpt/process/thread_stop.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "job/watcher/deputy_call.h"

#define STACK_BYTES (256u << 10) /* enough for the sanitizers */
#define WAKE_SIGNAL SIGURG
#define NAP_MAX_MS 1000
#define REPORT_MAX_MS 50 /* between two reports of a stop */
/* The user must get the shell back even if the job's node is silent. */
#define BRAKE_MS TEST_NUMBER("deputy/brake-ms", 3000)

enum order { FOLLOW_STOPS, END_THREADS, RELEASE };

/* The thread frees this after its release. */
struct tracer {
	struct tracer_task task;
	pthread_t thread;
	_Atomic enum order order;
	_Atomic uint64_t confirmed; /* the ID of a stop */
	atomic_bool has_zombies;
	sem_t released;
};

/* ----------------------------------------------------------------------------------- waits */

static thread_local sigjmp_buf *wake_target;

/* Without the jump, a signal just before the call would be lost, and ptrace() would restart. */
static void on_wake(int unused)
{
	if (wake_target)
		siglongjmp(*wake_target, 1);
}

static sigset_t wake_set(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, WAKE_SIGNAL);
	return set;
}

/* Returns the result of @call, which only makes a system call; or -EINTR, even after that call. */
static int call_until_woken(int (*call)(pid_t tid), pid_t tid)
{
	const sigset_t wake = wake_set();
	sigjmp_buf target;
	int r;

	if (sigsetjmp(target, 1)) {
		wake_target = NULL;
		return -EINTR;
	}
	wake_target = &target;
	pthread_sigmask(SIG_UNBLOCK, &wake, NULL);
	r = call(tid);
	pthread_sigmask(SIG_BLOCK, &wake, NULL);
	wake_target = NULL;
	return r;
}

static void nap(int ms)
{
	const sigset_t wake = wake_set();

	(void)sigtimedwait(&wake, NULL, &(struct timespec){ms / 1000, ms % 1000 * 1000000L});
}

/* Returns as thread_wait(), or 0 with WNOHANG, but leaves the trap to be found again. */
static int find_trap(pid_t tid, int flags)
{
	siginfo_t info = {};

	return waitid(P_PID, (id_t)tid, &info, WSTOPPED | WNOWAIT | __WALL | flags) < 0
		       ? -ESRCH
		       : info.si_status;
}

static int wait_for_trap(pid_t tid)
{
	return find_trap(tid, 0);
}

/* Returns as thread_wait(), or -EINTR if there is a new order. */
static int await_trap(const struct tracer *t, pid_t tid)
{
	int trap = -EINTR;

	while (trap == -EINTR && t->order == FOLLOW_STOPS)
		trap = call_until_woken(wait_for_trap, tid);
	return trap;
}

/* ----------------------------------------------------------------------------------- stops */

static int seize(pid_t tid)
{
	return thread_seize(tid, 0);
}

/* Returns false if @tid is not ours to stop. Until now, a stranger could have taken its number. */
static bool take_thread(const struct tracer *t, pid_t tid)
{
	while (tid && t->order != RELEASE && call_until_woken(seize, tid) == -EINTR)
		;
	return tid && tgkill(t->task.pid, tid, 0) == 0;
}

/* Passes on any SIGSTOP that the thread takes first. */
static bool halt(const struct tracer *t, pid_t tid)
{
	int trap = thread_ask_to_stop(tid);

	while (trap >= 0 && (trap = await_trap(t, tid)) >= 0 && trap >> 8 != PTRACE_EVENT_STOP)
		if (thread_ask_to_stop(tid) == 0)
			(void)thread_resume(tid, trap);
	return trap >= 0;
}

static void ask_to_exit(const struct tracer_task *task)
{
	(void)tgkill(task->pid, task->hold, DEPUTY_END_THREAD_SIGNAL);
	if (task->brake)
		(void)tgkill(task->pid, task->brake, DEPUTY_END_THREAD_SIGNAL);
}

/* Returns false if the stop is over first. */
static bool await_job(const struct tracer *t)
{
	const struct tracer_stop stop = {t->task.job, (uint64_t)clock_usec()};
	const int64_t until_ms = clock_ms() + BRAKE_MS;

	for (int nap_ms = 1; t->order == FOLLOW_STOPS && !find_trap(t->task.hold, WNOHANG);
	     nap_ms = MIN(2 * nap_ms, REPORT_MAX_MS)) {
		if (t->confirmed == stop.id || clock_ms() >= until_ms ||
		    (write(t->task.stops, &stop, sizeof(stop)) < 0 && errno != EAGAIN))
			return true;
		nap(nap_ms);
	}
	return false;
}

/* Returns at a new order, or when the deputy dies. */
static void follow_stops(const struct tracer *t)
{
	int trap;

	while ((trap = await_trap(t, t->task.hold)) >= 0 && thread_listen(t->task.hold) == 0)
		/* The brake takes part in the stop by trapping again. */
		if ((trap & 0xff) != SIGTRAP && await_job(t) &&
		    thread_ask_to_stop(t->task.brake) == 0)
			(void)thread_resume(t->task.brake, 0);
}

/* --------------------------------------------------------------------------------- the end */

/* Resumes a thread that has trapped. Returns true if it is a zombie, or not ours. */
static bool has_exited(pid_t tid)
{
	siginfo_t info = {};

	if (!tid || waitid(P_PID, (id_t)tid, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) < 0)
		return true;
	if (info.si_code != CLD_TRAPPED)
		return info.si_pid;
	(void)thread_resume(tid, info.si_status >> 8 ? 0 : info.si_status);
	return false;
}

/* A user's thread need never exit. */
static void await_zombies(struct tracer *t)
{
	/* It may be listening, and only a thread that has trapped can be resumed. */
	if (t->order != RELEASE && tgkill(t->task.pid, t->task.hold, 0) == 0)
		(void)thread_ask_to_stop(t->task.hold);
	for (int nap_ms = 1; t->order != RELEASE; nap_ms = MIN(2 * nap_ms, NAP_MAX_MS)) {
		const bool is_brake_gone = has_exited(t->task.brake);

		if (has_exited(t->task.hold) && is_brake_gone) {
			t->has_zombies = true;
			return;
		}
		nap(nap_ms);
	}
}

/* The end of this thread lets go of the traced ones. */
static void *trace(void *arg)
{
	struct tracer *t = arg;
	const struct tracer_task *task = &t->task;
	bool can_brake;

	prctl(PR_SET_NAME, HOLD_TRACER_NAME);
	can_brake = take_thread(t, task->hold) && take_thread(t, task->brake) &&
		    halt(t, task->brake) && halt(t, task->hold);
	ask_to_exit(task);
	if (can_brake)
		follow_stops(t);
	await_zombies(t);
	while (sem_wait(&t->released) < 0)
		;
	free(t);
	return NULL;
}

/* --------------------------------------------------------------------------- for the loop */

static bool start_thread(struct tracer *t)
{
	const struct sigaction action = {.sa_handler = on_wake, .sa_flags = SA_RESTART};
	pthread_attr_t attr;
	sigset_t all;
	bool is_started;

	sigfillset(&all);
	pthread_attr_init(&attr);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	is_started = sigaction(WAKE_SIGNAL, &action, NULL) == 0 &&
		     pthread_attr_setsigmask_np(&attr, &all) == 0 &&
		     pthread_create(&t->thread, &attr, trace, t) == 0;
	pthread_attr_destroy(&attr);
	return is_started;
}

struct tracer *tracer_start(const struct tracer_task *task)
{
	struct tracer *t = calloc(1, sizeof(*t));

	if (t) {
		t->task = *task;
		if (sem_init(&t->released, 0, 0) == 0 && start_thread(t))
			return t;
	}
	ask_to_exit(task);
	free(t);
	return NULL;
}

void tracer_confirm(struct tracer *t, uint64_t id)
{
	t->confirmed = id;
	pthread_kill(t->thread, WAKE_SIGNAL);
}

bool tracer_end_threads(struct tracer *t)
{
	if (atomic_exchange(&t->order, END_THREADS) != END_THREADS)
		pthread_kill(t->thread, WAKE_SIGNAL);
	return t->has_zombies;
}

void tracer_release(struct tracer *t)
{
	/* Any thread may reap them, so neither the deputy nor criu has to wait for the tracer. */
	if (t->has_zombies)
		(void)waitpid(t->task.hold, NULL, WNOHANG | __WALL);
	if (t->has_zombies && t->task.brake)
		(void)waitpid(t->task.brake, NULL, WNOHANG | __WALL);
	t->order = RELEASE;
	pthread_kill(t->thread, WAKE_SIGNAL);
	sem_post(&t->released);
}
