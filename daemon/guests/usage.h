/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks what each copy on this node uses: CPU and memory as its guest reports them, files as
 * mosix-mfs does, and TCP bytes as the kernel does. Balancing reads the result.
 */
#ifndef MOSIX_DAEMON_GUESTS_USAGE_H
#define MOSIX_DAEMON_GUESTS_USAGE_H

#include <stdint.h>

#include "policy/balance/facts.h"
#include "proto/mosix.pb-c.h"

struct guest;
struct mosixd;

/* What is expected of a job of which nothing is known, in 1/1000 tasks. */
#define DEMAND_EXPECTED 1000u

/* A copy that runs here: job, home, demand, used, memory, growth, copyable, written, net_rate,
 * files and here_ms; what only home or a user knows stays 0 (age_ms: here_ms). */
void sample_job(struct guest *g, struct job_facts *ret);

/* TCP bytes that it sent and received so far. */
uint64_t sample_job_net_bytes(struct guest *g);

/* From the parts that hear of it. */
void sample_guest_stats(struct guest *g, const Mosix__GuestStats *m);
void sample_guest_gone(struct guest *g);
void sample_mfs_usage(struct mosixd *d, const Mosix__MfsUsage *m);

#endif
