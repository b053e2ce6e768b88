/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the pending signals of a job with its images. See late_signals.h. */
#include "ckpt/state/late_signals.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/system/proc.h"

#define TASK_STOPPED 3u

/* The signals of a process, or of one thread. */
struct queue {
	int images;
	int64_t begun_ms;
	pid_t thread;         /* in the job's namespace; 0: the process */
	uint64_t unsaved;     /* pending, but not in the image */
	uint32_t saved[NSIG]; /* how often the image has each signal */
	struct pending_signals *collected;
	int (*check)(struct queue *q, pid_t pid, pid_t tid);
};

static int drop_saved_signals(ProtobufCMessage *entry, void *arg)
{
	const Image__Core *core = (const Image__Core *)entry;
	const Image__SignalQueue *saved = NULL;
	struct queue *q = arg;
	const uint64_t cont = q->unsaved & SIGNAL_BIT(SIGCONT);
	int signal;

	if (q->thread && core->thread_core)
		saved = core->thread_core->signals_p;
	else if (!q->thread && core->tc)
		saved = core->tc->signals_s;
	for (size_t i = 0; saved && i < saved->n_signals; i++) {
		if (saved->signals[i]->siginfo.len < sizeof(signal))
			return -EBADMSG;
		memcpy(&signal, saved->signals[i]->siginfo.data, sizeof(signal));
		if (signal <= 0 || signal >= NSIG)
			continue;
		q->unsaved &= ~SIGNAL_BIT(signal);
		q->saved[signal]++;
	}
	/* criu notes the stop before it saves the signals, and its restore discards a SIGCONT. */
	if (core->tc && core->tc->task_state == TASK_STOPPED)
		q->unsaved |= cont;
	return 0;
}

static double seconds_of(uint64_t seconds, uint64_t nanoseconds)
{
	return (double)seconds + (double)nanoseconds / 1e9;
}

static bool is_within_dump(const struct queue *q, double seconds)
{
	return seconds * 1000 <= (double)(clock_ms() - q->begun_ms + 1);
}

/* True if a timer may have expired after criu saved it. It then expires again by itself. */
static bool is_due(const struct queue *q, double left)
{
	return left > 0 && is_within_dump(q, left);
}

/* True if a timer has run out, or has just begun another period. */
static bool is_spent(const struct queue *q, const Image__PosixTimer *t)
{
	const double left = seconds_of(t->vsec, t->vnsec), period = seconds_of(t->isec, t->insec);

	return left <= 0 || (left <= period && is_within_dump(q, period - left));
}

/* Returns 1 if it has changed a timer, 0, or -EAGAIN. */
static int rearm_sender(const struct queue *q, Image__Timers *timers, uint32_t signal)
{
	Image__Itimer *real = signal == SIGALRM && !q->thread ? timers->real : NULL;
	Image__PosixTimer *spent = NULL;
	bool is_ambiguous = false;

	if (real && is_due(q, seconds_of(real->vsec, real->vusec * 1000)))
		return 0;
	for (size_t i = 0; i < timers->n_posix; i++) {
		Image__PosixTimer *t = timers->posix[i];

		if (t->signal != signal || t->thread != q->thread || t->notify == SIGEV_NONE)
			continue;
		if (is_due(q, seconds_of(t->vsec, t->vnsec)))
			return 0;
		if (is_spent(q, t)) {
			is_ambiguous = spent;
			spent = t;
		}
	}
	if (spent) {
		spent->vsec = 0;
		spent->vnsec = 1;
		return is_ambiguous ? -EAGAIN : 1;
	}
	if (!real || real->vsec || real->vusec)
		return 0;
	real->vusec = 1;
	return 1;
}

static int rearm_senders(ProtobufCMessage *entry, void *arg)
{
	const Image__TaskCore *task = ((Image__Core *)entry)->tc;
	const struct queue *q = arg;
	int changed = 0;

	for (uint32_t signal = 1; task && task->timers && signal < NSIG; signal++) {
		const int r =
			q->unsaved & SIGNAL_BIT(signal) ? rearm_sender(q, task->timers, signal) : 0;

		if (r < 0)
			return r;
		changed |= r;
	}
	return changed;
}

static int drop_timer_signals(ProtobufCMessage *entry, void *arg)
{
	const Image__TaskCore *task = ((Image__Core *)entry)->tc;
	const Image__Timers *timers = task ? task->timers : NULL;
	struct queue *q = arg;

	if (!timers)
		return 0;
	if (timers->real && is_due(q, seconds_of(timers->real->vsec, timers->real->vusec * 1000)))
		q->unsaved &= ~SIGNAL_BIT(SIGALRM);
	for (size_t i = 0; i < timers->n_posix; i++) {
		const Image__PosixTimer *t = timers->posix[i];

		if (t->signal > 0 && t->signal < NSIG && t->thread == q->thread &&
		    is_due(q, seconds_of(t->vsec, t->vnsec)))
			q->unsaved &= ~SIGNAL_BIT(t->signal);
	}
	return 0;
}

