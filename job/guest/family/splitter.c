/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches for processes, and takes each through its split; see splitter.h. */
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
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/proc_maps.h"
#include "job/guest/event_loop.h"
#include "job/guest/family/borrowed.h"
#include "job/guest/family/request.h"
#include "job/split/convert.h"
#include "job/watcher/deputy_call.h"

#define SEARCH_SECONDS 0.2
#define NEXT_SECONDS 0.02 /* after a find; home has declined by then, if it will */
#define QUIET_SECONDS 1.0 /* if the job is idle, or home is its best node */
#define IDLE_USEC 5000    /* of CPU time since the last search */
#define SEARCH_SHARE 200  /* searches in vain take at most this fraction of a CPU */
#define INSPECT_SECONDS 20
#define STEP_SECONDS 0.005 /* between two tries of a step, at first */
#define CONVERT_MS 5000
#define CONVERT_TRIES 100

enum loan_state {
	UNUSED,
	ASKING,     /* home has not said yet whether the process has left */
	CONVERTING, /* it has, but the original is still its program, and frozen */
	RELEASING,  /* the process returns to the root's cgroup */
	BRIEFING,   /* the new deputy has yet to fetch its job */
};

struct loan {
	enum loan_state state;
	Mosix__JobStart *start;
	uint64_t serial;
	char cgroup[PATH_MAX];
	ev_tstamp asked_at;
	ev_timer timer;
	unsigned int tries; /* to ask, and later to convert the process */
	int pidfd;
	int gifts[1 + FAR_SEMAPHORES_MAX]; /* for the deputy */
	size_t gift_count;
};

static struct {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	const struct stdio *stdio;
	struct inspector inspector;
	struct candidate_question question;
	uint64_t searched_usec; /* the job's CPU time then */
	double pause;           /* after a search in vain */
	uint64_t last_serial;
	ev_timer search;
	ev_io deputies;
	struct loan loans[CANDIDATES_LENT_MAX];
} split;

static void set_timer(ev_timer *timer, double seconds)
{
	ev_timer_stop(event_loop, timer);
	ev_timer_set(timer, seconds, 0.);
	ev_timer_start(event_loop, timer);
}

static void go(struct loan *l, enum loan_state state, double seconds)
{
	l->state = state;
	set_timer(&l->timer, seconds);
}

static void try_again(struct loan *l)
{
	go(l, l->state,
	   MIN(MAX(STEP_SECONDS, (ev_now(event_loop) - l->asked_at) / 50), QUIET_SECONDS));
}

static bool has_ended(const struct loan *l)
{
	return fd_poll(l->pidfd, POLLIN, 0);
}

static void drop_gifts(struct loan *l)
{
	while (l->gift_count)
		close(l->gifts[--l->gift_count]);
}

static void finish(struct loan *l)
{
	drop_gifts(l);
	if (l->start)
		borrowed_remove_dir(split.copy, l->start->spec->pid);
	l->pidfd = fd_close(l->pidfd);
	msg_free(steal_ptr(l->start));
	l->state = UNUSED;
}

const struct stdio *splitter_stdio(void)
{
	return split.stdio;
}

bool splitter_is_busy(void)
{
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++)
		if (split.loans[i].state != UNUSED)
			return true;
	return false;
}

/* Returns NULL, too, while the root is being saved or restored. */
static struct loan *find_unused(void)
{
	if (job_copy_state(split.copy) != MOSIX__GUEST_STATE__GUEST_RUNNING)
		return NULL;
	for (struct loan *l = split.loans; l < split.loans + CANDIDATES_LENT_MAX; l++)
		if (l->state == UNUSED)
			return l;
	return NULL;
}

/* ------------------------------------------------------------------------------- asking */

static void ask(struct loan *l)
{
	Mosix__SplitRequest m = MOSIX__SPLIT_REQUEST__INIT;

	m.has_serial = m.has_pid = m.has_pid_start = true;
	m.serial = l->serial;
	m.pid = l->start->spec->split->pid;
	m.pid_start = l->start->spec->split->start;
	m.start = l->tries++ ? NULL : l->start;
	daemon_send(split.daemon, MOSIX__MSG_TYPE__MSG_SPLIT_REQUEST, &m.base);
	try_again(l);
}

static void report_tied(struct tied_process *t)
{
	Mosix__SplitRequest m = MOSIX__SPLIT_REQUEST__INIT;
	Mosix__FamilyNote note = MOSIX__FAMILY_NOTE__INIT;

	note.program = t->name;
	note.obstacle = t->obstacle.text;
	m.has_pid = m.has_pid_start = true;
	m.pid = t->pid;
	m.pid_start = t->start;
	m.note = &note;
	daemon_send(split.daemon, MOSIX__MSG_TYPE__MSG_SPLIT_REQUEST, &m.base);
}

