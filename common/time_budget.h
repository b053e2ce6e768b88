/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits the share of its time that a process spends on work which a job can cause at will. */
#ifndef MOSIX_COMMON_TIME_BUDGET_H
#define MOSIX_COMMON_TIME_BUDGET_H

#include <stdint.h>
#include <sys/param.h>

#include "common/clock.h"

#define TIME_BUDGET_SAVED_USEC 1000000 /* unused time counts for this long */

struct time_budget {
	int64_t free_at_usec; /* by clock_usec(); starts as 0 */
};

/* Books @usec of work, which is to take at most the fraction 1/@share of the time. */
static inline void time_budget_spend(struct time_budget *b, int64_t usec, unsigned int share)
{
	const int64_t earliest = clock_usec() - TIME_BUDGET_SAVED_USEC;

	b->free_at_usec = MAX(b->free_at_usec, earliest) + usec * share;
}

/* Returns the microseconds until more work may be done, or 0. */
static inline int64_t time_budget_wait(const struct time_budget *b)
{
	const int64_t now = clock_usec();

	return MAX(b->free_at_usec - now, 0);
}

#endif
