/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements shutdown.h. Connecting to the socket is the request, and its end is the answer. */
#include "daemon/shutdown.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/balance/admin_commands.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"
#include "daemon/memory/park_request.h"

#define SHUTDOWN_SOCK CONF_RUN "/shutdown.sock"
#define SAVE_MS TEST_NUMBER("shutdown/save-ms", 600000)

constexpr double TICK_SECONDS = 0.1;
constexpr int64_t TERM_MS = 10000;
constexpr int64_t KILL_MS = 10000;
constexpr unsigned int PARKINGS_AT_ONCE = 8;
constexpr unsigned int PARK_FAILURES_MAX = 2;

static struct {
	struct local_socket *socket;
	int asker;
	enum { SAVING, TERMINATING, KILLING } phase;
	int64_t until_ms;
	unsigned int told; /* the number of jobs in the last line */
	char why[ERR_MAX];
	struct ev_timer timer;
} state = {.asker = -1};

static bool is_alive(const struct copy *c)
{
	return !c->discarded && !c->exit_report;
}

/* Returns how many of this home's jobs are not on disk yet, and may still get there. */
static unsigned int save_own_jobs(struct mosixd *d)
{
	unsigned int count = 0;

	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!j->spec->detach || j->spec->parent || job_has_ended(j))
			continue;
		if (job_is_parked(j))
			count += j->life.state == LIFE_PARKED_UNSAFE ||
				 (j->copy.node && node_is_reachable(nodes_find(d, j->copy.node)));
		else
			count += count >= PARKINGS_AT_ONCE || job_save_before_stop(j, state.why);
	}
	return count;
}

/* Has a guest parked if it cannot move. Returns false if the copy will stay. */
static bool send_away(struct copy *c)
{
	const struct node *home = nodes_find(c->d, jobid_home(c->key.job));

	if (!is_alive(c) || c->settings.resident || !node_is_reachable(home))
		return false;
	/* Any other job of this home ends with its mosix-run. */
	if (home->self)
		return c->detached && !balancer_cannot_move(c);
	if (!balancer_cannot_move(c) || c->checkpoint_req)
		return true;
	(void)park_request_because(c, state.why);
	return copy_is_being_parked(c) ||
	       (!c->d->own_info->criu_problem && copy_park_failures(c) < PARK_FAILURES_MAX);
}

static bool is_saving(struct mosixd *d)
{
	unsigned int count = save_own_jobs(d), moving = 0;

	for (struct copy *c = copies_first(d); c; c = c->hh.next) {
		if (jobid_home(c->key.job) == d->config.self)
			moving += send_away(c);
		else
			count += send_away(c);
	}
	count = count ? count : moving;
	if (count && count != state.told)
		dprintf(state.asker, "Jobs that have yet to move or be saved: %u\n", count);
	state.told = count;
	return count;
}

static void terminate(struct copy *c)
{
	_cleanup_free_ pid_t *pids = nullptr;
	char cgroup[CGROUP_PATH_MAX + 64];

	log_warn("Job %s can neither move nor be saved, and ends", jobid_str(c->key.job).s);
	dprintf(state.asker, "Job %s can neither move nor be saved\n", jobid_str(c->key.job).s);
	c->ends_with_node = true;
	copy_cgroup(c, cgroup, sizeof(cgroup));
	for (int i = tasks_list(cgroup, &pids); i-- > 0;)
		if (pids[i] != c->init_pid)
			(void)kill(pids[i], SIGTERM);
}

static void begin_phase(struct mosixd *d, void (*end)(struct copy *c), int64_t ms)
{
	state.phase++;
	state.until_ms = clock_ms() + ms;
	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		if (is_alive(c))
			end(c);
}

static bool has_live_copies(struct mosixd *d)
{
	const struct copy *c = copies_first(d);

	while (c && !is_alive(c))
		c = c->hh.next;
	return c;
}

/* Before the machine goes down, each home that listens should have heard of the ends. */
static bool has_reports(struct mosixd *d)
{
	const struct copy *c = copies_first(d);

	while (c && !is_alive(c) && !node_is_linked(nodes_find(d, jobid_home(c->key.job))))
		c = c->hh.next;
	return c;
}

static void on_tick(struct ev_loop *loop, struct ev_timer *timer, int revents)
{
	struct mosixd *d = timer->data;
	const bool has_time = clock_ms() < state.until_ms;

	if (state.phase == SAVING && !(has_time && is_saving(d))) {
		begin_phase(d, terminate, TERM_MS);
	} else if (state.phase == TERMINATING && !(has_time && has_live_copies(d))) {
		begin_phase(d, copy_kill, KILL_MS);
	} else if (state.phase == KILLING && !(has_time && has_reports(d))) {
		ev_timer_stop(loop, timer);
		state.asker = fd_close(state.asker);
	}
}

static void on_request(struct mosixd *d, int fd)
{
	if (d->admin.goes_down) {
		fd_close(fd);
		return;
	}
	snprintf(state.why, sizeof(state.why), "%s shuts down", node_title(d, d->config.self));
	log_info("%s", state.why);
	state.asker = fd;
	state.until_ms = clock_ms() + SAVE_MS;
	admin_go_down(d);
	timer_start(d->loop, &state.timer, on_tick, d, TICK_SECONDS, TICK_SECONDS);
	/* The own jobs come first, so that the drain does not move them in vain. */
	(void)save_own_jobs(d);
}

int shutdown_listen(struct mosixd *d, struct err *e)
{
	return local_socket_new(&state.socket, d, SHUTDOWN_SOCK, 0600, on_request, e);
}

int shutdown_request(struct err *e)
{
	_cleanup_fd_ int fd = unix_connect(SHUTDOWN_SOCK);
	char text[ERR_MAX];
	ssize_t len;

	if (fd < 0)
		return err_sys(e, fd, "Cannot ask mosixd at " SHUTDOWN_SOCK);
	while ((len = read(fd, text, sizeof(text))) > 0)
		(void)fd_write_full(STDOUT_FILENO, text, (size_t)len);
	return 0;
}
