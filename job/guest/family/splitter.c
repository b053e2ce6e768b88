/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes one process after the other through a split; see splitter.h. */
#include "job/guest/family/splitter.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"
#include "job/guest/event_loop.h"
#include "job/split/convert.h"
#include "job/split/request.h"
#include "job/watcher/deputy_call.h"

#define SEARCH_SECONDS 0.2
#define QUIET_SECONDS 1.0 /* if the job is idle, or home is its best node */
#define IDLE_USEC 5000    /* of CPU time since the last search */
#define SEARCH_SHARE 200  /* searches in vain take at most this fraction of a CPU */
#define INSPECT_SECONDS 20
#define STEP_SECONDS 0.005 /* between two tries of a step, at first */
#define CONVERT_MS 5000
#define CONVERT_TRIES 100

enum split_state {
	SEARCHING,
	ASKING,     /* home has not said yet whether the process has left */
	CONVERTING, /* it has, but the original is still its program, and frozen */
	RELEASING,  /* the process returns to the root's cgroup */
	BRIEFING,   /* the new deputy has yet to fetch its job */
};

static struct {
	enum split_state state;
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	const struct stdio *stdio;
	char cgroup[PATH_MAX];
	struct inspector inspector;
	struct candidate_question question;
	uint64_t searched_usec; /* the job's CPU time then */
	ev_timer timer;
	ev_io deputies;

	/* The present split. */
	Mosix__JobStart *start;
	uint64_t serial;
	ev_tstamp asked_at;
	double pause;       /* after it */
	unsigned int tries; /* to convert the process */
	int pidfd;
	int gifts[1 + FAR_SEMAPHORES_MAX]; /* for the deputy */
	size_t gift_count;
} split;

static void go(enum split_state state, double seconds)
{
	split.state = state;
	ev_timer_stop(event_loop, &split.timer);
	ev_timer_set(&split.timer, seconds, 0.);
	ev_timer_start(event_loop, &split.timer);
}

static void try_again(void)
{
	go(split.state,
	   MIN(MAX(STEP_SECONDS, (ev_now(event_loop) - split.asked_at) / 50), QUIET_SECONDS));
}

static bool has_ended(void)
{
	return fd_poll(split.pidfd, POLLIN, 0);
}

static void drop_gifts(void)
{
	while (split.gift_count)
		close(split.gifts[--split.gift_count]);
}

static void finish(void)
{
	drop_gifts();
	split.pidfd = fd_close(split.pidfd);
	msg_free(steal_ptr(split.start));
	go(SEARCHING, split.pause);
}

/* ------------------------------------------------------------------------------- asking */

static void ask(bool is_first)
{
	Mosix__SplitRequest m = MOSIX__SPLIT_REQUEST__INIT;

	m.has_serial = m.has_pid = m.has_pid_start = true;
	m.serial = split.serial;
	m.pid = split.start->spec->split->pid;
	m.pid_start = split.start->spec->split->start;
	m.start = is_first ? split.start : NULL;
	daemon_send(split.daemon, MOSIX__MSG_TYPE__MSG_SPLIT_REQUEST, &m.base);
	try_again();
}

static void report_tied(struct candidate *c)
{
	Mosix__SplitRequest m = MOSIX__SPLIT_REQUEST__INIT;

	m.tied = c->tied;
	daemon_send(split.daemon, MOSIX__MSG_TYPE__MSG_SPLIT_REQUEST, &m.base);
}

static void on_candidate(void *arg, void *answer)
{
	struct candidate *c = answer;
	struct proc_stat st;

	if (c && *c->tied)
		report_tied(c);
	split.question.failed = 0;
	/* A worker that has outlived its guest may yet freeze the cgroup of an earlier split. */
	snprintf(split.cgroup, sizeof(split.cgroup), "%s/split.%" PRIu64, split.copy->cgroup,
		 ++split.serial);
	split.pause = c ? MAX(SEARCH_SECONDS, (double)c->search_usec * SEARCH_SHARE / 1e6)
			: QUIET_SECONDS;
	split.pidfd = c && c->pid ? pidfd_open(c->pid, 0) : -1;
	if (split.pidfd >= 0 && proc_stat(c->pid, &st) == 0 && st.start == c->start)
		split.start = split_request_new(split.copy, split.stdio, split.cgroup, c);
	if (!split.start || cgroup_create(split.cgroup) < 0) {
		finish();
		return;
	}
	split.asked_at = ev_now(event_loop);
	split.state = ASKING;
	ask(true);
}

static void search(void)
{
	uint64_t usec = 0;

	(void)cgroup_cpu_usec(split.copy->cgroup, &usec);
	if (usec < split.searched_usec + IDLE_USEC) {
		go(SEARCHING, QUIET_SECONDS);
		return;
	}
	split.searched_usec = usec;
	inspector_ask(&split.inspector, &candidate_search, &split.question, INSPECT_SECONDS,
		      on_candidate);
}

void splitter_on_result(const Mosix__SplitResult *m)
{
	if (split.state != ASKING || m->serial != split.serial)
		return;
	split.tries = 0;
	split.pause = m->left ? 0. : MAX(split.pause, QUIET_SECONDS);
	split.question.failed = m->failed ? split.start->spec->split->pid : 0;
	go(m->left ? CONVERTING : RELEASING, 0.);
}

