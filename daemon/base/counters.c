/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets up the daemon's counters and fills their histograms (counters.h). */
#include "daemon/base/counters.h"

#include <stddef.h>

const char *const job_result_names[JOB_RESULTS] = {"done", "failed", "killed", "timeout", "lost"};

void counters_init(struct counters *c)
{
	static const double seconds[HISTOGRAM_BUCKETS - 1] = {0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
							      1,    2.5,   5,    10,  30};
	static const double waits[HISTOGRAM_BUCKETS - 1] = {0.1,  1,     10,    60,    300,   900,
							    3600, 10800, 28800, 86400, 604800};

	*c = (struct counters){.move_duration.bounds = seconds,
			       .move_downtime.bounds = seconds,
			       .queue_wait.bounds = waits};
}

void histogram_add(struct histogram *h, double seconds)
{
	size_t i = 0;

	while (i < HISTOGRAM_BUCKETS - 1 && seconds > h->bounds[i])
		i++;
	h->count[i]++;
	h->sum += seconds;
}
