/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Weighs exchanges and bytes against CPU time; see talk.h. */
#include "policy/family/talk.h"

#define TURN_MS 1 /* of CPU time that pay for one exchange */
#define CALLS_PER_MS 20
#define BYTES_PER_MS 100000
#define IDLE_SHARE 20 /* talk that fills less of the time is only a heartbeat */
/* A worker may get its data in one long transfer, and compute for hours afterwards. */
#define SCORE_OF_TURNS 10
#define SCORE_OF_BYTES 1
#define SCORE_MAX 20

static bool outweighs(uint64_t talk_ms, const struct talk_period *p, uint64_t cpu_ms)
{
	return talk_ms > cpu_ms && talk_ms > p->ms / IDLE_SHARE;
}

bool talk_is_too_much(unsigned int *score, const struct talk_period *p, uint64_t cpu_ms)
{
	if (outweighs(p->turns * TURN_MS + p->held_calls / CALLS_PER_MS, p, cpu_ms))
		*score += SCORE_OF_TURNS;
	else if (outweighs(p->bytes / BYTES_PER_MS, p, cpu_ms))
		*score += SCORE_OF_BYTES;
	else
		*score = 0;
	return *score >= SCORE_MAX;
}
