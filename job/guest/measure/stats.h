/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports the job's usage to mosixd: about once a second while the job is active, and ever more
 * rarely while it is idle, because there may be many idle jobs. The daemon tells the guest when the
 * job seems busy again. An inspector (inspector.h) takes the samples, and keeps their history.
 */
#ifndef MOSIX_JOB_GUEST_MEASURE_STATS_H
#define MOSIX_JOB_GUEST_MEASURE_STATS_H

#include "job/guest/daemon_connection.h"
#include "job/guest/measure/probes.h"
#include "job/guest/tether/tether.h"

struct stats;

struct stats *stats_new(const struct job_copy *copy, struct daemon_connection *daemon,
			struct probes *probes, struct tether *tether);
void stats_start(struct stats *s);
void stats_stop(struct stats *s);
/* Schedules a report at once. */
void stats_soon(struct stats *s);
/* Reports the CPU time without a sample. Home adds it to the job's total when a move commits. */
void stats_send_cpu(const struct stats *s);
/* Returns to frequent reports, because the daemon says that the job seems busy. */
void stats_wake(struct stats *s);
/* Makes the next samples search for a stop that hangs in vfork(), even if the job is busy. */
void stats_suspect_stop(struct stats *s);
void stats_net(struct stats *s, const Mosix__GuestNet *m);
/* These raise and return the most bytes of memory that the job is known to have used. */
void stats_note_rss(struct stats *s, uint64_t bytes);
uint64_t stats_max_rss(const struct stats *s);

#endif
