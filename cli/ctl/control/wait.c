/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl wait: waits for each named job in turn, and exits with the status of the job in the last
 * argument. The wait continues across a restart of mosixd or a broken link to the job's home.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/base/waiting_jobs.h"
#include "cli/ctl/control/commands.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/ended_jobs.h"
#include "cli/ctl/rows/job_choice.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/message.h"

#define EXIT_NO_JOB 127  /* like the shell's wait */
#define EXIT_UNKNOWN 125 /* not 1, which would look like the job's own failure */
#define RETRY_SECONDS 1u /* while mosixd or the job's home is unreachable */

/* Sets the bool at @data: a progress reply shows that the daemon has accepted the request. */
static bool note_accepted(const Mosix__Reply *m, void *data)
{
	*(bool *)data = true;
	return true;
}

static bool is_temporary_error(int r)
{
	return r == -ECONNRESET || r == -EHOSTUNREACH || r == -ENOENT || r == -ECONNREFUSED;
}

/*
 * Sends @q, and repeats it after a daemon has restarted or the link to the job's home has broken.
 */
static int ask_with_retries(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret,
			    struct err *e)
{
	bool accepted = false, told = false;

	for (;;) {
		int r = ctl->chan ? 0 : client_connect(&ctl->chan, e);
		/*
		 * mosixd was running when this command began, so a missing socket or a refused
		 * connection counts as a restart and is retried without a time limit. Errors that
		 * is_temporary_error() does not list, such as EACCES, end the wait.
		 */
		bool gone = r < 0;

		if (r == 0)
			r = client_ask(ctl->chan, q, note_accepted, &accepted, ret, e);
		gone = gone || r == -ECONNRESET;
		if (r == 0 || !(gone || accepted) || !is_temporary_error(r))
			return r;
		if (!told && !ctl->quiet)
			ctl_warn("%s; still waiting", e->text);
		told = true;
		ctl->chan = chan_free(ctl->chan);
		sleep(RETRY_SECONDS);
	}
}

static void print_problem(const Mosix__JobRow *row)
{
	const char *text = row->problem ? row->problem : "";

	for (size_t i = 0; ended_notice_at(row, i); i++)
		ctl_warn("job %s: %s", jobid_str(row->job).s, ended_notice_at(row, i));
	if (row->lost)
		ctl_warn("job %s is lost: %s", jobid_str(row->job).s, text);
	else if (row->timed_out)
		ctl_warn("job %s has reached its time limit", jobid_str(row->job).s);
	else if (ended_has_problem(row))
		ctl_warn("job %s has failed: %s", jobid_str(row->job).s, text);
}

/* Appends a job's row. @problem says why its exit status is unknown, or is NULL. */
static void add_row(json_t *rows, json_t *row, const char *problem)
{
	json_object_set_new(row, "ok", json_boolean(!problem));
	json_object_set_new(row, "text", ctl_json_str(problem));
	json_array_append_new(rows, row);
}

static int wait_failed(const struct ctl *ctl, const char *target, json_t *rows, int status,
		       const struct err *e)
{
	json_t *row = json_object();

	json_object_set_new(row, "job", ctl_json_str(target));
	json_object_set_new(row, "exit_status", json_integer(status));
	add_row(rows, row, e->text);
	return ctl->json ? status : ctl_fail(status, e);
}

/*
 * Returns the job's status, but 0 for a job that options have @matched: they miss the jobs that
 * have ended already, so the status would depend on chance.
 */
static int wait_for_job(struct ctl *ctl, const char *target, bool matched, json_t *rows)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_WAIT);
	struct err e = {0};
	int r;

	(void)ctl_parse_job(target, &q);
	r = ask_with_retries(ctl, &q, &m, &e);
	if (r == -ESRCH && matched)
		return 0;
	if (r == 0 && !m->n_jobs)
		r = err_set(&e, -EPROTO, "mosixd did not report how job %s ended", target);
	if (r < 0)
		return wait_failed(ctl, target, rows, r == -ESRCH ? EXIT_NO_JOB : EXIT_UNKNOWN, &e);
	if (rows)
		add_row(rows, ended_json(m->jobs[0]), NULL);
	if (!ctl->quiet)
		print_problem(m->jobs[0]);
	return matched ? 0 : ended_exit_status(m->jobs[0]);
}

static int connect_first(struct ctl *ctl)
{
	struct err e;
	int r = client_connect(&ctl->chan, &e);

	if (r >= 0)
		return 0;
	return ctl_fail(r == -ENOENT || r == -ECONNREFUSED ? CTL_NO_DAEMON : EXIT_UNKNOWN, &e);
}

/* The jobs may just have ended. If none has, the name is wrong, and status 0 would mislead. */
static void warn_of_unknown_name(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *ended = NULL;
	Mosix__Request q = job_choice_request(ctl);
	struct err e;

	q.has_ended = q.ended = true;
	if (waiting_jobs_ask(ctl->chan, &q, 0, &ended, &e) == 0 && !job_choice_filter(ctl, ended) &&
	    !ended->n_jobs)
		ctl_warn("no job of this node matches the name '%s', so there is nothing to wait "
			 "for",
			 ctl->name);
}

int ctl_wait(struct ctl *ctl)
{
	_cleanup_(job_choice_done) struct job_choice jobs = {0};
	int status = job_choice_init(&jobs, ctl, "wait");
	json_t *rows;

	if (!status && !ctl->chan)
		status = connect_first(ctl);
	if (status)
		return status;
	if (!jobs.count && ctl->name && !ctl->waiting && !ctl->quiet)
		warn_of_unknown_name(ctl);
	rows = ctl->json ? json_array() : NULL;
	for (size_t i = 0; i < jobs.count && !(jobs.matches && status); i++)
		status = wait_for_job(ctl, job_choice_at(&jobs, i), jobs.matches, rows);
	if (ctl->json)
		(void)ctl_json_print(json_pack("{s:o}", "jobs", rows));
	return status;
}
