/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the indexes of an array as people type them: 1-100:2,200%20 */
#ifndef MOSIX_CLI_BASE_TASK_LIST_H
#define MOSIX_CLI_BASE_TASK_LIST_H

#include "common/err.h"
#include "policy/queue/task_ranges.h"
#include "proto/mosix.pb-c.h"

struct task_list {
	Mosix__TaskArray message; /* points to the numbers */
	uint32_t numbers[3 * TASK_RANGES_MAX];
};

/* The ranges may come in any order, and overlap. Returns 0, or a negative errno with @e set. */
int task_list_parse(struct task_list *ret, const char *text, struct err *e);

static inline struct task_ranges task_list_ranges(const Mosix__TaskArray *a)
{
	return (struct task_ranges){a->ranges, a->n_ranges};
}

#endif
