/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The deputy's side of a job's start; see start.h. */
#include "cli/run/deputy/start.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/run/deputy/descriptors.h"
#include "cli/run/deputy/job_start.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/job_id.h"

#define TICK_MS 250
#define NOTICE_MS 1000
/* How long to wait for a new daemon if the old one went away while it started the job. */
#define AWAY_MS TEST_NUMBER("deputy/away-ms", 10000)

static int start_failed(const struct start_parts *p, struct err *e)
{
	const struct job_news *news = home_news(p->home);

	if (news->text && *news->text)
		err_set(e, 0, "%s", news->text);
	else
		err_set(e, 0, "mosixd could not start %s", p->opts->argv[0]);
	return news->start_status < 256 ? (int)news->start_status : RUN_EXIT_FAILED;
}

/* Reconnects, to ask the next daemon whether it has the job. Returns false on timeout. */
static bool wait_for_daemon(const struct start_parts *p, int64_t *until_ms)
{
	const bool is_patient = p->opts->automatic || home_news(p->home)->waiting_job;

	if (!*until_ms)
		*until_ms = clock_ms() + AWAY_MS;
	connection_close(p->connection);
	while (!connection_daemon(p->connection) && (clock_ms() < *until_ms || is_patient)) {
		poll(NULL, 0, TICK_MS);
		signals_release_late(p->signals);
		connection_redial(p->connection);
	}
	return connection_daemon(p->connection);
}

/*
 * Waits for JobStartResult. If a signal kills the deputy meanwhile, the job ends too. @until_ms is
 * 0 unless the job may exist already. Returns 0 also if the request has to be sent again.
 */
static int wait_for_answer(const struct start_parts *p, int64_t until_ms, bool *is_unknown,
			   struct err *e)
{
	const struct job_news *news = home_news(p->home);

	while (news->answer == START_UNANSWERED) {
		const int r = home_wait(p->home, TICK_MS);
		bool may_exist;

		if (r == -ETIMEDOUT)
			signals_release_late(p->signals);
		if (r == 0 || r == -ETIMEDOUT)
			continue;
		if (!until_ms && client_check_release(e) < 0)
			return RUN_EXIT_FAILED;
		/* ECONNRESET means that the daemon closed the socket before it read the request. */
		may_exist = until_ms || (r != -ECONNRESET &&
					 !chan_has_lost_output(connection_daemon(p->connection)));
		if (!may_exist && news->waiting_job) {
			poll(NULL, 0, TICK_MS);
			return 0;
		}
		/* A detached job has no deputy, so the next daemon cannot be asked. */
		if (!may_exist || p->opts->detach || !wait_for_daemon(p, &until_ms)) {
			*is_unknown = may_exist;
			err_set(e, -ECONNRESET, "mosixd went away while it started the job, %s",
				may_exist ? "which may have begun; see 'mosixctl ps'"
					  : "which has not begun; try again");
			return RUN_EXIT_FAILED;
		}
	}
	return news->start_status ? start_failed(p, e) : 0;
}

static int request_job(const struct start_parts *p, bool *is_unknown, struct err *e)
{
	_cleanup_free_ uint8_t *first_input = NULL;
	struct run_opts opts = *p->opts;
	struct chan *daemon;
	int r;

	opts.waiting_job = home_news(p->home)->waiting_job;
	while (connection_open(p->connection, e) < 0) {
		if (opts.awaits_daemon)
			*opts.awaits_daemon = true;
		else if (!opts.waiting_job)
			return RUN_EXIT_CANNOT_RUN;
		poll(NULL, 0, TICK_MS);
	}
	if (opts.awaits_daemon)
		*opts.awaits_daemon = false;
	if (nodes_resolve(p->nodes, e) < 0 ||
	    descriptors_find(p->descriptors, &opts, p->io, p->nodes, e) < 0)
		return RUN_EXIT_FAILED;
	if (!opts.detach)
		signals_hold();
	/* The first request of a queued job only makes it wait, and the input may change meanwhile.
	 */
	if (!opts.restore && (!opts.queue || opts.waiting_job))
		first_input = inputs_pack_first(p->inputs, p->descriptors, &opts.first_input.len);
	opts.first_input.data = first_input;
	daemon = connection_daemon(p->connection);
	r = job_start_send(daemon, &opts, nodes_allowed(p->nodes), p->io, p->descriptors, e);
	if (r < 0)
		return r == -E2BIG ? RUN_EXIT_CANNOT_RUN : RUN_EXIT_FAILED;
	chan_write(daemon); /* so that the daemon works while we fork */
	if (!opts.detach)
		signals_watch_group(p->signals);
	return wait_for_answer(p, 0, is_unknown, e);
}

/*
 * Undoes request_job(), and waits until the request has to be sent again. Signals act on the deputy
 * meanwhile. Returns 0, or an exit status with a message in @e.
 */
static int wait_for_turn(const struct start_parts *p, bool tells_user, struct err *e)
{
	const struct job_news *news = home_news(p->home);
	int r = descriptors_put_off(p->descriptors);

	if (r < 0) {
		err_sys(e, r, "cannot open standard output again");
		return RUN_EXIT_FAILED;
	}
	signals_unwatch_group(p->signals);
	signals_release(p->signals);
	while (news->answer == START_WAITS) {
		r = home_wait(p->home, tells_user ? NOTICE_MS : -1);
		if (r < 0 && r != -ETIMEDOUT)
			break;
		if (r == -ETIMEDOUT && tells_user)
			voice_say(p->voice,
				  "job %s waits in the queue; 'mosixctl explain %s' says why",
				  jobid_str(news->waiting_job).s, jobid_str(news->waiting_job).s);
		tells_user = false;
	}
	home_forget_turn(p->home);
	connection_close(p->connection);
	p->io->background = term_exists(&p->io->term) && term_is_background(&p->io->term);
	connection_restart_clock(p->connection);
	return news->answer == START_DECIDED ? start_failed(p, e) : 0;
}

int start_request(const struct start_parts *p, bool *is_unknown, struct err *e)
{
	bool tells_user = p->opts->queue && (p->opts->verbose || isatty(STDERR_FILENO));
	int status = request_job(p, is_unknown, e);

	for (; !status && home_news(p->home)->answer != START_DECIDED; tells_user = false) {
		status = wait_for_turn(p, tells_user, e);
		if (!status)
			status = request_job(p, is_unknown, e);
	}
	if (status)
		signals_release(p->signals);
	return status;
}

int start_adopt(const struct start_parts *p, bool *is_unknown, struct err *e)
{
	const Mosix__JobSpec *spec = p->opts->automatic->split;

	if (!user_descriptors_copy(p->descriptors, spec)) {
		err_set(e, 0, "out of memory");
		return RUN_EXIT_FAILED;
	}
	p->io->background = term_exists(&p->io->term) && spec->background;
	connection_redial(p->connection);
	signals_watch_group(p->signals);
	return wait_for_answer(p, INT64_MAX, is_unknown, e);
}
