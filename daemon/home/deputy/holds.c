/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ties each job to the tracer of its deputy, and acts on what that sees; see holds.h. */
#include "daemon/home/deputy/holds.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <uthash.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "daemon/base/clients.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/watchers.h"
#include "daemon/home/deputy/tracer.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"

#define ENTRIES_MAX 16 /* in /proc/PID/task of a deputy */

struct hold {
	uint64_t job;
	pid_t pid;
	struct tracer *tracer;
	int socket; /* the deputy's connection while @hangups has it (borrowed); else -1 */
	bool is_kept;
	UT_hash_handle hh;
};

static struct hold *holds;
/* An epoll descriptor. The loop misses the end of a connection that a full link keeps unread. */
static struct ev_io hangups;
/* A pipe into which the tracers write each struct tracer_stop. */
static struct ev_io stops;
static int stops_writer = -1;

static struct hold *find(uint64_t job)
{
	struct hold *h;

	HASH_FIND(hh, holds, &job, sizeof(job), h);
	return h;
}

/* Returns our number for the thread that @c has @offered, or 0 if it has no such thread. */
static pid_t find_thread(const struct client *c, pid_t offered)
{
	const pid_t pid = c->process.pid;
	_cleanup_dir_ DIR *threads = NULL;
	const struct dirent *e;

	if (offered <= 0 || pid <= 0)
		return 0;
	if (!c->inside)
		return offered != pid && tgkill(pid, offered, 0) == 0 ? offered : 0;
	if (fd_opendir(AT_FDCWD, proc_path(pid, "task").s, &threads) < 0)
		return 0;
	for (int i = 0; i < ENTRIES_MAX && (e = readdir(threads)); i++) {
		const pid_t tid = (pid_t)number_after(e->d_name, "", 10);
		pid_t inner;

		if (tid > 0 && tid != pid && proc_ns_pid(tid, &inner) == 0 && inner == offered)
			return tid;
	}
	return 0;
}

/* A LINK_CONT among them would undo the stop. */
static bool has_unrelayed_frames(const struct job *j)
{
	const struct conn *c = j->client ? j->client->conn : NULL;

	return j->input.frames || (c && (c->blocked_on || ev_is_active(&c->rest) ||
					 fd_poll(client_fd(j->client), POLLIN, 0)));
}

/* The tracer reports a stop again and again until it is confirmed. */
static void on_stop(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct tracer_stop stop;

	while (read(w->fd, &stop, sizeof(stop)) == sizeof(stop)) {
		struct job *j = jobs_find(w->data, stop.job);

		if (!j || job_is_starting(j) || has_unrelayed_frames(j))
			continue;
		if (!job_send_deputy_stop(j, stop.id) || job_is_frozen(j, JOB_HELD))
			hold_confirm_stop(j, stop.id);
	}
}

static int open_stops(struct mosixd *d)
{
	int ends[2];

	if (stops_writer < 0 && pipe2(ends, O_CLOEXEC | O_NONBLOCK) == 0) {
		reader_start(d->loop, &stops, on_stop, d, ends[0]);
		stops_writer = ends[1];
	}
	return stops_writer;
}

static void on_hangup(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct epoll_event event;

	while (epoll_wait(w->fd, &event, 1, 0) == 1) {
		struct job *j = jobs_find(w->data, event.data.u64);

		if (j && hold_check(j, true))
			job_note_dead_deputy(j);
	}
}

static void watch(struct mosixd *d, struct hold *h, int socket)
{
	struct epoll_event event = {.events = EPOLLRDHUP | EPOLLONESHOT, .data.u64 = h->job};

	if (!ev_is_active(&hangups)) {
		const int fd = epoll_create1(EPOLL_CLOEXEC);

		if (fd < 0)
			return;
		reader_start(d->loop, &hangups, on_hangup, d, fd);
	}
	if (epoll_ctl(hangups.fd, EPOLL_CTL_ADD, socket, &event) == 0)
		h->socket = socket;
}

static void unwatch(struct hold *h)
{
	if (h->socket >= 0)
		(void)epoll_ctl(hangups.fd, EPOLL_CTL_DEL, h->socket, NULL);
	h->socket = -1;
}

void hold_take(struct job *j, const struct client *c)
{
	struct tracer_task task = {.job = j->id, .pid = c->process.pid};
	struct hold *h;

	hold_release(j);
	if (j->deputy.pidfd >= 0 && !job_has_ended(j))
		task.hold = find_thread(c, c->hold_thread);
	h = task.hold ? malloc(sizeof(*h)) : NULL;
	if (!h)
		return;
	task.brake = find_thread(c, c->brake_thread);
	task.stops = open_stops(j->d);
	*h = (struct hold){.job = j->id, .pid = task.pid, .socket = -1};
	h->tracer = tracer_start(&task);
	if (!h->tracer) {
		log_warn("Job %s may outlive its deputy for a moment: cannot start a thread",
			 jobid_str(j->id).s);
		free(h);
		return;
	}
	HASH_ADD(hh, holds, job, sizeof(h->job), h);
	watch(j->d, h, client_fd(c));
}

void hold_confirm_stop(const struct job *j, uint64_t id)
{
	const struct hold *h = find(j->id);

	if (h)
		tracer_confirm(h->tracer, id);
}

bool hold_end_threads(const struct job *j)
{
	const struct hold *h = find(j->id);

	return !h || tracer_end_threads(h->tracer);
}

void hold_end(uint64_t job)
{
	struct hold *h = find(job);

	if (!h)
		return;
	unwatch(h);
	HASH_DEL(holds, h);
	tracer_release(h->tracer);
	free(h);
}

void hold_release(struct job *j)
{
	const struct hold *h = find(j->id);

	if (h && !h->is_kept)
		hold_end(j->id);
}

void hold_keep(const struct job *j)
{
	struct hold *h = find(j->id);

	if (!h)
		return;
	unwatch(h); /* a dropped job does not tell us when its connection is closed */
	h->is_kept = true;
}

/* A process that exits gives up its memory before it closes its descriptors. */
static bool is_exiting(pid_t pid)
{
	_cleanup_free_ char *pages = NULL;

	return proc_read(pid, "statm", &pages) == 0 && pages[0] == '0';
}

bool hold_check(struct job *j, bool has_hung_up)
{
	struct hold *h = find(j->id);

	if (h && has_hung_up)
		unwatch(h);
	if (!h || j->deputy.pidfd < 0)
		return false;
	if (is_exiting(h->pid))
		return true;
	if (has_hung_up)
		hold_release(j);
	return false;
}
