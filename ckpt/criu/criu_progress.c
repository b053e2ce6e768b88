/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides from criu's CPU time whether it is making progress. See criu_progress.h. */
#include "ckpt/criu/criu_progress.h"

#define REPORTS_MAX 120u
#define BUSY_USEC (CRIU_PROGRESS_MS * 1000 / 100)

bool criu_progress_sample(struct criu_progress *p, int64_t now_ms, uint64_t used_usec)
{
	uint64_t before = p->used_usec;
	bool first = !p->sampled_ms;

	if (now_ms - p->sampled_ms < CRIU_PROGRESS_MS)
		return false;
	p->sampled_ms = now_ms;
	p->used_usec = used_usec;
	if (first || used_usec < before + BUSY_USEC || p->reports >= REPORTS_MAX)
		return false;
	p->reports++;
	return true;
}
