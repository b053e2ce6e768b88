/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads, takes and makes the reports of a child's stop and continuation; see child_reports.h. */
#include "ckpt/process/child_reports.h"

#include <errno.h>
#include <string.h>
#include <sys/wait.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/pending_signals.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/system/proc.h"

#define I386_GETPID 20
#define I386_RT_SIGTIMEDWAIT 177
#define I386_WAITID 284
/* Sending SIGSTOP and SIGCONT discards these. */
#define JOB_CONTROL \
	(SIGNAL_BIT(SIGCONT) | SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

struct child {
	pid_t pid, parent;
	pid_t inner; /* in the job */
	bool is_stopped;
};

static int describe_child(pid_t pid, struct child *ret)
{
	struct proc_stat st;
	const int r = proc_stat(pid, &st);

	*ret = (struct child){.pid = pid, .parent = r < 0 ? 0 : st.parent};
	return r < 0 ? r : proc_ns_pid(pid, &ret->inner);
}

/* ------------------------------------------------------------------ injected calls */

static int begin(struct injection *in, pid_t pid)
{
	return inject_begin_at(in, inject_find_site(pid), pid, PTRACE_O_EXITKILL);
}

/* Puts @buf into the thread's memory. Returns its address there, or 0. */
static uint64_t lend(const struct injection *in, void *buf, size_t len)
{
	const uint64_t room = inject_find_room(in, in->tid, len);

	return room && inject_swap(in->tid, room, buf, len) == 0 ? room : 0;
}

/* Returns the si_code that waitid() gives the parent, 0 if there is no report, or an errno. */
static int call_waitid(struct injection *in, const struct child *c, int options)
{
	siginfo_t si = {0};
	const uint64_t room = lend(in, &si, sizeof(si));
	long r;

	if (!room)
		return -EFAULT;
	r = inject_call(in, in->site.is_32bit ? I386_WAITID : SYS_waitid, P_PID, c->inner,
			(long)room, options | WNOHANG | __WALL);
	if (inject_swap(in->tid, room, &si, sizeof(si)) < 0)
		return -EFAULT;
	return r < 0 ? (int)r : si.si_code;
}

static int wait_as_parent(const struct child *c, int options)
{
	struct injection in;
	int r = begin(&in, c->parent), ended;

	if (r < 0)
		return r;
	r = call_waitid(&in, c, options);
	ended = inject_end(&in);
	return ended < 0 ? ended : r;
}

/* Makes the process take @signal without a handler, if that is pending. */
static int discard_signal(pid_t pid, int signal)
{
	uint64_t args[3] = {SIGNAL_BIT(signal)}, room; /* the set, and a timeout of zero */
	struct injection in;
	int r, ended;

	if (!(pending_signals_of(pid).of_process & SIGNAL_BIT(signal)))
		return 0;
	r = begin(&in, pid);
	if (r < 0)
		return r;
	room = lend(&in, args, sizeof(args));
	if (room)
		r = (int)inject_call(&in,
				     in.site.is_32bit ? I386_RT_SIGTIMEDWAIT : SYS_rt_sigtimedwait,
				     (long)room, 0, (long)(room + sizeof(*args)), sizeof(*args));
	if (!room || inject_swap(pid, room, args, sizeof(args)) < 0)
		r = -EFAULT;
	ended = inject_end(&in);
	return r < 0 ? r : ended;
}

static int run_thread(void *site, pid_t pid, pid_t tid)
{
	struct injection in;
	int r = inject_begin_at(&in, *(struct call_site *)site, tid, PTRACE_O_EXITKILL), ended;

	if (r < 0)
		return r;
	r = (int)inject_call(&in, in.site.is_32bit ? I386_GETPID : SYS_getpid, 0, 0, 0, 0);
	ended = inject_end(&in);
	return r < 0 ? r : ended;
}

/* The parent hears of a stop or continuation only when the child's threads have run. */
static int tell_parent(const struct child *c)
{
	struct call_site site = inject_find_site(c->pid);

	return tasks_each_thread_of(c->pid, run_thread, &site);
}

/* ------------------------------------------------------------------ reading */

/* A thread that its tracer has interrupted names the signal that has stopped its process. */
static bool is_stopped(pid_t pid)
{
	siginfo_t si;

	return ptrace(PTRACE_GETSIGINFO, pid, 0L, &si) == 0 && si.si_signo != SIGTRAP;
}

static int note_news(struct child_reports *reports, struct injection *in, const struct child *c)
{
	const int code = call_waitid(in, c, WSTOPPED | WCONTINUED | WNOWAIT);
	struct child_report one = {c->inner, CHILD_STOP_TAKEN};

	if (code < 0 || (!code && !c->is_stopped))
		return code == -ECHILD ? 0 : code; /* it has just been killed */
	if (code)
		one.news = code == CLD_CONTINUED ? CHILD_CONTINUATION_WAITS : CHILD_STOP_WAITS;
	return ARRAY_APPEND(reports->list, reports->capacity, reports->count, one);
}

static int ask_parent(struct child_reports *reports, pid_t parent, const struct child *all,
		      int count)
{
	struct injection in;
	int i = 0, r, ended;

	while (i < count && all[i].parent != parent)
		i++;
	if (i == count)
		return 0;
	r = begin(&in, parent);
	if (r < 0)
		return r == -ENOTSUP || r == -ESRCH ? 0 : r;
	for (; r == 0 && i < count; i++)
		if (all[i].parent == parent)
			r = note_news(reports, &in, &all[i]);
	ended = inject_end(&in);
	return r < 0 ? r : ended;
}

int child_reports_find(struct child_reports *reports, const char *cgroup)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);
	_cleanup_free_ struct child *all = count > 0 ? calloc((size_t)count, sizeof(*all)) : NULL;
	int r = 0;

	if (!all)
		return count > 0 ? -ENOMEM : count;
	for (int i = 0; i < count; i++) {
		if (describe_child(pids[i], &all[i]) < 0)
			all[i].parent = 0;
		all[i].is_stopped = is_stopped(pids[i]);
	}
	for (int i = 0; r == 0 && i < count; i++)
		r = ask_parent(reports, pids[i], all, count);
	return r;
}

