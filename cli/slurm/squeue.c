/* SPDX-License-Identifier: GPL-2.0-or-later */
/* squeue: lists the jobs of the queue. */
#include <stdio.h>
#include <unistd.h>

#include "cli/slurm/command.h"
#include "cli/slurm/fields.h"
#include "common/array.h"

enum {
	ALL,
	ARRAY,
	CLUSTERS,
	FORMAT,
	JOBS,
	LONG,
	ME,
	NAME,
	NODELIST,
	NOHEADER,
	PARTITIONS,
	STATES,
	USER
};

static const struct slurm_option options[] = {
	[ALL] = {"all", 'a', OPTION_FLAG, NULL},
	[ARRAY] = {"array", 'r', OPTION_FLAG, NULL},
	[CLUSTERS] = {"clusters", 'M', OPTION_VALUE, NULL},
	[FORMAT] = {"format", 'o', OPTION_VALUE, NULL},
	[JOBS] = {"jobs", 'j', OPTION_LIST, NULL},
	[LONG] = {"long", 'l', OPTION_FLAG, NULL},
	[ME] = {"me", 0, OPTION_FLAG, NULL},
	[NAME] = {"name", 'n', OPTION_LIST, NULL},
	[NODELIST] = {"nodelist", 'w', OPTION_VALUE, NULL},
	[NOHEADER] = {"noheader", 'h', OPTION_FLAG, NULL},
	[PARTITIONS] = {"partition", 'p', OPTION_VALUE, NULL}, /* sbatch takes any name too */
	[STATES] = {"states", 't', OPTION_LIST, NULL},
	[USER] = {"user", 'u', OPTION_LIST, NULL},
	{"account", 'A', OPTION_VALUE, "MOSIX keeps no accounts of that kind"},
	{"sort", 'S', OPTION_VALUE, "the jobs come in the order of their submission"},
};

static const char *cell(char letter, const void *job)
{
	const struct field *f = field_by_letter(letter);

	if (!f)
		return NULL;
	return job ? field_text(f, job, false) : f->header;
}

int squeue_main(int argc, char **argv)
{
	const char *format = "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R";
	char *v[ARRAY_SIZE(options)] = {[FORMAT] = getenv("SQUEUE_FORMAT")};
	struct job_filter filter;
	struct job_list list;

	options_read_all(options, ARRAY_SIZE(options), argc, argv, v);
	filter = (struct job_filter){.ids = v[JOBS],
				     .names = v[NAME],
				     .users = v[ME] ? text_of("%u", getuid()) : v[USER],
				     .states = v[STATES],
				     .nodes = v[NODELIST],
				     .ended_since = v[STATES] ? time(NULL) - RECENT_SECONDS : 0};
	list = job_list_load(&filter);
	/* Scripts wait for this error. */
	if (!list.count && v[JOBS] && !strchr(v[JOBS], ',')) {
		filter = (struct job_filter){.ids = v[JOBS],
					     .ended_since = time(NULL) - RECENT_SECONDS};
		if (!job_list_load(&filter).count)
			fail("Invalid job id specified: there is no job %s in the queue", v[JOBS]);
	}
	if (!v[ARRAY])
		job_list_join_tasks(&list);
	if (v[LONG])
		format = "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R";
	if (v[FORMAT])
		format = v[FORMAT];
	if (!v[NOHEADER])
		format_print(format, cell, NULL);
	for (size_t i = 0; i < list.count; i++)
		format_print(format, cell, &list.jobs[i]);
	return job_list_exit_status(&list);
}
