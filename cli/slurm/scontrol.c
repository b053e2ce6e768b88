/* SPDX-License-Identifier: GPL-2.0-or-later */
/* scontrol: the few of its commands that scripts and Slurm's clients use. */
#include <signal.h>
#include <stdio.h>
#include <strings.h>

#include "cli/base/queue_options.h"
#include "cli/slurm/command.h"
#include "cli/slurm/fields.h"
#include "cli/slurm/values.h"
#include "cli/slurm/wrapper.h"
#include "common/array.h"
#include "common/number.h"
#include "policy/queue/task_ranges.h"

enum { DETAILS, ONELINER };

static const struct slurm_option options[] = {
	[DETAILS] = {"details", 'd', OPTION_FLAG, NULL},
	[ONELINER] = {"oneliner", 'o', OPTION_FLAG, NULL},
};

static struct job_list find_jobs(const char *ids, time_t ended_since)
{
	const struct job_list list =
		job_list_load(&(struct job_filter){.ids = ids, .ended_since = ended_since});

	if (ids && !list.count)
		fail("Invalid job id specified: there is no job %s in the queue", ids);
	return list;
}

static void show_job(const struct slurm_job *j, bool in_one_line)
{
	/* A key that begins with a space begins a line. */
	static const char *const keys[][2] = {
		{"JobId", "JobIDRaw"},
		{"ArrayJobId", "ArrayJobID"},
		{"ArrayTaskId", "ArrayTaskID"},
		{"JobName", "JobName"},
		{" UserId", "User"},
		{"Partition", "Partition"},
		{" JobState", "State"},
		{"Reason", "Reason"},
		{"ExitCode", "ExitCode"},
		{" RunTime", "Elapsed"},
		{"TimeLimit", "Timelimit"},
		{" SubmitTime", "Submit"},
		{"StartTime", "Start"},
		{"EndTime", "End"},
		{" NodeList", "NodeList"},
		{" NumNodes", "NNodes"},
		{"NumCPUs", "NCPUS"},
		{"MinMemoryNode", "ReqMem"},
		{" WorkDir", "WorkDir"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
		const char *key = keys[i][0];
		const struct field *f = field_by_name(keys[i][1]);

		if (!j->array && !strncmp(key, "Array", 5))
			continue;
		if (*key == ' ' && !in_one_line)
			fputs("\n  ", stdout);
		printf("%s%s=", i && *key != ' ' ? " " : "", key);
		cell_print(field_text(f, j, f->letter != 'T' && f->letter != 'N'), 0, false);
	}
	/* Scripts find their own folder by this. mosixd keeps only the start of a command. */
	if (getenv(WRAPPER_COMMAND) && id_of_job(j->job) == job_facts().id) {
		printf("%s Command=", in_one_line ? "" : "\n  ");
		cell_print(getenv(WRAPPER_COMMAND), 0, false);
	}
	puts(in_one_line ? "" : "\n");
}

static void show(const char *what, const char *which, bool in_one_line)
{
	size_t count;

	if (!strcasecmp(what, "job") || !strcasecmp(what, "jobs") || !strcasecmp(what, "jobid")) {
		struct job_list list = find_jobs(which, which ? 1 : time(NULL) - RECENT_SECONDS);

		job_list_join_tasks(&list);
		for (size_t i = 0; i < list.count; i++)
			show_job(&list.jobs[i], in_one_line);
		exit(job_list_exit_status(&list));
	} else if (!strcasecmp(what, "hostnames") || !strcasecmp(what, "hostname")) {
		which = which ? which : getenv("SLURM_JOB_NODELIST");
		if (!which)
			fail("show hostnames needs a list of nodes outside of a job");
		for (char **host = hosts_of(which, &count); *host; host++)
			puts(*host);
	} else if (!strcasecmp(what, "config")) {
		printf("AccountingStorageType   = accounting_storage/mosix\n"
		       "ClusterName             = " PARTITION "\n"
		       "KillWait                = %d sec\n"
		       "MaxArraySize            = %u\n"
		       "MinJobAge               = %d sec\n"
		       "MpiDefault              = none\n",
		       GRACE_SECONDS, TASKS_MAX, RECENT_SECONDS);
	} else {
		fail("MOSIX cannot show '%s', only job, hostnames and config; see also sinfo",
		     what);
	}
}

/* A held array holds its tasks. Those that run go on, as in Slurm. */
static void control(Mosix__Request q, const char *verb, const char *ids)
{
	struct job_list list = find_jobs(ids, 0);
	struct err e;

	if (!q.requeue && !strchr(ids, '_'))
		job_list_join_tasks(&list);
	q.has_job = true;
	for (const struct slurm_job *j = list.jobs; j < list.jobs + list.count; j++) {
		if (!q.requeue && j->state != STATE_PENDING && list.count == 1)
			fail("cannot %s job %s: it has started", verb, ids);
		if (q.requeue == (j->state == STATE_PENDING))
			continue;
		q.job = j->job;
		q.has_only_waiting = q.only_waiting = j->indexes != NULL;
		if (daemon_ask(&q, NULL, &e) < 0)
			fail("cannot %s job %llu: %s", verb, id_of_job(j->job), e.text);
	}
}

/* Returns false for a key that MOSIX cannot change. */
static bool read_change(Mosix__Request *q, const char *key, const char *value)
{
	int64_t n;

	if (!strcasecmp(key, "TimeLimit")) {
		n = time_limit_parse(value);
		q->has_time_limit = true;
		q->time_limit = (uint32_t)n;
	} else if (!strcasecmp(key, "ArrayTaskThrottle")) {
		n = number_parse(value, 0, UINT32_MAX);
		q->has_task_limit = true;
		q->task_limit = (uint32_t)n;
	} else if (!strcasecmp(key, "MinMemoryNode")) {
		q->has_memory = true;
		q->memory = queue_memory_bytes(value);
		n = q->memory ? 0 : -1;
	} else {
		return false;
	}
	if (n < 0 || *value == '+')
		fail("Invalid value: %s=%s", key, value);
	return true;
}

static void update(char **words)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_UPDATE);
	const char *ids = "";
	struct job_list list;
	struct err e;

	for (; *words; words++) {
		char *value = *words;
		const char *key = strsep(&value, "=");

		if (!value && words[1])
			value = *++words;
		if (value && (!strcasecmp(key, "JobId") || !strcasecmp(key, "Job")))
			ids = value;
		else if (!value || !read_change(&q, key, value))
			fail("MOSIX cannot update '%s', only a job's TimeLimit, MinMemoryNode and "
			     "ArrayTaskThrottle",
			     key);
	}
	if (!*ids)
		fail("update needs JobId=ID");
	list = find_jobs(ids, 0);
	if (!strchr(ids, '_'))
		job_list_join_tasks(&list);
	q.has_job = true;
	for (const struct slurm_job *j = list.jobs; j < list.jobs + list.count; j++) {
		q.job = j->array && (q.has_task_limit || !strchr(ids, '_')) ? j->array : j->job;
		if (daemon_ask(&q, NULL, &e) < 0)
			fail("cannot update job %llu: %s", id_of_job(j->job), e.text);
	}
}

