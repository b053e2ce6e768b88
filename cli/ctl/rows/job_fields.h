/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fields of a job that mosixctl ps, top and mon can show as columns and sort by. */
#ifndef MOSIX_CLI_CTL_ROWS_JOB_FIELDS_H
#define MOSIX_CLI_CTL_ROWS_JOB_FIELDS_H

#include <stddef.h>

#include "cli/base/table.h"
#include "common/err.h"
#include "proto/mosix.pb-c.h"

#define JOB_FIELDS_MAX TABLE_COLS_MAX

#define JOB_FIELDS_SHORT "job,pid,user,node,state,cpu,rss,moves,command"
#define JOB_FIELDS_LONG                                                                        \
	"job,pid,user,home,start,node,state,pcpu,pmem,rss,demand,procs,cpu,elapsed,moves,cwd," \
	"command"
#define JOB_FIELDS_TOP "job,pid,user,start,node,state,pcpu,pmem,rss,demand,cpu,moves,command"

struct job_field;

struct job_fields {
	const struct job_field *list[JOB_FIELDS_MAX];
	const char *columns[JOB_FIELDS_MAX + 1]; /* for table_new() */
	size_t count;
};

/*
 * Parses a list like "job,node,pcpu". For an unknown field returns -EINVAL, with a message that
 * names it and lists the valid fields.
 */
int job_fields_parse(const char *text, struct job_fields *ret, struct err *e);

/*
 * Sorts @rows by the field named @by, highest first if the name starts with "-". Returns 0, or
 * -EINVAL with a message.
 */
int job_rows_sort(Mosix__JobRow **rows, size_t count, const char *by, struct err *e);

/*
 * Returns a table of all @jobs in their order, or NULL when out of memory. @f must outlive the
 * table.
 */
struct table *job_table(const struct job_fields *f, const Mosix__Reply *jobs,
			const Mosix__Reply *nodes);

/*
 * Lists, for table_fit(), the columns that a default job table may drop to give the command
 * JOB_COMMAND_ROOM characters. The field @sort is never dropped.
 */
void job_spare_columns(const char *sort, const char *ret[JOB_FIELDS_MAX + 1]);
#define JOB_COMMAND_ROOM 20

/* Writes the user's name, or the UID if it has none, to @buf. Caches the last look-up. */
const char *user_name(uint32_t uid, char *buf, size_t size);
/* Formats the job's state, like "running" or "frozen, locked". */
const char *job_state_text(const Mosix__JobRow *row, char *buf, size_t size);

/* These two return zeros for a job that has not come through the queue. */
const Mosix__QueueOptions *job_queue_of(const Mosix__JobRow *row);
uint32_t job_cpus(const Mosix__JobRow *row);
/* Returns how often the job has started. */
uint32_t job_tries(const Mosix__JobRow *row);
/* For the row of an array, after job_tree_fold(). */
uint32_t job_waiting_tasks(const Mosix__JobRow *row);

/* Adds address and ports before the last column of a default list, if any of @jobs has them. */
void job_fields_add_network(struct job_fields *f, const Mosix__Reply *jobs);

#endif
