/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks what each copy on this node uses, for balancing and the node's sample. The guest reports
 * CPU, memory and local file I/O, mosix-mfs reports the traffic to other nodes' files, and the
 * kernel counts TCP bytes (traffic.c).
 */
#ifndef MOSIX_DAEMON_COPIES_USAGE_H
#define MOSIX_DAEMON_COPIES_USAGE_H

#include <stdint.h>

#include "policy/balance/facts.h"
#include "proto/mosix.pb-c.h"

struct copy;
struct mosixd;

/* The demand that is assumed for a job without samples, in thousandths of a task. */
#define DEMAND_EXPECTED 1000u

/*
 * Describes a copy for the balancer: its job and home, its measured use of CPU, memory, network and
 * files, and its time on this node, which also stands in for its age. policy/balance/facts.h gives
 * the units. Fields that only home or the user knows, such as flags and hints, stay 0.
 */
void copy_usage_facts(struct copy *c, struct job_facts *ret);

/* Returns the TCP bytes that the copy has sent and received so far. */
uint64_t copy_usage_net_bytes(struct copy *c);

/* Adds a report of mosix-mfs to the file traffic of the copies. */
void copies_on_mfs_report(struct mosixd *d, const Mosix__MfsUsage *m);

/*
 * Adds a report of mosix-relay. Traffic with a node draws a copy there as that node's files do, so
 * it counts as file traffic that costs as much time.
 */
void copies_on_relay_report(struct mosixd *d, const Mosix__RelayUsage *m);

#endif
