/* SPDX-License-Identifier: GPL-2.0-or-later */
/* scancel: ends jobs, or sends them a signal. */
#include <signal.h>
#include <unistd.h>

#include "cli/base/signal_name.h"
#include "cli/slurm/command.h"
#include "cli/slurm/job_list.h"
#include "cli/slurm/values.h"
#include "cli/slurm/wrapper.h"
#include "common/array.h"

enum { BATCH, CLUSTERS, FULL, JOBNAME, ME, NAME, NODELIST, QUIET, SIGNAL, STATE, USER };

static const struct slurm_option options[] = {
	[BATCH] = {"batch", 'b', OPTION_FLAG, NULL},
	[CLUSTERS] = {"clusters", 'M', OPTION_VALUE, NULL},
	[FULL] = {"full", 'f', OPTION_FLAG, NULL},
	[JOBNAME] = {"jobname", 0, OPTION_VALUE, NULL},
	[ME] = {"me", 0, OPTION_FLAG, NULL},
	[NAME] = {"name", 'n', OPTION_VALUE, NULL},
	[NODELIST] = {"nodelist", 'w', OPTION_VALUE, NULL},
	[QUIET] = {"quiet", 'Q', OPTION_FLAG, NULL},
	[SIGNAL] = {"signal", 's', OPTION_VALUE, NULL},
	[STATE] = {"state", 't', OPTION_LIST, NULL},
	[USER] = {"user", 'u', OPTION_VALUE, NULL},
};

static Mosix__Request make_request(char *const *v)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_KILL);

	q.has_job = q.has_signal = true;
	q.signal = v[SIGNAL] ? (uint32_t)signal_parse(v[SIGNAL]) : SIGTERM;
	q.has_grace = !v[SIGNAL];
	q.grace = q.has_grace ? GRACE_SECONDS : 0;
	if (!q.signal)
		fail("there is no signal '%s'", v[SIGNAL]);
	if (q.has_grace || q.signal == SIGKILL)
		return q;
	if (!v[BATCH] && !v[FULL])
		fail("--signal cannot reach the steps alone; add --batch, and let the script pass "
		     "it "
		     "on to srun");
	if (v[FULL])
		say("warning: --full acts as --batch: only the script gets the signal");
	return q;
}

/* A job that has ended meanwhile is no error. */
static bool send_to(Mosix__Request *q, uint64_t job)
{
	struct err e;
	int r;

	q->job = job;
	r = daemon_ask(q, NULL, &e);
	if (r < 0 && r != -ESRCH)
		say("error: job %llu: %s", id_of_job(job), e.text);
	return r == 0 || r == -ESRCH;
}

static bool names_tasks(const char *ids, uint64_t array)
{
	size_t count;
	const struct id_range *ranges = id_ranges_parse(ids, &count);

	for (size_t i = 0; i < count; i++)
		if (ranges[i].job == array && !ranges[i].has_tasks)
			return false;
	return true;
}

/* The waiting jobs go first, or they would start in the room of the others. */
static bool cancel_waiting(Mosix__Request q, const struct job_list *list, const char *ids)
{
	uint64_t array = 0;
	bool is_whole = false, ok = true;

	for (size_t i = list->count; i-- > 0;) {
		const struct slurm_job *j = &list->jobs[i];

		if (j->state != STATE_PENDING || (j->array == array && is_whole))
			continue;
		if (j->array != array)
			is_whole = j->array && (!ids || !names_tasks(ids, j->array));
		array = j->array;
		q.has_only_waiting = q.only_waiting = is_whole;
		ok &= send_to(&q, is_whole ? array : j->job);
	}
	return ok;
}

/* Our own job comes last, because its signal may end this process. */
static bool signal_started(Mosix__Request *q, const struct job_list *list)
{
	const unsigned long long own_id = job_facts().id;
	uint64_t own = 0;
	bool ok = true;

	for (size_t i = 0; i < list->count; i++) {
		const struct slurm_job *j = &list->jobs[i];

		if (j->state == STATE_PENDING || j->state >= STATE_COMPLETED)
			continue;
		if (id_of_job(j->job) == own_id)
			own = j->job;
		else
			ok &= send_to(q, j->job);
	}
	return (!own || send_to(q, own)) && ok;
}

/* Such a job may be another user's, and go on. */
static bool knows_all(const char *ids, const struct job_list *list)
{
	size_t count;
	const struct id_range *ranges = id_ranges_parse(ids, &count);
	bool ok = true;

	for (const struct id_range *r = ranges; r < ranges + count; r++) {
		size_t i = 0;

		while (i < list->count && r->job != list->jobs[i].job &&
		       r->job != list->jobs[i].array)
			i++;
		if (i == list->count)
			say("error: you have no job %llu", id_of_job(r->job));
		ok &= i < list->count;
	}
	return ok;
}

int scancel_main(int argc, char **argv)
{
	char *v[ARRAY_SIZE(options)] = {0}, *ids = NULL;
	const int first = options_read(options, ARRAY_SIZE(options), argc, argv, false, "", v);
	struct job_filter filter = {.names = v[NAME] ? v[NAME] : v[JOBNAME],
				    .users = v[ME] ? text_of("%u", getuid()) : v[USER],
				    .states = v[STATE],
				    .nodes = v[NODELIST]};
	const bool has_filter = filter.names || filter.users || filter.states || filter.nodes;
	Mosix__Request q = make_request(v);
	struct job_list list;
	size_t len;
	FILE *f = keep(open_memstream(&ids, &len));
	bool ok = true;

	for (int i = first; i < argc; i++)
		fprintf(f, "%s,", argv[i]);
	keep(fclose(f) == 0 ? ids : NULL);
	if (first == argc && !has_filter)
		fail("No job identification provided; give IDs, --name or --me");
	filter.ids = first < argc ? ids : NULL;
	filter.ended_since = !has_filter;
	list = job_list_load(&filter);
	if (!has_filter && !v[QUIET])
		ok = knows_all(ids, &list);
	/* In Slurm, only a job that runs can get a signal. */
	if (q.has_grace || q.signal == SIGKILL)
		ok &= cancel_waiting(q, &list, filter.ids);
	/* Tasks may have started since the list was made. */
	if (!filter.states && (q.has_grace || q.signal == SIGKILL))
		list = job_list_load(&filter);
	ok &= signal_started(&q, &list);
	return ok && list.is_whole ? EXIT_SUCCESS : EXIT_FAILURE;
}
