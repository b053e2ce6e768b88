/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Translates the options of sbatch or srun into a job of the queue, and starts that. */
#ifndef MOSIX_CLI_SLURM_SUBMISSION_H
#define MOSIX_CLI_SLURM_SUBMISSION_H

#include "cli/run/command/options.h"
#include "cli/slurm/job_options.h"

/* Also gives our environment the variables that are known before the job starts. */
struct run_opts submission_prepare(const struct job_options *o, const char *default_name);
/* Runs the wrapper with @argv. Returns the number of a detached job; else exits as the job does. */
uint64_t submission_start(struct run_opts *run, int argc, char **argv);

/* Spreads @tasks evenly over @nodes. Returns the share of the node with the index @i. */
static inline uint32_t tasks_on_node(uint32_t tasks, uint32_t nodes, uint32_t i)
{
	return tasks / nodes + (i < tasks % nodes);
}

/* Returns those shares as Slurm writes them: "2(x3),1". */
const char *tasks_per_node_text(uint32_t tasks, uint32_t nodes);

#endif
