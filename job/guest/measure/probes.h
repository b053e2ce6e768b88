/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures now and then how fast a large job writes its memory (ckpt/memory/write_rate.h), and how
 * many files a job opens at home (open_rate.h). Inspectors do it (inspector.h). A third one
 * completes a stop that hangs in vfork() (stopped_vfork.h).
 */
#ifndef MOSIX_JOB_GUEST_MEASURE_PROBES_H
#define MOSIX_JOB_GUEST_MEASURE_PROBES_H

#include "job/container/usage.h"
#include "job/guest/job_copy.h"

struct probes;

struct probes *probes_new(const struct job_copy *copy);
/* Starts the probes that are due for a job with the usage @n. */
void probes_start(struct probes *p, const struct usage_numbers *n, bool has_stopped_vfork);
/* Stops those that measure; the one that completes a stop goes on. */
void probes_stop_measuring(struct probes *p);
/* A move must wait while this is true. */
bool probes_is_tracing(const struct probes *p);
/* Adds the last results to @m. */
void probes_report(const struct probes *p, Mosix__GuestStats *m);

#endif
