/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the tasks of a step. srun has one child for each node: a *shepherd*, which is the parent of
 * that node's tasks and holds all their descendants. On a further node it is srun again, behind
 * mosix-rsh. A signal for srun reaches all processes of the step, and none outlives it.
 */
#ifndef MOSIX_CLI_SLURM_STEP_H
#define MOSIX_CLI_SLURM_STEP_H

#include "cli/slurm/job_options.h"
#include "cli/slurm/wrapper.h"

#define STEP_NODE_TASKS WRAPPER_PREFIX "NODE_TASKS" /* makes srun a shepherd */

struct step {
	const struct job_options *options;
	char **argv;    /* of srun */
	char **program; /* the end of that */
};

struct step_node {
	struct name_facts facts; /* of its first task */
	uint32_t tasks;
	bool is_remote;
};

/* Both return the highest status of the tasks. The step's variables must be set. */
int step_run(const struct step *s, const struct step_node *nodes, uint32_t count);
int step_run_shepherd(const struct step *s);

#endif
