/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The indexes of an array's tasks, as triples of first index, last index and step. The ranges rise
 * and do not overlap. A task's position counts the tasks before it.
 */
#ifndef MOSIX_POLICY_QUEUE_TASK_RANGES_H
#define MOSIX_POLICY_QUEUE_TASK_RANGES_H

#include <stddef.h>
#include <stdint.h>

#define TASKS_MAX 200000u
#define TASK_INDEX_MAX 4000000u
#define TASK_RANGES_MAX 1000u

struct task_ranges {
	const uint32_t *numbers;
	size_t count; /* of the numbers */
};

/* Returns the number of tasks, or 0 if @r is invalid or beyond a limit. Only this checks @r. */
uint32_t task_ranges_count(struct task_ranges r);
uint32_t task_ranges_index(struct task_ranges r, uint32_t position);
/* Returns -1 if no task has that index. */
int64_t task_ranges_position(struct task_ranges r, uint32_t index);

#endif
