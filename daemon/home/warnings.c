/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares clocks; see warnings.h. */
#include "daemon/home/warnings.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "common/job_id.h"
#include "common/log.h"
#include "common/safe_text.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"

#define SKEW_MS 2000

/* A family gets one warning, not one for each of its children. So does a job with parts. */
void warnings_check_clock(struct job *j)
{
	const struct node *n = job_runs(j) ? nodes_find(j->d, j->copy.node) : NULL;
	struct job *told = job_freezes_with(j) ? jobs_find(j->d, job_freezes_with(j)) : j;
	char text[ERR_MAX];

	if (!n || !told || told->warned.of_clock || MAX(n->ahead_ms, n->behind_ms) < SKEW_MS)
		return;
	told->warned.of_clock = true;
	snprintf(text, sizeof(text),
		 "the job runs on %s, whose clock is %" PRId64 " s %s that of its home, so it "
		 "misjudges the age of files; synchronise the clocks, or run the job with -h",
		 node_title(j->d, n->number), (MAX(n->ahead_ms, n->behind_ms) - 500) / 1000 + 1,
		 n->ahead_ms > n->behind_ms ? "ahead of" : "behind");
	log_warn("Job %s: %s", jobid_str(told->id).s, text_make_safe(text));
	deputy_send_notice(told, text);
}
