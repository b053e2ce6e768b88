/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides whether a job on another node talks so much through its deputy that it should be home. */
#ifndef MOSIX_POLICY_FAMILY_TALK_H
#define MOSIX_POLICY_FAMILY_TALK_H

#include <stdint.h>

#define TALK_PERIOD_MS 500 /* at least */

struct talk_period {
	uint64_t ms;
	uint64_t bytes;      /* through its sockets */
	uint64_t turns;      /* how often it has written after it had got input */
	uint64_t held_calls; /* that its tether has held only for their descriptor's number */
};

/* *@score starts at 0, and remembers the periods before. The job has used @cpu_ms in this one. */
bool talk_is_too_much(unsigned int *score, const struct talk_period *p, uint64_t cpu_ms);

#endif
