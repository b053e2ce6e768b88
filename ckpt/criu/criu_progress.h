/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the worker report progress while criu is silent. criu sends nothing while it saves or
 * restores processes, and with thousands of them that takes longer than a move's timeout. So its
 * use of CPU time counts as progress.
 */
#ifndef MOSIX_CKPT_CRIU_CRIU_PROGRESS_H
#define MOSIX_CKPT_CRIU_CRIU_PROGRESS_H

#include <stdint.h>

#define CRIU_PROGRESS_MS 5000

struct criu_progress {
	int64_t sampled_ms;   /* time of the last sample; 0 = none yet */
	uint64_t used_usec;   /* criu's CPU time at that sample */
	unsigned int reports; /* samples that have counted as progress */
};

/*
 * Takes a sample of criu's total CPU time, @used_usec, at most once per CRIU_PROGRESS_MS. Returns
 * true if criu has used at least 1 % of that interval since the last sample. Returns true for at
 * most ten minutes in all, because criu may never finish.
 */
bool criu_progress_sample(struct criu_progress *p, int64_t now_ms, uint64_t used_usec);

#endif
