/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores the records of detached jobs on disk, in /var/lib/mosix/jobs. They survive a reboot or
 * power cut of the home node, so that its jobs on other nodes can continue
 * (daemon/home/job_search.c).
 *
 * A disk task writes them in batches. The records of one job keep their order, but that of a
 * starting job overtakes those of other jobs. The same task saves the records of lost copies.
 */
#ifndef MOSIX_DAEMON_HOME_JOB_STORE_H
#define MOSIX_DAEMON_HOME_JOB_STORE_H

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "common/err.h"

struct mosixd;

/*
 * Reports that @writes records of the job were written, or failed if @r is negative. Returns false
 * if the job keeps waiting for them.
 */
typedef bool job_stored_fn(struct mosixd *d, uint64_t job, unsigned int writes, int r);

int job_store_new(struct mosixd *d, job_stored_fn *stored, struct err *e);
/* Waits until all queued records are written, then frees the store. */
void job_store_free(struct mosixd *d);

/*
 * Queues a record, replacing a queued one of the same job. A failed write is retried until it
 * succeeds. The loop calls stored() after each attempt. Returns a negative errno when out of
 * memory; stored() is then not called.
 */
int job_store_write(struct mosixd *d, uint64_t job, const ProtobufCMessage *record);
void job_store_remove(struct mosixd *d, uint64_t job);

#endif
