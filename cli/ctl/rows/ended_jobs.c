/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl ps --ended: lists the detached jobs that have ended, with their exit status. mosixctl
 * wait shares the exit status and the JSON row (ended_jobs.h).
 */
#include "cli/ctl/rows/ended_jobs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/cluster_jobs.h"
#include "cli/ctl/rows/job_choice.h"
#include "cli/ctl/rows/job_fields.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/message.h"

#define EXIT_LOST 125

int ended_exit_status(const Mosix__JobRow *row)
{
	int status = (int)row->status;

	if (row->lost)
		return EXIT_LOST;
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

bool ended_has_problem(const Mosix__JobRow *row)
{
	return row->lost || (row->status && row->problem && *row->problem);
}

/* The last words of a job that has succeeded are only a warning. */
const char *ended_notice_at(const Mosix__JobRow *row, size_t index)
{
	if (index < row->n_notices)
		return row->notices[index];
	if (index > row->n_notices || ended_has_problem(row))
		return NULL;
	return row->problem && *row->problem ? row->problem : NULL;
}

json_t *ended_notices_json(const Mosix__JobRow *row)
{
	json_t *list = json_array();

	for (size_t i = 0; ended_notice_at(row, i); i++)
		json_array_append_new(list, ctl_json_str(ended_notice_at(row, i)));
	return list;
}

json_t *ended_json(const Mosix__JobRow *row)
{
	json_t *o = json_object();
	char user[64];
	bool by_signal = !row->lost && WIFSIGNALED((int)row->status);

	json_object_set_new(o, "job", ctl_json_str(jobid_str(row->job).s));
	json_object_set_new(o, "uid", json_integer(row->uid));
	json_object_set_new(o, "user", ctl_json_str(user_name(row->uid, user, sizeof(user))));
	json_object_set_new(o, "home", json_integer(row->home));
	json_object_set_new(o, "node", json_integer(row->node));
	json_object_set_new(o, "exit_status", json_integer(ended_exit_status(row)));
	json_object_set_new(o, "signal",
			    by_signal ? json_integer(WTERMSIG((int)row->status)) : json_null());
	json_object_set_new(o, "lost", json_boolean(row->lost));
	json_object_set_new(o, "problem",
			    ended_has_problem(row) ? ctl_json_str(row->problem) : json_null());
	json_object_set_new(o, "timed_out", json_boolean(row->timed_out));
	json_object_set_new(o, "notices", ended_notices_json(row));
	ctl_json_put_uint(o, "cpu_usec", row->cpu_usec);
	if (row->has_max_rss)
		ctl_json_put_uint(o, "max_rss_bytes", row->max_rss);
	else
		json_object_set_new(o, "max_rss_bytes", json_null());
	json_object_set_new(o, "moves", json_integer(row->moves));
	ctl_json_put_uint(o, "started", row->started);
	ctl_json_put_uint(o, "ended", row->ended);
	json_object_set_new(o, "name", ctl_json_str(row->name));
	json_object_set_new(o, "command", ctl_json_str(row->command));
	return o;
}

static void add_status(struct table *t, const Mosix__JobRow *row)
{
	const char *name =
		WIFSIGNALED((int)row->status) ? sigabbrev_np(WTERMSIG((int)row->status)) : NULL;

	if (row->lost)
		table_add(t, "lost");
	else if (row->timed_out)
		table_add(t, "timeout");
	else if (name)
		table_add(t, "SIG%s", name);
	else
		table_add(t, "%d", ended_exit_status(row));
}

/* Adds the notices too, and the reason for a failure unless the status names it. */
static void add_command(struct table *t, const Mosix__JobRow *row)
{
	const bool was_killed_waiting = WIFSIGNALED((int)row->status) && !row->node;
	_cleanup_free_ char *comments = NULL;
	size_t len;
	FILE *f = open_memstream(&comments, &len);

	if (f && ended_has_problem(row) && !row->lost && !row->timed_out && !was_killed_waiting)
		fprintf(f, "  # %s", row->problem);
	for (size_t i = 0; f && ended_notice_at(row, i); i++)
		fprintf(f, "  # %s", ended_notice_at(row, i));
	if (f)
		(void)fclose(f);
	table_add(t, "%s%s", row->command ? row->command : "", comments ? comments : "");
}

static int print_ended_jobs(const Mosix__Reply *m, const Mosix__Reply *nodes, bool wide)
{
	static const char *const columns[] = {"JOB",  "USER", "NODE",    ">STATUS", "ENDED",
					      ">CPU", ">RAN", "COMMAND", NULL};
	static const char *const wide_columns[] = {"JOB",  "USER",  "NODE", ">STATUS", "ENDED",
						   ">CPU", ">PEAK", ">RAN", "COMMAND", NULL};
	_cleanup_(table_freep) struct table *t = table_new(wide ? wide_columns : columns);
	char buf[64];

	for (size_t i = 0; t && i < m->n_jobs; i++) {
		const Mosix__JobRow *row = m->jobs[i];
		uint64_t ran = row->ended > row->started ? row->ended - row->started : 0;

		table_add(t, "%s", jobid_str(row->job).s);
		table_add(t, "%s", user_name(row->uid, buf, sizeof(buf)));
		table_add(t, "%s",
			  row->node ? client_node_name(nodes, row->node, buf, sizeof(buf)) : "-");
		add_status(t, row);
		table_add(t, "%s", human_date(row->ended).s);
		table_add(t, "%s", human_usec(row->cpu_usec).s);
		if (wide)
			table_add(t, "%s", row->has_max_rss ? human_bytes(row->max_rss).s : "-");
		table_add(t, "%s", human_usec(ran * 1000000).s);
		add_command(t, row);
	}
	return ctl_table_print(t);
}

static int compare_ends(const void *a, const void *b)
{
	const Mosix__JobRow *x = *(Mosix__JobRow *const *)a, *y = *(Mosix__JobRow *const *)b;

	if (x->ended != y->ended)
		return x->ended < y->ended ? -1 : 1;
	return jobid_compare(&x->job, &y->job);
}

static int print_json(const Mosix__Reply *m, json_t *missing)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < m->n_jobs; i++)
		json_array_append_new(rows, ended_json(m->jobs[i]));
	return ctl_json_print(json_pack("{s:o, s:O*}", "jobs", rows, "missing", missing));
}

int ctl_ps_ended(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	json_auto_t *missing = ctl->cluster ? json_array() : NULL;
	Mosix__Request q = job_choice_request(ctl);
	int r;

	if (ctl->tree || ctl->fields || ctl->sort || ctl->waiting)
		return ctl_usage(
			"ps --ended has fixed columns; it can be combined only with --all, "
			"--cluster, --name, --user, --long and --json");
	q.has_ended = q.ended = true;
	r = missing ? ctl_cluster_jobs(ctl, &q, missing, &m) : ctl_ask_jobs(ctl, &q, &m);
	if (!r)
		r = job_choice_filter_named(ctl, m);
	if (!r && !ctl->json)
		r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	if (m->n_jobs)
		qsort(m->jobs, m->n_jobs, sizeof(Mosix__JobRow *), compare_ends);
	r = ctl->json ? print_json(m, missing) : print_ended_jobs(m, nodes, ctl->wide);
	return r ? r : ctl_list_status(ctl, m, missing);
}
