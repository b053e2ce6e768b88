/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs mosix-gateway whenever the published ports or their weights change, one run at a time. A new
 * job starts after the run that prepares the node for it.
 */
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/spawn.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/network/network_priv.h"

#define REPEAT_MS ((int64_t)TEST_NUMBER("gateway/repeat-ms", 30000))
#define RETRY_MS 3000
#define HANG_MS 20000

/* Starts or fails the jobs that have waited for the run that has just ended. */
static void release_jobs(struct mosixd *d, const char *error)
{
	struct job *j, *next;

	for (j = jobs_first(d); j; j = next) {
		next = j->hh.next;
		if (!j->network.awaits || j->network.awaits > d->network->gateway_runs)
			continue;
		j->network.awaits = 0;
		if (!job_is_starting(j) || j->life.is_killed)
			continue;
		if (error)
			job_start_failed(j, NEVER_RAN_FOR_NODE, EXIT_FAILED, error);
		else
			JOB_STEP(j, BEGIN);
	}
}

/* @cause is NULL if the run has succeeded. */
static void finish_run(struct mosixd *d, const char *cause)
{
	struct network *n = d->network;
	struct err e;

	if (cause)
		err_set(&e, 0, "Cannot set up the network for jobs: %s", cause);
	if (cause && !n->gateway_failed)
		log_err("%s", e.text);
	n->gateway_failed = cause;
	n->gateway_error_fd = fd_close(n->gateway_error_fd);
	if (!cause) {
		n->ready_pool = n->running_pool;
		relay_configure(d);
	}
	release_jobs(d, cause ? e.text : NULL);
	if (n->gateway_is_stale)
		gateway_update(d);
}

static void on_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct mosixd *d = w->data;
	struct network *n = d->network;
	char cause[ERR_MAX] = "";
	const int status = process_reap(&n->gateway.process);

	ev_io_stop(loop, w);
	process_close(&n->gateway.process);
	if (status == 0)
		finish_run(d, NULL);
	else if (pread(n->gateway_error_fd, cause, sizeof(cause) - 1, 0) > 0)
		finish_run(d, cause);
	else
		finish_run(d, "mosix-gateway has failed; see the log of mosixd");
}

static int list_home_ports(struct mosixd *d, Mosix__GatewayConfig *to)
{
	Mosix__GatewayHomePort entry = MOSIX__GATEWAY_HOME_PORT__INIT;

	entry.has_address = entry.has_port = true;
	for (const struct job *j = jobs_first(d); j; j = j->hh.next) {
		for (size_t i = 0; job_has_network(j) && i < j->spec->network->n_home_ports; i++) {
			entry.address = j->spec->network->address;
			entry.port = j->spec->network->home_ports[i];
			if (!MSG_APPEND(to, home_ports, &entry))
				return -ENOMEM;
		}
	}
	return 0;
}

/* Returns a file with the GatewayConfig, or a negative errno. */
static int write_config(struct mosixd *d)
{
	const Mosix__GatewayConfig empty = MOSIX__GATEWAY_CONFIG__INIT;
	_cleanup_(msg_freep) Mosix__GatewayConfig *m = msg_copy(&empty.base);
	_cleanup_fd_ int fd = memfd_create("mosix-gateway", MFD_CLOEXEC);
	int r;

	if (!m || fd < 0)
		return m ? -errno : -ENOMEM;
	m->has_pool = m->has_prefix = true;
	m->pool = d->network->pool.base;
	m->prefix = d->network->pool.prefix;
	r = ports_list(d, m);
	if (r == 0)
		r = list_home_ports(d, m);
	if (r == 0)
		r = msg_write_file(fd, &m->base);
	return r < 0 ? r : steal_fd(&fd);
}

static int spawn_gateway(struct mosixd *d)
{
	static const char *const argv[] = {LIBEXECDIR "/mosix-gateway", NULL};
	_cleanup_fd_ int config = write_config(d);
	struct network *n = d->network;
	const struct spawn s = {argv, config, &n->gateway_error_fd, 1, false};

	if (config < 0)
		return config;
	n->gateway_error_fd = memfd_create("mosix-gateway-error", MFD_CLOEXEC);
	if (n->gateway_error_fd < 0)
		return -errno;
	return spawn_process(d, &n->gateway.process, &s);
}

static void start_run(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mosixd *d = w->data;
	struct network *n = d->network;
	const int r = spawn_gateway(d);

	n->gateway_runs++;
	n->gateway_is_stale = false;
	n->gateway_ms = clock_ms();
	n->running_pool = n->pool;
	if (r < 0) {
		finish_run(d, strerror(-r));
		return;
	}
	reader_start(loop, &n->gateway.ended, on_ended, d, n->gateway.process.pidfd);
}

void gateway_update(struct mosixd *d)
{
	struct network *n = d->network;

	n->gateway_is_stale = true;
	if (n->pool.prefix && !ev_is_active(&n->gateway.ended) && !ev_is_pending(&n->gateway_soon))
		ev_timer_start(d->loop, &n->gateway_soon);
}

bool gateway_has_rules_for(const struct job *j)
{
	return j->spec->network->n_ports || j->spec->network->n_home_ports;
}

void gateway_begin_job(struct job *j)
{
	struct network *n = j->d->network;

	/* A recent run serves jobs without ports, so that a burst of them starts at full speed. */
	if (!gateway_has_rules_for(j) && !n->gateway_failed &&
	    !memcmp(&n->pool, &n->ready_pool, sizeof(n->pool)) &&
	    clock_ms() - n->gateway_ms < REPEAT_MS) {
		JOB_STEP(j, BEGIN);
		return;
	}
	j->network.awaits = n->gateway_runs + 1;
	gateway_update(j->d);
}

void gateway_tick(struct mosixd *d)
{
	struct network *n = d->network;
	const int64_t age = clock_ms() - n->gateway_ms;
	const struct job *j = jobs_first(d);

	if (ev_is_active(&n->gateway.ended) && age > HANG_MS)
		process_kill(&n->gateway.process);
	if (age < (n->gateway_failed ? RETRY_MS : REPEAT_MS))
		return;
	while (j && !job_has_network(j))
		j = j->hh.next;
	if (j)
		gateway_update(d);
}

void gateway_init(struct mosixd *d)
{
	struct network *n = d->network;

	n->gateway.process.pidfd = n->gateway_error_fd = -1;
	timer_init(&n->gateway_soon, start_run, d);
}

void gateway_done(struct mosixd *d)
{
	struct network *n = d->network;

	ev_timer_stop(d->loop, &n->gateway_soon);
	ev_io_stop(d->loop, &n->gateway.ended);
	process_close(&n->gateway.process);
	fd_close(n->gateway_error_fd);
}