static bool lend(struct loan *l, struct candidate *c)
{
	struct err e;

	/* A worker that has outlived its guest may yet freeze the cgroup of an earlier split. */
	l->serial = ++split.last_serial;
	snprintf(l->cgroup, sizeof(l->cgroup), "%s/split.%" PRIu64, split.copy->cgroup, l->serial);
	l->pidfd = pidfd_open(c->pid, 0);
	if (l->pidfd >= 0 && borrowed_is_same_process(c->pid, c->start))
		l->start = split_request_new(split.copy, split.stdio, l->cgroup, c);
	if (!l->start || borrowed_make_dir(split.copy, l->start->spec->pid, &e) < 0 ||
	    cgroup_create(l->cgroup) < 0) {
		finish(l);
		return false;
	}
	l->asked_at = ev_now(event_loop);
	l->state = ASKING;
	l->tries = 0;
	ask(l);
	return true;
}

static void on_candidate(void *arg, void *answer)
{
	struct loan *l = find_unused();
	struct candidate *c = answer;

	for (size_t i = 0; c && i < c->tied_count; i++)
		report_tied(&c->tied[i]);
	split.pause = c ? MAX(SEARCH_SECONDS, (double)c->search_usec * SEARCH_SHARE / 1e6)
			: QUIET_SECONDS;
	set_timer(&split.search, l && c && c->pid && lend(l, c) ? NEXT_SECONDS : split.pause);
}

static void search(void)
{
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++)
		split.question.lent[i] =
			split.loans[i].start ? split.loans[i].start->spec->split->pid : 0;
	inspector_ask(&split.inspector, &candidate_search, &split.question, INSPECT_SECONDS,
		      on_candidate);
	memset(split.question.failed, 0, sizeof(split.question.failed));
}

static void on_search_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	uint64_t usec = 0;

	if (!split.copy->init) {
		inspector_stop(&split.inspector);
	} else if (!find_unused() || inspector_is_busy(&split.inspector)) {
		set_timer(w, NEXT_SECONDS);
	} else if (cgroup_cpu_usec(split.copy->cgroup, &usec) < 0 ||
		   usec < split.searched_usec + IDLE_USEC) {
		set_timer(w, QUIET_SECONDS);
	} else {
		split.searched_usec = usec;
		search();
	}
}

/* Home forgets a job whose deputy is killed, even after the commit. Nothing may thaw then. */
static bool may_have_left(const struct loan *l)
{
	return has_ended(l) && cgroup_is_freeze_requested(l->cgroup);
}

void splitter_on_result(const Mosix__SplitResult *m)
{
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++) {
		struct loan *l = &split.loans[i];

		if (l->state != ASKING || m->serial != l->serial)
			continue;
		l->tries = 0;
		if (m->failed)
			split.question.failed[i] = l->start->spec->split->pid;
		if (!m->left)
			set_timer(&split.search, MAX(split.pause, QUIET_SECONDS));
		go(l, m->left || may_have_left(l) ? CONVERTING : RELEASING, 0.);
	}
}

/* ------------------------------------------------------------------------- ending the loan */

static int add_gift(struct loan *l, int fd)
{
	if (fd < 0)
		return -EIO;
	l->gifts[l->gift_count++] = fd;
	return 0;
}

/* An O_PATH gives the deputy no access by itself: it opens each semaphore with its own rights. */
static int collect_gifts(struct loan *l, const Mosix__JobSpec *spec)
{
	_cleanup_free_ uint8_t *packed = NULL;
	char link[PROC_MAPS_LINK_MAX];
	size_t len;
	int r = msg_pack(&spec->base, &packed, &len);

	drop_gifts(l);
	if (r == 0)
		r = add_gift(l, memfd_from("job", packed, len));
	for (size_t i = 0; r == 0 && i < spec->split->n_semaphores; i++) {
		const uint64_t at = spec->split->semaphores[i];

		proc_maps_link(&(struct proc_mapping){.pid = spec->split->pid,
						      .start = at,
						      .end = at + FAR_PAGE_BYTES},
			       link);
		r = add_gift(l, open(link, O_PATH | O_CLOEXEC));
	}
	return r;
}

/* The other job's init and placeholder have a PID namespace beside ours, not inside it. */
static bool is_of_other_job(pid_t pid)
{
	const ino_t namespace = tasks_namespace(pid, "pid");

	return namespace && namespace != tasks_namespace(split.copy->init, "pid") &&
	       tasks_namespace(pid, "user") == tasks_namespace(split.copy->init, "user");
}

