/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts and finds the tasks of an array; see task_ranges.h. */
#include "policy/queue/task_ranges.h"

enum { FIRST, LAST, STEP, TRIPLE };

static uint32_t length_of(const uint32_t *range)
{
	return (range[LAST] - range[FIRST]) / range[STEP] + 1;
}

uint32_t task_ranges_count(struct task_ranges r)
{
	uint32_t tasks = 0;

	if (r.count % TRIPLE || r.count / TRIPLE > TASK_RANGES_MAX)
		return 0;
	for (size_t i = 0; i < r.count; i += TRIPLE) {
		const uint32_t *range = r.numbers + i;

		if (range[FIRST] > range[LAST] || range[LAST] > TASK_INDEX_MAX || !range[STEP] ||
		    (i && range[FIRST] <= range[LAST - TRIPLE]))
			return 0;
		tasks += length_of(range);
	}
	return tasks <= TASKS_MAX ? tasks : 0;
}

uint32_t task_ranges_index(struct task_ranges r, uint32_t position)
{
	for (size_t i = 0; i < r.count; i += TRIPLE) {
		const uint32_t *range = r.numbers + i;

		if (position < length_of(range))
			return range[FIRST] + position * range[STEP];
		position -= length_of(range);
	}
	return 0;
}

int64_t task_ranges_position(struct task_ranges r, uint32_t index)
{
	uint32_t before = 0;

	for (size_t i = 0; i < r.count; i += TRIPLE) {
		const uint32_t *range = r.numbers + i;

		if (index >= range[FIRST] && index <= range[LAST] &&
		    (index - range[FIRST]) % range[STEP] == 0)
			return before + (index - range[FIRST]) / range[STEP];
		before += length_of(range);
	}
	return -1;
}
