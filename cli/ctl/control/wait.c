/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl wait: waits for each named job in turn, and exits with the status of the last one that
 * has failed. The wait continues across a restart of mosixd or a broken link to the job's home.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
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

static void print_problem(const Mosix__JobRow *row, bool is_among_others)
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
	else if (row->status && is_among_others)
		ctl_warn("job %s has ended with status %d", jobid_str(row->job).s,
			 ended_exit_status(row));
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

static int report_end(const struct ctl *ctl, const Mosix__JobRow *row, json_t *rows)
{
	if (rows)
		add_row(rows, ended_json(row), NULL);
	if (!ctl->quiet)
		print_problem(row, ctl->argc != 1);
	return ended_exit_status(row);
}

static int wait_for_job(struct ctl *ctl, const char *target, json_t *rows)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_WAIT);
	struct err e = {0};
	int r;

	(void)ctl_parse_job(target, &q);
	r = ask_with_retries(ctl, &q, &m, &e);
	if (r == -ESRCH && !ctl->argc)
		r = err_set(&e, -ENODATA, "job %s has ended, and only its mosix-run knows how",
			    target);
	if (r == 0 && !m->n_jobs)
		r = err_set(&e, -EPROTO, "mosixd did not report how job %s ended", target);
	if (r < 0)
		return wait_failed(ctl, target, rows, r == -ESRCH ? EXIT_NO_JOB : EXIT_UNKNOWN, &e);
	return report_end(ctl, m->jobs[0], rows);
}

static int connect_first(struct ctl *ctl)
{
	struct err e;
	int r = client_connect(&ctl->chan, &e);

	if (r >= 0)
		return 0;
	return ctl_fail(r == -ENOENT || r == -ECONNREFUSED ? CTL_NO_DAEMON : EXIT_UNKNOWN, &e);
}

static bool is_chosen(const struct job_choice *jobs, uint64_t job)
{
	const struct jobid_text text = jobid_str(job);

	for (size_t i = 0; i < jobs->count; i++)
		if (!strcmp(job_choice_at(jobs, i), text.s))
			return true;
	return false;
}

/* Reports the jobs of this name that have ended already, or the status would depend on chance. */
static int report_earlier_ends(struct ctl *ctl, const struct job_choice *jobs, json_t *rows)
{
	_cleanup_(msg_freep) Mosix__Reply *ended = NULL;
	Mosix__Request q = job_choice_request(ctl);
	int status = 0;
	struct err e;

	q.has_ended = q.ended = true;
	if (waiting_jobs_ask(ctl->chan, &q, 0, &ended, &e) < 0)
		return wait_failed(ctl, ctl->name, rows, EXIT_UNKNOWN, &e);
	(void)job_choice_filter(ctl, ended); /* the options have passed it before */
	if (!jobs->count && !ended->n_jobs) {
		err_set(&e, 0, "no job of this node matches the name '%s'", ctl->name);
		return wait_failed(ctl, ctl->name, rows, EXIT_NO_JOB, &e);
	}
	for (size_t i = 0; i < ended->n_jobs; i++) {
		const Mosix__JobRow *row = ended->jobs[i];
		int r;

		/* An array answers for its tasks, and a job with several nodes for its parts. */
		if ((row->queue && (row->queue->array_job || row->queue->leader)) ||
		    is_chosen(jobs, row->job))
			continue;
		r = report_end(ctl, row, rows);
		status = r ? r : status;
	}
	return status;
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
	rows = ctl->json ? json_array() : NULL;
	if (ctl->name && !ctl->waiting)
		status = report_earlier_ends(ctl, &jobs, rows);
	for (size_t i = 0; i < jobs.count; i++) {
		const int r = wait_for_job(ctl, job_choice_at(&jobs, i), rows);

		status = r ? r : status;
	}
	if (ctl->json)
		(void)ctl_json_print(json_pack("{s:o}", "jobs", rows));
	return status;
}
