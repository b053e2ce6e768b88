/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the CPUs that new jobs can use; see capacity.h. */
#include "cli/base/capacity.h"

#include <sys/param.h>

#include "policy/balance/facts.h"

/* One computes while the other starts, or waits for its files. */
#define TASKS_PER_CPU 2u

uint32_t capacity_cpus(const Mosix__NodeRow *row)
{
	const uint32_t closed = row->self ? NODE_DRAINING : NODE_DRAINING | NODE_NO_GUESTS;

	if (!row->up || (row->load && row->load->flags & closed))
		return 0;
	if (row->load && row->load->cpus)
		return (row->load->cpus - 1) / 1000 + 1;
	return row->info ? row->info->cpus : 0;
}

unsigned int capacity_tasks(uint64_t cpus)
{
	if (!cpus)
		return TASKS_PER_CPU;
	return TASKS_PER_CPU * (unsigned int)MIN(cpus, CAPACITY_TASKS_MAX / TASKS_PER_CPU);
}
