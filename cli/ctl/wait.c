/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl wait: waits for each named job in turn, and exits with the status of the job in the last
 * argument. The wait continues across a restart of mosixd or a broken link to the job's home.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/ctl/ended_jobs.h"
#include "cli/human.h"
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

static void print_lost(const Mosix__JobRow *row)
{
	_cleanup_free_ char *text = human_safe(row->problem);

	fprintf(stderr, "mosixctl: job %s is lost: %s\n", jobid_str(row->job).s, text ? text : "");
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

static int wait_for_job(struct ctl *ctl, const char *target, json_t *rows)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_WAIT);
	struct err e = {0};
	int r;

	(void)ctl_parse_job(target, &q);
	r = ask_with_retries(ctl, &q, &m, &e);
	if (r == 0 && !m->n_jobs)
		r = err_set(&e, -EPROTO, "mosixd did not report how job %s ended", target);
	if (r < 0)
		return wait_failed(ctl, target, rows, r == -ESRCH ? EXIT_NO_JOB : EXIT_UNKNOWN, &e);
	add_row(rows, ended_json(m->jobs[0]), NULL);
	if (m->jobs[0]->lost && !ctl->quiet)
		print_lost(m->jobs[0]);
	return ended_exit_status(m->jobs[0]);
}

static int connect_first(struct ctl *ctl)
{
	struct err e;
	int r = client_connect(&ctl->chan, &e);

	if (r >= 0)
		return 0;
	return ctl_fail(r == -ENOENT || r == -ECONNREFUSED ? CTL_NO_DAEMON : EXIT_UNKNOWN, &e);
}

int ctl_wait(struct ctl *ctl)
{
	Mosix__Request q = MOSIX__REQUEST__INIT;
	json_t *o, *rows;
	int status = 0;

	if (!ctl->argc)
		return ctl_usage("wait needs a job (or process number)");
	for (int i = 0; i < ctl->argc && !status; i++)
		status = ctl_parse_job(ctl->argv[i], &q);
	if (!status)
		status = connect_first(ctl);
	if (status)
		return status;
	o = json_object();
	rows = json_array();
	for (int i = 0; i < ctl->argc; i++)
		status = wait_for_job(ctl, ctl->argv[i], rows);
	json_object_set_new(o, "jobs", rows);
	if (ctl->json)
		(void)ctl_json_print(o);
	else
		json_decref(o);
	return status;
}
