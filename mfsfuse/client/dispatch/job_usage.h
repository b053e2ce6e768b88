/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs counts how much each job reads and writes on each node, and reports that to the daemon
 * once a second. Reads from the kernel's page cache cost nothing and are not seen here.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_JOB_USAGE_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_JOB_USAGE_H

#include <stdint.h>
#include <sys/types.h>

struct chan;
struct peer;

/*
 * Counts bytes. Call it while @pid (in our pid namespace) still waits for its answer, so that its
 * job can still be found.
 */
void usage_count(pid_t pid, struct peer *p, uint64_t bytes_read, uint64_t bytes_written);
/* Counts a request for which the process had to wait for the peer. */
void usage_count_request(pid_t pid, struct peer *p);
/*
 * Sends the daemon the sums since the last report, the peers' status and the number of requests
 * taken from each mount, if any of them is new. Returns 0 or a negative errno.
 */
int usage_report(struct chan *c, uint64_t fetched, uint64_t sealed_fetched);

#endif
