/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers fanotify and follows the traced processes, in the default loop; see exec_stops.h. */
#include "job/watcher/exec_stops.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fanotify.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/openat2.h>

#include "ckpt/process/family_helpers.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/system/mountinfo.h"
#include "common/system/proc.h"
#include "job/watcher/deputy_call.h"

#define SEIZE_USEC 5000
#define FAILED_SECONDS 0.2 /* between two looks whether an execve() has failed */
#define IGNORE_SECONDS 1.0

struct tracee {
	pid_t pid;
	struct statx opened; /* the first file of its execve() */
	bool was_deputy;
	ev_timer failed;
	struct tracee *prev, *next;
};

struct exec_stops {
	exec_stop_fn *fn;
	void *arg;
	ev_io events; /* of fanotify */
	ev_child stops;
	ev_timer forget; /* what is ignored */
	struct tracee *tracees;
};

static sigjmp_buf seize_timeout;
static volatile sig_atomic_t is_seizing; /* the job's user can send SIGALRM at any time */

static void on_alarm(int sig)
{
	if (!is_seizing)
		return;
	is_seizing = false;
	siglongjmp(seize_timeout, 1);
}

static uint64_t status_number(pid_t pid, const char *label)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(pid, "status", &status) < 0 ? 0 : number_after(status, label, 10);
}

/*
 * At the open of an interpreter, the process holds a lock for which PTRACE_SEIZE would wait for
 * ever. That open comes first if the script lies on a mount that we do not watch.
 */
static bool try_seize(pid_t pid)
{
	int r;

	if (sigsetjmp(seize_timeout, true))
		return status_number(pid, "\nTracerPid:") == (uint64_t)getpid();
	is_seizing = true;
	ualarm(SEIZE_USEC, 0);
	r = thread_seize(pid, PTRACE_O_TRACEEXEC);
	is_seizing = false;
	ualarm(0, 0);
	return r == 0;
}

/* A try also times out if we lose the CPU just before it. */
static bool seize(pid_t pid)
{
	return try_seize(pid) ? true : try_seize(pid);
}

static void ignore(struct exec_stops *s, int fd, const char *path)
{
	(void)fanotify_mark(s->events.fd, FAN_MARK_ADD | FAN_MARK_IGNORED_MASK, FAN_OPEN_EXEC_PERM,
			    fd, path);
	if (!ev_is_active(&s->forget))
		ev_timer_again(EV_DEFAULT, &s->forget);
}

void exec_stops_ignore(struct exec_stops *s, pid_t pid)
{
	ignore(s, AT_FDCWD, proc_path(pid, "exe").s);
}

static void on_forget(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct exec_stops *s = w->data;

	ev_timer_stop(loop, w);
	(void)fanotify_mark(s->events.fd, FAN_MARK_FLUSH, 0, AT_FDCWD, NULL);
}

/* A failed execve() causes no stop. An interrupt while it runs could make it fail. */
static void on_overdue(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct tracee *t = w->data;
	_cleanup_free_ char *call = NULL;
	uint64_t number;

	if (proc_read(t->pid, "syscall", &call) < 0)
		return;
	number = number_after(call, "", 10);
	if (number != SYS_execve && number != SYS_execveat)
		(void)thread_ask_to_stop(t->pid);
}

static bool identify(int dir, const char *path, struct statx *ret)
{
	return statx(dir, path, AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO, ret) == 0;
}

static bool link_has(const char *link, const char *part)
{
	char target[PATH_MAX] = "";

	return readlink(link, target, sizeof(target) - 1) > 0 && strstr(target, part);
}

static void on_open(struct exec_stops *s, pid_t pid, int fd)
{
	struct tracee *t;

	if (link_has(fd_link(fd).s, "/ld-linux") || link_has(fd_link(fd).s, DEPUTY_PATH)) {
		ignore(s, fd, NULL);
		return;
	}
	DL_SEARCH_SCALAR(s->tracees, t, pid, pid);
	/* Any thread but the first would change its ID. */
	if (t || tgkill(pid, pid, 0) < 0)
		return;
	t = calloc(1, sizeof(*t));
	if (!t || !identify(fd, "", &t->opened) || !seize(pid)) {
		free(t);
		return;
	}
	FAIL_POINT("watcher/seized");
	t->pid = pid;
	t->was_deputy = family_helper_is_deputy(pid);
	ev_timer_init(&t->failed, on_overdue, FAILED_SECONDS, FAILED_SECONDS);
	t->failed.data = t;
	ev_timer_start(EV_DEFAULT, &t->failed);
	DL_APPEND(s->tracees, t);
}

