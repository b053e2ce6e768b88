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

static struct {
	struct local_socket *socket;
	int asker;
	enum { SAVING, TERMINATING, KILLING } phase;
	int64_t since_ms;  /* of the phase */
	unsigned int told; /* the number of jobs in the last line */
	char why[ERR_MAX];
	struct ev_timer timer;
} state = {.asker = -1};

static bool is_alive(const struct copy *c)
{
	return !c->discarded && !c->exit_report;
}

/* An obstacle may pass, and a daemon may be restarting. */
static bool is_patient(void)
{
	return clock_ms() < state.since_ms + SAVE_PATIENCE_MS;
}

/* Returns how many of this home's jobs are not on disk yet, and may still get there. */
static unsigned int save_own_jobs(struct mosixd *d)
{
	unsigned int count = 0;

	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		const struct node *n = nodes_find(d, j->copy.node);

		if (!j->spec->detach || j->spec->parent || job_has_ended(j))
			continue;
		if (job_is_parked(j))
			count += j->life.state == LIFE_PARKED_UNSAFE || (n && node_is_reachable(n));
		else if (n && !node_is_linked(n))
			count += is_patient();
		else
			count += count >= PARKINGS_AT_ONCE || job_save_before_stop(j, state.why);
	}
	return count;
}

/* Has a guest parked if it cannot move. Returns false if the copy will stay. */
static bool send_away(struct copy *c)
{
	const struct node *home = nodes_find(c->d, jobid_home(c->key.job));

	if (!is_alive(c) || c->settings.resident)
		return false;
	if (!node_is_reachable(home))
		return is_patient();
	/* Any other job of this home ends with its mosix-run. */
	if (home->self)
		return c->detached && !balancer_cannot_move(c);
	if (!balancer_cannot_move(c) || c->checkpoint_req)
		return true;
	(void)park_request_because(c, state.why);
	return copy_is_being_parked(c) || (!c->d->own_info->criu_problem && is_patient());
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

	/* The signal would go along with a copy that gets away after all. */
	if (c->ends_with_node || c->move_number || c->checkpoint_req)
		return;
	log_warn("Job %s can neither move nor be saved, and ends", jobid_str(c->key.job).s);
	dprintf(state.asker, "Job %s can neither move nor be saved\n", jobid_str(c->key.job).s);
	c->ends_with_node = true;
	copy_cgroup(c, cgroup, sizeof(cgroup));
	for (int i = tasks_list(cgroup, &pids); i-- > 0;)
		if (pids[i] != c->init_pid)
			(void)kill(pids[i], SIGTERM);
}

static void kill_copy(struct copy *c)
{
	c->ends_with_node = true;
	copy_kill(c);
}

/* Returns false if no copy is alive. */
static bool end_copies(struct mosixd *d, void (*end)(struct copy *c))
{
	bool has_any = false;

	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		if (is_alive(c)) {
			has_any = true;
			end(c);
		}
	return has_any;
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
	const int64_t ms = clock_ms() - state.since_ms;

	if (state.phase == SAVING && !(ms < (int64_t)SAVE_MS && is_saving(d))) {
		state.phase = TERMINATING;
		state.since_ms = clock_ms();
	} else if (state.phase == TERMINATING && !(ms < TERM_MS && end_copies(d, terminate))) {
		state.phase = KILLING;
		state.since_ms = clock_ms();
		(void)end_copies(d, kill_copy);
	} else if (state.phase == KILLING && !(ms < KILL_MS && has_reports(d))) {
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
	state.since_ms = clock_ms();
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
