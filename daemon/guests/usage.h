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

/* The demand that is assumed for a job without samples, in thousandths of a task. */
#define DEMAND_EXPECTED 1000u

/*
 * Fills in job, home, demand, used, memory, growth, copyable, written, net_rate, files and here_ms
 * for a copy, and sets age_ms to here_ms. Fields that only home or the user knows stay 0.
 */
void guest_usage_facts(struct guest *g, struct job_facts *ret);

/* Returns the TCP bytes that the copy has sent and received so far. */
uint64_t guest_usage_net_bytes(struct guest *g);

/* Adds a report of mosix-mfs to the file traffic of the copies. */
void guest_usage_on_mfs_report(struct mosixd *d, const Mosix__MfsUsage *m);

#endif
