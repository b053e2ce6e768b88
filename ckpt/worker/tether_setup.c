/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives each process of the restored job the tether that the guest has asked for, and hands the
 * listeners to the guest. A process can only install a seccomp filter itself, so the worker injects
 * that call. During the same stop, the processes get their shims and the marks of their wiped and
 * locked memory.
 */
#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <sys/param.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <linux/seccomp.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/memory/locked_areas.h"
#include "ckpt/memory/wiped_areas.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/tether_mark.h"
#include "ckpt/state/grafted.h"
#include "ckpt/time/cpu_clocks.h"
#include "ckpt/worker/destination.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define I386_SECCOMP 354

struct setup {
	struct destination *d;
	struct stat_view view;
	int untethered;  /* why a process goes without a tether, as a negative errno; or 0 */
	int clock_error; /* the same for an offset */
	bool has_cpu_limit;
	const struct locked_areas *locked;
	bool has_lost_lock;
	struct call_site site; /* of the current process */
};

/* The argument of seccomp(2), as it lies in the process. */
struct argument {
	struct sock_fprog head;
	struct sock_filter program[TETHER_LENGTH_MAX];
};

static_assert(sizeof(struct argument) <= INJECT_SWAP_MAX, "it fits into an injection");

/*
 * Stores the listener in @ret, or a negative errno if the thread goes without a tether. Returns a
 * negative errno only if the process may have been left changed.
 */
static int inject_filter(const struct setup *s, pid_t pid, pid_t tid, long flags, int *ret)
{
	const ProtobufCBinaryData *program = &s->d->cmd->tether;
	struct argument a = {.head.len = (unsigned short)(program->len / sizeof(*a.program))};
	const size_t len = offsetof(struct argument, program) + program->len;
	const long call = s->site.is_32bit ? I386_SECCOMP : SYS_seccomp;
	struct injection in;
	uint64_t at;
	int r = 0, e;

	memcpy(a.program, program->data, program->len);
	*ret = FAIL_POINT("ckpt/tether");
	if (*ret == 0)
		*ret = inject_begin_at(&in, s->site, tid, PTRACE_O_EXITKILL);
	if (*ret < 0)
		return 0;
	at = inject_find_room(&in, pid, len);
	a.head.filter = (void *)(uintptr_t)(at + offsetof(struct argument, program));
	if (s->site.is_32bit) /* its pointer follows the length after four bytes */
		memcpy((char *)&a.head + sizeof(uint32_t), &a.head.filter, sizeof(uint32_t));
	*ret = -EFAULT;
	if (at && inject_swap(pid, at, &a, len) == 0) {
		*ret = inject_take_fd(&in, pid,
				      inject_call(&in, call, SECCOMP_SET_MODE_FILTER,
						  flags | (long)TETHER_FLAGS, (long)at, 0));
		r = inject_swap(pid, at, &a, len);
	}
	e = inject_end(&in);
	return r < 0 ? r : e;
}

static int hand_over(struct setup *s, int listener)
{
	if (listener >= 0)
		return worker_tell_listener(s->d->w, listener);
	/* A process without a vDSO can get no tether, and one in strict mode needs none. */
	if (s->d->cmd->needs_tether ||
	    (listener == -ENOTSUP ? stat_view_is_away(&s->view) : listener != -EINVAL))
		s->untethered = listener;
	return 0;
}

static int tether_thread(void *arg, pid_t pid, pid_t tid)
{
	struct setup *s = arg;
	_cleanup_fd_ int listener = -1;
	const int r = inject_filter(s, pid, tid, 0, &listener);

	return r < 0 ? r : hand_over(s, listener);
}

static int tether_process(struct setup *s, pid_t pid)
{
	const long all_threads = SECCOMP_FILTER_FLAG_TSYNC | SECCOMP_FILTER_FLAG_TSYNC_ESRCH;
	_cleanup_fd_ int listener = -1;
	const int r = inject_filter(s, pid, pid, all_threads, &listener);

	if (r < 0)
		return r;
	/* No tether would renew the token of its shims. */
	if (listener < 0 && listener != -ESRCH)
		stat_shim_reset(pid);
	/* ESRCH: the threads do not have the same filters. */
	return listener == -ESRCH ? tasks_each_thread_of(pid, tether_thread, s)
				  : hand_over(s, listener);
}

static int lock_memory(struct setup *s, pid_t pid, pid_t inner)
{
	const int r = locked_areas_restore(s->locked, pid, inner);

	s->has_lost_lock |= r > 0;
	return r < 0 ? r : 0;
}

