/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts an update of the job's mounts whenever home's have changed; see mount_watch.h. */
#include "job/guest/mount_watch.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/files/later_mounts.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/guest/event_loop.h"

#define PAUSE_SECONDS 0.1 /* between two updates, however often somebody mounts */
/* No event says that the job has stopped using a stale mount. */
#define RETRY_SECONDS 1.
#define RETRY_SECONDS_MAX 60.

struct mount_watch {
	const struct job_copy *copy;
	int home_ns, ns; /* the mount namespaces of mosixd and of the job */
	int mountinfo;   /* of @home_ns */
	int changes;     /* epoll on it: the file is always readable, so only edges count */
	int rule_changes, job_mountinfo; /* join it in that epoll away from home */
	int pidfd;                       /* of the child that updates the job's mounts */
	ev_io changes_io, child_io;
	ev_timer pause, retry;
};

static struct later_mounts_job job_of(const struct mount_watch *w, int ns, bool has_files)
{
	return (struct later_mounts_job){
		.home_ns = w->home_ns,
		.ns = ns,
		.user = job_spec_user(w->copy->spec),
		.has_files = has_files,
		.away_from = job_copy_is_at_home(w->copy) ? 0 : jobid_home(w->copy->job)};
}

/* Returns the flags of enum later_mounts_difference, or 0 if process @init has ended. */
static unsigned int difference(const struct mount_watch *w, pid_t init)
{
	_cleanup_(mount_table_done) struct mount_table node = {0}, job = {0};
	_cleanup_(msg_freep) void *rules = NULL;

	if (!init || mount_table_read(&job, init) < 0 ||
	    mount_table_read_fd(&node, w->mountinfo) < 0)
		return 0;
	(void)later_mounts_skip_served_proc(&job);
	if (job_copy_is_at_home(w->copy))
		return later_mounts_compare(&node, &job);
	rules = mount_rules_load(jobid_home(w->copy->job));
	return later_mounts_compare_away(rules, &node, &job);
}

/* Further changes wait in the epoll instance until the child has ended and the pause is over. */
static void start_update(struct mount_watch *w)
{
	const struct later_mounts_job job = job_of(w, w->ns, true);

	ev_timer_stop(event_loop, &w->retry);
	ev_timer_stop(event_loop, &w->pause);
	watch_io(&w->changes_io, w->changes, 0);
	if (difference(w, w->copy->init) & ~(unsigned int)LATER_MOUNTS_UNBOUND) {
		w->pidfd = later_mounts_start_update(&job);
		if (w->pidfd >= 0) {
			watch_io(&w->child_io, w->pidfd, EV_READ);
			return;
		}
		ev_timer_again(event_loop, &w->retry);
	}
	ev_timer_again(event_loop, &w->pause);
}

static void on_change(struct ev_loop *loop, ev_io *io, int revents)
{
	struct mount_watch *w = io->data;
	struct epoll_event event;

	if (epoll_wait(w->changes, &event, 1, 0) <= 0)
		return;
	w->retry.repeat = RETRY_SECONDS;
	start_update(w);
}

static void on_pause_over(struct ev_loop *loop, ev_timer *timer, int revents)
{
	struct mount_watch *w = timer->data;

	ev_timer_stop(loop, timer);
	watch_io(&w->changes_io, w->changes, EV_READ);
}

static void on_retry(struct ev_loop *loop, ev_timer *timer, int revents)
{
	timer->repeat = MIN(2 * timer->repeat, RETRY_SECONDS_MAX);
	start_update(timer->data);
}

static void on_updated(struct ev_loop *loop, ev_io *io, int revents)
{
	struct mount_watch *w = io->data;

	watch_close(&w->child_io, &w->pidfd);
	ev_timer_again(loop, &w->pause);
	if (difference(w, w->copy->init) & LATER_MOUNTS_STALE)
		ev_timer_again(loop, &w->retry);
}

int mount_watch_prepare(void *watch, pid_t init, struct err *e)
{
	_cleanup_fd_ int ns = -1;
	struct later_mounts_job job;
	int r;

	if (!difference(watch, init))
		return 0;
	ns = proc_open(init, "ns/mnt");
	job = job_of(watch, ns, false);
	r = ns < 0 ? ns : later_mounts_update(&job);
	return r < 0 ? err_sys(e, r, "cannot give the job all mounts of its home") : 0;
}

/* @fd may be a negative errno, which is then the result. */
static int watch_edges(const struct mount_watch *w, int fd)
{
	struct epoll_event edges = {.events = EPOLLIN | EPOLLET};

	if (fd < 0)
		return fd;
	return epoll_ctl(w->changes, EPOLL_CTL_ADD, fd, &edges) < 0 ? -errno : 0;
}

/* Linux detaches a bind when /mfs gives its mount point another inode, so the job's mounts count.
 */
static int watch_away(struct mount_watch *w)
{
	int r;

	w->rule_changes = mount_rules_open_changes();
	w->job_mountinfo = proc_open(w->copy->init, "mountinfo");
	r = watch_edges(w, w->rule_changes);
	/* A job that has just ended has no mountinfo. */
	return r < 0 || w->job_mountinfo < 0 ? r : watch_edges(w, w->job_mountinfo);
}

/*
 * epoll reports a first edge at once, which covers any change before this call. The start or the
 * restore has just updated the mounts, so a pause comes first.
 */
int mount_watch_start(struct mount_watch *w, int ns)
{
	int r;

	if (ns < 0)
		return 0;
	w->ns = ns;
	w->changes = epoll_create1(EPOLL_CLOEXEC);
	if (w->changes < 0)
		return -errno;
	r = watch_edges(w, w->mountinfo);
	if (r == 0 && !job_copy_is_at_home(w->copy))
		r = watch_away(w);
	if (r == 0)
		ev_timer_again(event_loop, &w->pause);
	return r;
}

void mount_watch_stop(struct mount_watch *w)
{
	ev_timer_stop(event_loop, &w->pause);
	ev_timer_stop(event_loop, &w->retry);
	watch_close(&w->child_io, &w->pidfd);
	watch_close(&w->changes_io, &w->changes);
	w->rule_changes = fd_close(w->rule_changes);
	w->job_mountinfo = fd_close(w->job_mountinfo);
}

struct engine_home mount_watch_home(const struct mount_watch *w)
{
	return (struct engine_home){w->home_ns, w->mountinfo};
}

int mount_watch_new(struct mount_watch **ret, const struct job_copy *copy)
{
	_cleanup_fd_ int ns = proc_open(getpid(), "ns/mnt");
	_cleanup_fd_ int mountinfo = ns < 0 ? ns : proc_open(getpid(), "mountinfo");
	struct mount_watch *w = mountinfo < 0 ? NULL : malloc(sizeof(*w));

	if (!w)
		return mountinfo < 0 ? mountinfo : -ENOMEM;
	*w = (struct mount_watch){.copy = copy,
				  .home_ns = steal_fd(&ns),
				  .ns = -1,
				  .mountinfo = steal_fd(&mountinfo),
				  .changes = -1,
				  .rule_changes = -1,
				  .job_mountinfo = -1,
				  .pidfd = -1};
	ev_io_init(&w->changes_io, on_change, -1, 0);
	ev_io_init(&w->child_io, on_updated, -1, 0);
	ev_timer_init(&w->pause, on_pause_over, 0., PAUSE_SECONDS);
	ev_timer_init(&w->retry, on_retry, 0., RETRY_SECONDS);
	w->changes_io.data = w->child_io.data = w->pause.data = w->retry.data = w;
	*ret = w;
	return 0;
}
