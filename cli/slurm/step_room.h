/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Divides a job's CPUs among its steps, so that `srun ... &` in a loop runs no more at once than
 * the job has.
 */
#ifndef MOSIX_CLI_SLURM_STEP_ROOM_H
#define MOSIX_CLI_SLURM_STEP_ROOM_H

#include <stdint.h>

struct step_need {
	uint32_t job_nodes, node_cpus; /* what the job has */
	const bool *allowed;           /* for each of its nodes; at least @nodes are true */
	uint32_t nodes, tasks, task_cpus;
	bool overlaps; /* it takes no CPUs from other steps */
};

/*
 * Waits for room, and takes it. Stores the indexes of the step's nodes in @ret_nodes,
 * and returns the step's number.
 */
uint32_t step_room_take(const struct step_need *need, uint32_t *ret_nodes);
/* The room of a step that was killed is free too. */
void step_room_leave(void);

#endif