/* A checkpoint may get no tether, or other aliases. */
static int set_up_stat_shim(const struct setup *s, pid_t pid)
{
	int r;

	if (s->d->checkpoint)
		stat_shim_reset(pid);
	r = s->view.token && !s->site.is_32bit ? stat_shim_add(pid, s->site, &s->view) : 0;
	if (r <= 0 || !stat_view_is_away(&s->view))
		return MIN(r, 0);
	return err_sys(&s->d->err, -r,
		       "a process would see other device and inode numbers than at home, because "
		       "it cannot get the code that corrects them");
}

static int set_up_process(struct setup *s, pid_t pid, pid_t inner)
{
	const struct destination *d = s->d;
	int r = wiped_areas_restore(d->extra, pid, inner);
	struct rlimit limits[RLIM_NLIMITS];

	s->site = inject_find_site(pid);
	s->has_cpu_limit |=
		proc_limits(pid, limits) == 0 && limits[RLIMIT_CPU].rlim_cur != RLIM_INFINITY;
	if (r == -ENOTSUP)
		r = worker_warn(d->w, "A 32-bit process and its later children may draw the same "
				      "random numbers. criu 4.2 avoids that.");
	if (r == 0)
		r = lock_memory(s, pid, inner);
	if (r == 0)
		r = set_up_stat_shim(s, pid);
	if (r == 0 && d->cmd->keeps_cpu_clocks)
		r = cpu_clocks_restore(d->extra, pid, inner, s->site);
	if (r < 0)
		return r;
	if (r > 0)
		s->clock_error = -r;
	/* A tether would hide from the guest that a process lacks the usual filter. */
	return !d->cmd->tether.len || tasks_is_unfiltered(pid) ? 0 : tether_process(s, pid);
}

/* Once the placeholder has ended, a process of the job can get its PID. */
static bool is_placeholder(const struct setup *s, pid_t pid, pid_t inner)
{
	struct proc_stat st;
	pid_t parent;

	return inner == (pid_t)s->d->cmd->placeholder && proc_stat(pid, &st) == 0 &&
	       proc_ns_pid(st.parent, &parent) == 0 && parent == 1;
}

static int tether_all(struct setup *s)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(s->d->w->cgroup, &pids);
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && i < count; i++) {
		pid_t inner;

		r = proc_ns_pid(pids[i], &inner);
		if (r == 0 && s->d->cmd->graft)
			r = grafted_complete(s->d->cmd->graft, pids[i], inner);
		if (r == 0 && inner != 1 && !is_placeholder(s, pids[i], inner))
			r = set_up_process(s, pids[i], inner);
	}
	return r;
}

int destination_tether(struct destination *d)
{
	_cleanup_(locked_areas_done) struct locked_areas locked = {0};
	struct setup s = {d, stat_view_of_message(d->cmd->stat_view), .locked = &locked};
	struct err warning;
	int r;

	s.has_lost_lock = locked_areas_find(d->images_fd, &locked) < 0;
	if (!d->cmd->tether.len && !d->cmd->keeps_cpu_clocks && !d->checkpoint &&
	    !d->extra->n_wiped_areas && !locked.count && !s.has_lost_lock)
		return 0;
	if (d->cmd->tether.len > TETHER_LENGTH_MAX * sizeof(struct sock_filter))
		return -EPROTO;
	r = tether_all(&s);
	if (s.untethered && d->cmd->stat_view)
		d->cmd->stat_view->token = 0;
	if (r == 0 && (d->cmd->needs_tether || stat_view_is_away(&s.view)))
		r = s.untethered;
	if (r == 0 && s.clock_error) {
		err_sys(&warning, s.clock_error, "A CPU clock of the job starts again at zero");
		r = worker_warn(d->w, warning.text);
	}
	if (r == 0 && s.has_lost_lock)
		r = worker_warn(d->w,
				"Memory that a process has locked (mlock) may now be swapped out.");
	if (r == 0 && s.has_cpu_limit)
		r = worker_warn(d->w, "Its limit of CPU time (ulimit -t) counts from zero again; "
				      "mosix-run -L keeps a job on one node.");
	if (r < 0 || !s.untethered)
		return r;
	err_sys(&warning, s.untethered,
		"A process of the job no longer reaches the services and processes of its home");
	return worker_warn(d->w, warning.text);
}
