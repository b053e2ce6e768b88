/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which job reads and writes how much of whose files: counted here, told to the daemon once a
 * second. What the kernel has in its pages does not come here and costs nothing.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_JOB_USAGE_H
#define MOSIX_MFSFUSE_CLIENT_JOB_USAGE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct chan;
struct peer;

/* Without it nothing is counted. */
void usage_init(void);
/* @pid, as seen here, waits for its answer, so that it is still known whose it is. */
void usage_count(pid_t pid, struct peer *p, uint64_t bytes_read, uint64_t bytes_written);
/* The process has to wait for the peer. */
void usage_count_request(pid_t pid, struct peer *p);
/* Does the process belong to a job whose home is @node? 0 is the kernel: is there such a job here?
 */
bool usage_is_at_home(pid_t pid, uint32_t node);
/* Tells the sums since the last time, and whether requests were taken from the kernel, if there is
 * anything to tell. 0 or negative. */
int usage_tell(struct chan *c);

#endif
