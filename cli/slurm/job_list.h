/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The jobs of the queue as Slurm sees them: each task of an array is a job, and a part is none. */
#ifndef MOSIX_CLI_SLURM_JOB_LIST_H
#define MOSIX_CLI_SLURM_JOB_LIST_H

#include <time.h>

#include "proto/mosix.pb-c.h"

enum slurm_state {
	STATE_PENDING,
	STATE_RUNNING,
	STATE_SUSPENDED,
	STATE_COMPLETING,
	STATE_COMPLETED, /* from here on, the job has ended */
	STATE_CANCELLED,
	STATE_FAILED,
	STATE_TIMEOUT,
	STATE_NODE_FAIL,
	STATE_COUNT,
};

struct slurm_job {
	uint64_t job, array; /* @array is 0 unless it is a task */
	uint32_t index;
	enum slurm_state state;
	const Mosix__JobRow *row; /* for a task that waits, that of its array */
	const Mosix__JobRow
		*about;      /* has the name and the options, unless mosixd has dropped them */
	const char *indexes; /* if it stands for several waiting tasks */
};

struct job_list {
	struct slurm_job *jobs;
	size_t count;
	bool is_whole; /* all homes have answered */
};

/* The texts are lists as users type them. NULL allows all. */
struct job_filter {
	const char *ids, *names, *users, *states, *nodes;
	time_t ended_since;     /* 0: no job that has ended */
	time_t submitted_until; /* 0: all */
};

/* ID, ID_INDEX, or one range of ID_[1-3,7]. */
struct id_range {
	uint64_t job;
	bool has_tasks;
	uint32_t first, last;
};

struct id_range *id_ranges_parse(const char *list, size_t *ret_count);
const char *state_name(enum slurm_state state, bool is_short);

/* Asks the homes of the IDs, or else all nodes. The jobs come in the order of their IDs. */
struct job_list job_list_load(const struct job_filter *filter);
/*
 * An empty list says that nothing is left, so it fails unless it is whole. Any other list succeeds,
 * or one dead node would stop every client that polls for its jobs on another.
 */
int job_list_exit_status(const struct job_list *list);
/* Makes one entry of the waiting tasks of each array. */
void job_list_join_tasks(struct job_list *list);
/* Returns the nodes of a job, with a 0 behind them. */
const uint32_t *job_nodes_of(const struct slurm_job *j);
time_t job_submitted(const struct slurm_job *j);

#endif