static int edit_core(struct queue *q, pid_t tid, image_editor *fn)
{
	char name[IMAGE_NAME_MAX];
	pid_t inner;
	int r;

	if (!q->unsaved || proc_ns_pid(tid, &inner) < 0)
		return 0;
	snprintf(name, sizeof(name), "core-%d.img", (int)inner);
	r = image_edit(q->images, name, IMAGE_MAGIC_CORE, &image__core__descriptor, fn, q);
	if (r != -ENOENT)
		return r;
	q->unsaved = 0; /* a split saves its mosix-init under another number */
	return 0;
}

/* Returns a signal that the images lack, 0, or a negative errno. */
static int find_late_signal(struct queue *q, pid_t pid, pid_t tid)
{
	int r;

	/* These measure CPU time, which only criu's code has used. */
	q->unsaved &= ~(SIGNAL_BIT(SIGPROF) | SIGNAL_BIT(SIGVTALRM));
	r = edit_core(q, tid, drop_saved_signals);
	if (r == 0)
		r = edit_core(q, pid, drop_timer_signals);
	return r < 0 ? r : ffsll((long long)q->unsaved);
}

static int rearm_queue(struct queue *q, pid_t pid, pid_t tid)
{
	const int r = edit_core(q, tid, drop_saved_signals);

	return r < 0 ? r : edit_core(q, pid, rearm_senders);
}

/* The kernel's own signals are left out: the job's timers and files send them again. */
static int collect_signal(struct queue *q, pid_t inner, const siginfo_t *si)
{
	struct pending_signals *l = q->collected;
	const struct pending_signal s = {inner, (int16_t)si->si_signo,
					 (int16_t)(q->thread ? SI_TKILL : si->si_code),
					 si->si_code == SI_QUEUE ? (uintptr_t)si->si_ptr : 0};

	if (q->saved[si->si_signo]) {
		q->saved[si->si_signo]--;
		return 0;
	}
	if (si->si_code != SI_USER && si->si_code != SI_QUEUE && si->si_code != SI_TKILL)
		return 0;
	return ARRAY_APPEND(l->list, l->capacity, l->count, s);
}

static int collect_queue(struct queue *q, pid_t pid, pid_t tid)
{
	struct __ptrace_peeksiginfo_args at = {.flags = q->thread ? 0 : PTRACE_PEEKSIGINFO_SHARED,
					       .nr = 1};
	struct thread_stop stop;
	siginfo_t si;
	pid_t inner;
	int r;

	if (!q->unsaved)
		return 0;
	r = proc_ns_pid(tid, &inner);
	if (r == 0)
		r = edit_core(q, tid, drop_saved_signals);
	if (r == 0)
		r = thread_stop(&stop, tid);
	if (r < 0)
		return r;
	for (; r == 0 && ptrace(PTRACE_PEEKSIGINFO, tid, &at, &si) == 1; at.off++)
		r = collect_signal(q, inner, &si);
	(void)thread_release(&stop);
	return r;
}

static int check_thread(void *arg, pid_t pid, pid_t tid)
{
	struct queue shared = *(const struct queue *)arg, own = shared;
	const struct pending_masks pending = pending_signals_of(tid);
	int r = 0;

	own.unsaved = pending.of_thread;
	shared.unsaved = pending.of_process;
	if (own.unsaved && proc_ns_pid(tid, &own.thread) == 0)
		r = own.check(&own, pid, tid);
	return r == 0 && tid == pid ? shared.check(&shared, pid, tid) : r;
}

int late_signals_rearm_timers(const char *cgroup, int images, int64_t begun_ms, struct err *e)
{
	struct queue q = {.images = images, .begun_ms = begun_ms, .check = rearm_queue};
	const int r = tasks_each_thread(cgroup, check_thread, &q);

	if (r == -EAGAIN)
		return err_set(e, r, "A timer of the job expired while criu saved it: try again.");
	return r < 0 ? err_sys(e, r, "Cannot check the job's timers") : 0;
}

int late_signals_check(const char *cgroup, int images, int64_t begun_ms, struct err *e)
{
	struct queue q = {.images = images, .begun_ms = begun_ms, .check = find_late_signal};
	const int r = tasks_each_thread(cgroup, check_thread, &q);

	if (r > 0)
		return err_set(e, -EAGAIN, "the job got signal %d while it was saved: try again",
			       r);
	return r < 0 ? err_sys(e, r, "cannot check the job's signals") : 0;
}

int late_signals_is_saved(int images, pid_t pid, int signal)
{
	struct queue q = {.images = images, .unsaved = SIGNAL_BIT(signal)};
	const int r = edit_core(&q, pid, drop_saved_signals);

	return r < 0 ? r : !q.unsaved;
}

int late_signals_collect(struct pending_signals *l, int images, pid_t pid)
{
	struct queue q = {.images = images, .collected = l, .check = collect_queue};

	return tasks_each_thread_of(pid, check_thread, &q);
}