/* ------------------------------------------------------------------ restoring */

static int note_job_control(void *list, pid_t pid, pid_t tid)
{
	const struct pending_masks pending = pending_signals_of(tid);
	const uint64_t of_process = tid == pid ? pending.of_process : 0;
	struct pending_signals *l = list;
	struct pending_signal s = {0};
	int r = proc_ns_pid(tid, &s.tid);

	for (s.number = 1; r == 0 && s.number < NSIG; s.number++) {
		s.code = SI_USER;
		if (of_process & JOB_CONTROL & SIGNAL_BIT(s.number))
			r = ARRAY_APPEND(l->list, l->capacity, l->count, s);
		s.code = SI_TKILL;
		if (r == 0 && pending.of_thread & JOB_CONTROL & SIGNAL_BIT(s.number))
			r = ARRAY_APPEND(l->list, l->capacity, l->count, s);
	}
	return r;
}

static int signal_child(const struct child *c, int signal)
{
	return kill(c->pid, signal) < 0 ? -errno : tell_parent(c);
}

/* Makes the report of a continuation, and leaves the child with the signals that it had. */
static int stop_and_continue(const struct child *c)
{
	_cleanup_(pending_signals_done) struct pending_signals had = {0};
	int r = tasks_each_thread_of(c->pid, note_job_control, &had);

	if (r == 0)
		r = signal_child(c, SIGSTOP);
	if (r == 0)
		r = signal_child(c, SIGCONT);
	if (r == 0)
		r = discard_signal(c->pid, SIGCONT);
	if (r == 0)
		pending_signals_send(&had, c->pid);
	return r;
}

static int restore_news(const struct child *c, uint32_t news)
{
	int r = tell_parent(c);

	if (r == 0)
		r = wait_as_parent(c, news == CHILD_STOP_TAKEN ? WSTOPPED : WSTOPPED | WNOWAIT);
	if (r != 0)
		return r < 0 ? r : 0;
	/* Whatever the news was, the child has been continued before criu saved it. */
	return stop_and_continue(c);
}

static uint32_t find_news(const uint8_t *saved, size_t len, pid_t inner)
{
	struct child_report one;

	for (size_t at = 0; at + sizeof(one) <= len; at += sizeof(one)) {
		memcpy(&one, saved + at, sizeof(one));
		if (one.pid == inner)
			return one.news;
	}
	return 0;
}

int child_reports_restore(const void *saved, size_t len, const char *cgroup,
			  had_sigchld_fn *had_sigchld, void *arg)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = len ? tasks_list(cgroup, &pids) : 0;
	int r = count < 0 ? count : 0;

	for (int i = 0; r >= 0 && i < count; i++) {
		struct child c;
		uint32_t news;

		r = describe_child(pids[i], &c);
		news = r < 0 || c.inner == 1 ? 0 : find_news(saved, len, c.inner);
		if (!news)
			continue;
		r = restore_news(&c, news);
		if (r == 0)
			r = had_sigchld(arg, c.parent);
		if (r == 0)
			r = discard_signal(c.parent, SIGCHLD);
		if (r == -ENOTSUP)
			r = 0;
	}
	return r < 0 ? r : 0;
}