/* Goes by the cgroup, which also has a descendant whose parent has been killed since the dump. */
static int convert_processes(void *arg)
{
	const Mosix__JobSpec *spec = arg;
	const ino_t namespace = tasks_namespace(spec->split->root_init, "pid");
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(spec->split->cgroup, &pids);
	int r = MIN(count, 0);

	if (!namespace ||
	    !borrowed_is_same_process(spec->split->root_init, spec->split->root_start))
		return -ESRCH;
	for (int i = 0; r == 0 && i < count; i++)
		if (!is_of_other_job(pids[i]))
			r = convert_to_deputy(pids[i], namespace,
					      pids[i] == spec->split->pid ? 0 : (pid_t)spec->pid);
	return r;
}

/* Without a deputy the job could not reach its family, so it has to look killed. */
static void give_up(struct loan *l, int error)
{
	const Mosix__JobSpec *spec = l->start->spec;
	const bool was_killed = has_ended(l);
	const int r = cgroup_kill(l->cgroup, 0);

	if (r < 0 && r != -ETIMEDOUT && r != -ENOENT) {
		try_again(l);
		return;
	}
	if (!was_killed)
		daemon_tell_user(split.daemon,
				 "process %u is lost, because it cannot become a deputy: %s",
				 spec->pid, strerror(-error));
	else if (spec->split->is_tree)
		daemon_tell_user(
			split.daemon,
			"process %u was killed while it left, which has also ended its descendants",
			spec->pid);
	go(l, RELEASING, 0.);
}

static void convert(struct loan *l)
{
	int r = has_ended(l) ? -ESRCH : collect_gifts(l, l->start->spec);

	if (r == 0)
		r = child_call("mosix-convert", convert_processes, l->start->spec, CONVERT_MS);
	if (r == 0)
		go(l, RELEASING, 0.);
	else if (!has_ended(l) && ++l->tries < CONVERT_TRIES)
		go(l, CONVERTING, STEP_SECONDS * l->tries);
	else
		give_up(l, r);
}

/* A process thaws when it leaves the frozen cgroup. It may have forked while it ran there. */
static void release(struct loan *l)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(l->cgroup, &pids);

	for (int i = 0; i < count; i++) {
		if (is_of_other_job(pids[i]))
			(void)kill(pids[i], SIGKILL);
		else
			(void)cgroup_enter(split.copy->cgroup, pids[i]);
	}
	if (cgroup_remove(l->cgroup) == -EBUSY)
		try_again(l);
	else
		go(l, BRIEFING, 0.);
}

static void on_deputy(struct ev_loop *loop, ev_io *w, int revents)
{
	_cleanup_fd_ int fd = accept4(w->fd, NULL, NULL, SOCK_CLOEXEC);
	struct ucred peer;
	socklen_t len = sizeof(peer);

	if (fd < 0 || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0)
		return;
	for (struct loan *l = split.loans; l < split.loans + CANDIDATES_LENT_MAX; l++) {
		if (l->state < RELEASING || peer.pid != l->start->spec->split->pid || has_ended(l))
			continue;
		for (size_t i = 0; i < l->gift_count; i++)
			(void)unix_send_fd(fd, "", 1, l->gifts[i], MSG_DONTWAIT);
		drop_gifts(l);
	}
}

static void on_loan_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct loan *l = w->data;

	if (!split.copy->init)
		return;
	if (l->state == ASKING)
		ask(l);
	else if (l->state == CONVERTING)
		convert(l);
	else if (l->state == RELEASING)
		release(l);
	else if (l->gift_count && !has_ended(l))
		try_again(l);
	else
		finish(l);
}

int splitter_start(const struct job_copy *copy, struct daemon_connection *daemon,
		   const struct stdio *stdio, struct err *e)
{
	char path[PATH_MAX];
	struct stat terminal;
	int fd;

	if (!job_copy_may_spread(copy))
		return 0;
	snprintf(path, sizeof(path), "%s/ext" SPLIT_SOCKET, copy->container.dir);
	fd = unix_listen(path, 0666);
	if (fd < 0)
		return err_sys(e, fd, "cannot listen at %s", path);
	fd_set_nonblock(fd, true);
	split.copy = split.inspector.copy = copy;
	split.daemon = daemon;
	split.stdio = split.question.stdio = stdio;
	if (stdio->slave >= 0 && fstat(stdio->slave, &terminal) == 0)
		split.question.terminal = terminal.st_rdev;
	for (struct loan *l = split.loans; l < split.loans + CANDIDATES_LENT_MAX; l++) {
		ev_init(&l->timer, on_loan_timer);
		l->timer.data = l;
	}
	ev_init(&split.search, on_search_timer);
	ev_io_init(&split.deputies, on_deputy, fd, EV_READ);
	ev_io_start(event_loop, &split.deputies);
	set_timer(&split.search, SEARCH_SECONDS);
	return 0;
}