/* Takes one event at a time: the kernel denies an execve() for which we have no descriptor. */
static void on_event(struct ev_loop *loop, ev_io *w, int revents)
{
	struct fanotify_event_metadata event;

	if (read(w->fd, &event, sizeof(event)) != sizeof(event) || event.fd < 0)
		return;
	on_open(w->data, event.pid, event.fd);
	if (fd_write_full(w->fd, &(struct fanotify_response){event.fd, FAN_ALLOW},
			  sizeof(struct fanotify_response)) == -ENOMEM)
		_exit(EXIT_FAILURE); /* which lets the process go on */
	close(event.fd);
}

static void on_stop(struct ev_loop *loop, ev_child *w, int revents)
{
	struct exec_stops *s = w->data;
	const int event = w->rstatus >> 16;
	struct statx exe;
	struct tracee *t;

	DL_SEARCH_SCALAR(s->tracees, t, pid, w->rpid);
	if (!t || WIFCONTINUED(w->rstatus))
		return;
	if (event == PTRACE_EVENT_EXEC && identify(AT_FDCWD, proc_path(t->pid, "exe").s, &exe))
		s->fn(s->arg, t->pid, exe.stx_ino != t->opened.stx_ino, t->was_deputy);
	/* Any other stop follows a failed execve(). One without an event holds a signal back. */
	if (WIFSTOPPED(w->rstatus))
		(void)thread_detach(t->pid, event ? 0 : WSTOPSIG(w->rstatus));
	ev_timer_stop(loop, &t->failed);
	DL_DELETE(s->tracees, t);
	free(t);
}

/* Follows no link, so that it marks only the job's own mounts. */
static int mark_mount(int events, int root, const char *point)
{
	_cleanup_fd_ int fd =
		open_resolved(root, point, O_PATH, RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);

	if (fd < 0)
		return fd;
	return fanotify_mark(events, FAN_MARK_ADD | FAN_MARK_MOUNT, FAN_OPEN_EXEC_PERM, AT_FDCWD,
			     fd_link(fd).s) < 0
		       ? -errno
		       : 0;
}

static int mark_mounts(int events, pid_t init)
{
	_cleanup_fd_ int root = open(proc_path(init, "root").s, O_PATH | O_CLOEXEC);
	_cleanup_(mount_table_done) struct mount_table mounts = {0};
	const int r = root < 0 ? -errno : mount_table_read(&mounts, init);

	for (size_t i = 0; i < mounts.count; i++)
		if (mount_point_is_valid(mounts.lines[i].point) &&
		    mount_type_has_user_files(mounts.lines[i].type))
			(void)mark_mount(events, root, mounts.lines[i].point);
	return r < 0 ? r : mark_mount(events, root, "/");
}

int exec_stops_new(struct exec_stops **ret, pid_t init, exec_stop_fn *fn, void *arg, struct err *e)
{
	_cleanup_fd_ int events =
		fanotify_init(FAN_CLASS_CONTENT | FAN_REPORT_TID | FAN_NONBLOCK | FAN_CLOEXEC,
			      O_RDONLY | O_CLOEXEC);
	const int r = events < 0 ? -errno : mark_mounts(events, init);
	struct exec_stops *s = r < 0 ? NULL : malloc(sizeof(*s));

	if (!s)
		return err_sys(e, r < 0 ? r : -ENOMEM,
			       "--spread cannot watch the job's programs (it needs a kernel with "
			       "CONFIG_FANOTIFY_ACCESS_PERMISSIONS, and room below "
			       "fs.fanotify.max_user_groups)");
	*s = (struct exec_stops){.fn = fn, .arg = arg};
	signal(SIGALRM, on_alarm);
	ev_io_init(&s->events, on_event, steal_fd(&events), EV_READ);
	ev_child_init(&s->stops, on_stop, 0, true);
	ev_timer_init(&s->forget, on_forget, 0., IGNORE_SECONDS);
	s->events.data = s->stops.data = s->forget.data = s;
	ev_io_start(EV_DEFAULT, &s->events);
	ev_child_start(EV_DEFAULT, &s->stops);
	*ret = s;
	return 0;
}