/* ------------------------------------------------------------------------- ending the loan */

static int add_gift(int fd)
{
	if (fd < 0)
		return -EIO;
	split.gifts[split.gift_count++] = fd;
	return 0;
}

/* An O_PATH gives the deputy no access by itself: it opens each semaphore with its own rights. */
static int collect_gifts(const Mosix__JobSpec *spec)
{
	_cleanup_free_ uint8_t *packed = NULL;
	char link[PROC_MAPS_LINK_MAX];
	size_t len;
	int r = msg_pack(&spec->base, &packed, &len);

	drop_gifts();
	if (r == 0)
		r = add_gift(memfd_from("job", packed, len));
	for (size_t i = 0; r == 0 && i < spec->split->n_semaphores; i++) {
		const uint64_t at = spec->split->semaphores[i];

		proc_maps_link(&(struct proc_mapping){.pid = spec->split->pid,
						      .start = at,
						      .end = at + FAR_PAGE_BYTES},
			       link);
		r = add_gift(open(link, O_PATH | O_CLOEXEC));
	}
	return r;
}

static int convert_process(void *arg)
{
	const Mosix__Split *s = arg;
	struct proc_stat st;

	return proc_stat(s->pid, &st) < 0 || st.start != s->start ? -ESRCH
								  : convert_to_deputy(s->pid);
}

/* Without a deputy the job could not reach its family, so it has to look killed. */
static void convert(void)
{
	int r = has_ended() ? -ESRCH : collect_gifts(split.start->spec);

	if (r == 0)
		r = child_call("mosix-convert", convert_process, split.start->spec->split,
			       CONVERT_MS);
	if (r < 0 && !has_ended() && ++split.tries < CONVERT_TRIES) {
		go(CONVERTING, STEP_SECONDS * split.tries);
		return;
	}
	if (r < 0 && !has_ended()) {
		log_err("Job %s: process %u is lost, because it cannot become a deputy: %s",
			jobid_str(split.copy->job).s, split.start->spec->pid, strerror(-r));
		(void)pidfd_send_signal(split.pidfd, SIGKILL, NULL, 0);
	}
	go(RELEASING, 0.);
}

/* The other job's init and placeholder have a PID namespace beside ours, not inside it. */
static bool is_of_other_job(pid_t pid)
{
	const ino_t namespace = tasks_namespace(pid, "pid");

	return namespace && namespace != tasks_namespace(split.copy->init, "pid") &&
	       tasks_namespace(pid, "user") == tasks_namespace(split.copy->init, "user");
}

/* A process thaws when it leaves the frozen cgroup. It may have forked while it ran there. */
static void release(void)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(split.cgroup, &pids);

	for (int i = 0; i < count; i++) {
		if (is_of_other_job(pids[i]))
			(void)kill(pids[i], SIGKILL);
		else
			(void)cgroup_enter(split.copy->cgroup, pids[i]);
	}
	if (cgroup_remove(split.cgroup) == -EBUSY)
		try_again();
	else
		go(BRIEFING, 0.);
}

static void on_deputy(struct ev_loop *loop, ev_io *w, int revents)
{
	_cleanup_fd_ int fd = accept4(w->fd, NULL, NULL, SOCK_CLOEXEC);
	struct ucred peer;
	socklen_t len = sizeof(peer);

	if (fd < 0 || split.state < RELEASING ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 ||
	    peer.pid != split.start->spec->split->pid || has_ended())
		return;
	for (size_t i = 0; i < split.gift_count; i++)
		(void)unix_send_fd(fd, "", 1, split.gifts[i], MSG_DONTWAIT);
	drop_gifts();
}

static void on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	if (!split.copy->init)
		inspector_stop(&split.inspector);
	else if (split.state == SEARCHING)
		search();
	else if (split.state == ASKING)
		ask(false);
	else if (split.state == CONVERTING)
		convert();
	else if (split.state == RELEASING)
		release();
	else if (split.gift_count && !has_ended())
		try_again();
	else
		finish();
}

int splitter_start(const struct job_copy *copy, struct daemon_connection *daemon,
		   const struct stdio *stdio, struct err *e)
{
	char path[PATH_MAX];
	struct stat terminal;
	int fd;

	if (!copy->spec->spread)
		return 0;
	snprintf(path, sizeof(path), "%s/ext" SPLIT_SOCKET, copy->container.dir);
	fd = unix_listen(path, 0666);
	if (fd < 0)
		return err_sys(e, fd, "cannot listen at %s", path);
	fd_set_nonblock(fd, true);
	split.copy = split.inspector.copy = copy;
	split.daemon = daemon;
	split.stdio = stdio;
	if (stdio->slave >= 0 && fstat(stdio->slave, &terminal) == 0)
		split.question.terminal = terminal.st_rdev;
	ev_init(&split.timer, on_timer);
	ev_io_init(&split.deputies, on_deputy, fd, EV_READ);
	ev_io_start(event_loop, &split.deputies);
	go(SEARCHING, SEARCH_SECONDS);
	return 0;
}
