/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs counts how much each job reads and writes on each node, and reports that to the daemon
 * once a second. Reads from the kernel's page cache cost nothing and are not seen here. It also
 * tells whether a caller's job is at home.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_JOB_USAGE_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_JOB_USAGE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct chan;
struct peer;

/* Enables counting per job. */
void usage_init(void);
/*
 * Counts bytes. Call it while @pid (in our pid namespace) still waits for its answer, so that its
 * job can still be found.
 */
void usage_count(pid_t pid, struct peer *p, uint64_t bytes_read, uint64_t bytes_written);
/* Counts a request for which the process had to wait for the peer. */
void usage_count_request(pid_t pid, struct peer *p);
/* Returns the job of the process, or 0. */
uint64_t usage_job_of(pid_t pid);
/* Calls @take for the cgroup of each copy on this node, until it returns true. */
void usage_each_job(bool (*take)(const char *cgroup, uint64_t job, void *unused));
/* True if the job of @pid has started on this node, or moved here, within the last @seconds. */
bool usage_job_is_new(pid_t pid, int seconds);
/*
 * Returns true if the process belongs to a job whose home is @node. For pid 0, the kernel, returns
 * true if any such job runs here.
 */
bool usage_is_at_home(pid_t pid, uint32_t node);
/*
 * Sends the daemon the sums since the last report, the peers' status and the number of requests
 * taken from the kernel, if any of them is new. Returns 0 or a negative errno.
 */
int usage_report(struct chan *c);

#endif
