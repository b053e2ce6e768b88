/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sacct: lists the jobs of the queue, with those that have ended. Steps have no lines. */
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/moment.h"
#include "cli/base/typed_list.h"
#include "cli/slurm/command.h"
#include "cli/slurm/fields.h"
#include "cli/slurm/values.h"
#include "common/array.h"
#include "common/number.h"

#define WIDTH_MAX 4096

enum {
	ALLOCATIONS,
	ALLUSERS,
	ARRAY,
	BRIEF,
	CLUSTERS,
	DELIMITER,
	ENDTIME,
	FORMAT,
	JOBS,
	NAME,
	NODELIST,
	NOHEADER,
	PARSABLE,
	PARSABLE2,
	STARTTIME,
	STATE,
	USER,
};

static const struct slurm_option options[] = {
	[ALLOCATIONS] = {"allocations", 'X', OPTION_FLAG, NULL},
	[ALLUSERS] = {"allusers", 'a', OPTION_FLAG, NULL},
	[ARRAY] = {"array", 0, OPTION_FLAG, NULL},
	[BRIEF] = {"brief", 'b', OPTION_FLAG, NULL},
	[CLUSTERS] = {"clusters", 'M', OPTION_VALUE, NULL},
	[DELIMITER] = {"delimiter", 0, OPTION_VALUE, NULL},
	[ENDTIME] = {"endtime", 'E', OPTION_VALUE, NULL},
	[FORMAT] = {"format", 'o', OPTION_LIST, NULL},
	[JOBS] = {"jobs", 'j', OPTION_LIST, NULL},
	[NAME] = {"name", 0, OPTION_LIST, NULL},
	[NODELIST] = {"nodelist", 'N', OPTION_VALUE, NULL},
	[NOHEADER] = {"noheader", 'n', OPTION_FLAG, NULL},
	[PARSABLE] = {"parsable", 'p', OPTION_FLAG, NULL},
	[PARSABLE2] = {"parsable2", 'P', OPTION_FLAG, NULL},
	[STARTTIME] = {"starttime", 'S', OPTION_VALUE, NULL},
	[STATE] = {"state", 's', OPTION_LIST, NULL},
	[USER] = {"user", 'u', OPTION_LIST, NULL},
	{"units", 0, OPTION_VALUE, "each size has its unit"},
};

struct column {
	const struct field *field;
	int width;
};

/* Returns the columns, and one without a field behind them. */
static struct column *parse_columns(const char *format)
{
	struct column *columns = keep(calloc(strlen(format) + 2, sizeof(*columns))), *c = columns;
	char *rest = text_of("%s", format);

	for (char *width; (width = typed_list_next(&rest));) {
		const char *name = strsep(&width, "%");
		const int64_t n = width ? number_parse(width + (*width == '-'), 0, WIDTH_MAX) : 0;

		if (!*name)
			continue;
		c->field = field_by_name(name);
		if (!c->field)
			fail("MOSIX does not have the field %s; see mosix-slurm(1)", name);
		if (n < 0)
			fail("the width of %s must be a number up to %d", name, WIDTH_MAX);
		c->width = width ? (int)n * (*width == '-' ? -1 : 1) : c->field->width;
		c++;
	}
	return columns;
}

/* Prints the names of the columns if @j is NULL. */
static void print_line(const struct column *columns, const struct slurm_job *j, char *const *v)
{
	const bool is_parsable = v[PARSABLE] || v[PARSABLE2];

	for (const struct column *c = columns; c->field; c++) {
		cell_print(j ? field_text(c->field, j, true) : c->field->name,
			   is_parsable ? 0 : c->width, true);
		if (!is_parsable)
			putchar(' ');
		else if (c[1].field || !v[PARSABLE2])
			fputs(v[DELIMITER] ? v[DELIMITER] : "|", stdout);
	}
	putchar('\n');
	if (j || is_parsable)
		return;
	for (const struct column *c = columns; c->field; c++)
		for (int i = abs(c->width); i >= 0; i--)
			putchar(i ? '-' : ' ');
	putchar('\n');
}

static time_t read_moment(const char *text)
{
	const time_t t = moment_parse(text, time(NULL), MOMENT_SLURM);

	if (t < 0)
		fail("'%s' is no time; write it like 2027-01-31T12:00 or now-2days", text);
	return MAX(t, 1);
}

int sacct_main(int argc, char **argv)
{
	const char *format = getenv("SACCT_FORMAT");
	char *v[ARRAY_SIZE(options)] = {0};
	const struct column *columns;
	struct job_filter filter;
	struct job_list list;

	options_read_all(options, ARRAY_SIZE(options), argc, argv, v);
	if (v[FORMAT] || v[BRIEF])
		format = v[FORMAT] ? v[FORMAT] : "JobID,State,ExitCode";
	columns = parse_columns(
		format ? format : "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode");
	filter = (struct job_filter){.ids = v[JOBS],
				     .names = v[NAME],
				     .users = v[USER],
				     .states = v[STATE],
				     .nodes = v[NODELIST],
				     .ended_since = v[JOBS] ? 1 : read_moment("today")};
	if (v[STARTTIME])
		filter.ended_since = read_moment(v[STARTTIME]);
	if (v[ENDTIME])
		filter.submitted_until = read_moment(v[ENDTIME]);
	list = job_list_load(&filter);
	if (v[ALLUSERS] && geteuid() && !v[JOBS]) {
		say("warning: only root can see the jobs of other users");
		list.is_whole = false;
	}
	if (!v[ARRAY])
		job_list_join_tasks(&list);
	if (!v[NOHEADER])
		print_line(columns, NULL, v);
	for (size_t i = 0; i < list.count; i++)
		print_line(columns, &list.jobs[i], v);
	return job_list_exit_status(&list);
}
