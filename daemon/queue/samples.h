/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shrinks the requests of waiting jobs. Most of a request is its environment, which hardly differs
 * among the jobs of one night. So a job keeps only its difference from a sample: an earlier request
 * of the same user, without the arguments.
 */
#ifndef MOSIX_DAEMON_QUEUE_SAMPLES_H
#define MOSIX_DAEMON_QUEUE_SAMPLES_H

#include "daemon/journal.pb-c.h"
#include "proto/mosix.pb-c.h"

struct sample_request;

/* The samples of one user; starts zeroed. */
struct samples {
	struct sample_request *table; /* the oldest first */
	size_t bytes;
};

/*
 * Sets the sample and the difference of @job, and holds that sample. Sets *@ret_new to a sample
 * that is new, or to NULL. Returns 0 or -ENOMEM.
 */
int samples_shrink(struct samples *s, const Mosix__JobStart *m, Mosix__WaitingJob *job,
		   Mosix__SampleRequest **ret_new);
/* Returns the request of @job, or NULL if it is damaged or memory runs out. */
Mosix__JobStart *samples_expand(const struct samples *s, const Mosix__WaitingJob *job);

/* Takes a sample from the disk. It stays until the last hold ends, or until samples_sweep(). */
void samples_take(struct samples *s, Mosix__SampleRequest *record);
void samples_hold(struct samples *s, uint64_t number);
void samples_release(struct samples *s, uint64_t number);
/* Drops the samples that no job holds. */
void samples_sweep(struct samples *s);
void samples_visit(const struct samples *s, void (*visit)(Mosix__SampleRequest *record));

#endif
