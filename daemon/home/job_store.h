/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records of detached jobs on disk, in /var/lib/mosix/jobs. They outlive a reboot of the home node
 * and a power cut, so that its jobs on other nodes go on afterwards (daemon/job_recall.h).
 *
 * A disk can keep a writer waiting for seconds. The daemon's loop must never wait, so one thread
 * writes the records, in the order in which they were queued.
 */
#ifndef MOSIX_DAEMON_HOME_JOB_STORE_H
#define MOSIX_DAEMON_HOME_JOB_STORE_H

#include "common/err.h"
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

struct mosixd;

int job_store_new(struct mosixd *d, struct err *e);
/* Waits until everything that was queued is written. */
void job_store_free(struct mosixd *d);

/* Queues a record, in place of one of the same job that still waits. What cannot be written is
 * tried again until it can. job_stored() is called from the loop after each try. Negative: there is
 * no memory, and job_stored() is not called. */
int job_store_write(struct mosixd *d, uint64_t job, const ProtobufCMessage *record);
void job_store_remove(struct mosixd *d, uint64_t job);

/* daemon/home/end.c: so many records of the job have been written, or, if @r is negative, could not
 * be. False: the job waits until they are. */
bool job_stored(struct mosixd *d, uint64_t job, unsigned int writes, int r);

#endif