int scontrol_main(int argc, char **argv)
{
	char *v[ARRAY_SIZE(options)] = {0};
	char **words = argv + options_read(options, ARRAY_SIZE(options), argc, argv, false, "", v);
	const char *verb = words[0] && words[1] ? words[0] : "";
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_KILL);

	if (!strcasecmp(verb, "show")) {
		char *which = words[1];
		const char *what = strsep(&which, "=");

		show(what, which ? which : words[2], v[ONELINER]);
		return EXIT_SUCCESS;
	}
	if (!strcasecmp(verb, "update")) {
		update(words + 1);
		return EXIT_SUCCESS;
	}
	if (!strcasecmp(verb, "hold")) {
		q.op = MOSIX__REQUEST_OP__OP_FREEZE;
	} else if (!strcasecmp(verb, "release")) {
		q.op = MOSIX__REQUEST_OP__OP_CONTINUE;
	} else if (!strcasecmp(verb, "requeue")) {
		q.has_signal = q.has_grace = q.has_requeue = q.requeue = true;
		q.signal = SIGTERM;
		q.grace = GRACE_SECONDS;
		/* A job that requeues itself would take our death for a failure. */
		if (job_facts().id)
			(void)signal(SIGTERM, SIG_IGN);
	} else {
		fail("cannot do '%s'; MOSIX has show job, show hostnames, show config, update, and "
		     "hold, release or requeue with an ID",
		     words[0] ? words[0] : "");
	}
	while (*++words)
		control(q, verb, *words);
	return EXIT_SUCCESS;
}
