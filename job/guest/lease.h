/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's side of the lease. Home restores a job with --recover when its node seems dead, but
 * perhaps only the link or mosixd has failed. So a copy away from home runs only while it holds a
 * lease, and home waits until the last lease has ended.
 *
 * A lease counts from the request, so a late grant gives no extra time. A keeper (keeper.h) stops
 * the job if the guest dies or hangs.
 */
#ifndef MOSIX_JOB_GUEST_LEASE_H
#define MOSIX_JOB_GUEST_LEASE_H

#include "job/guest/daemon_connection.h"

struct lease;

/* Called each second without a lease, just before the job is frozen anew. */
typedef void lease_expired_fn(void *arg);

struct lease *lease_new(const struct job_copy *copy, struct daemon_connection *daemon,
			lease_expired_fn *on_expired, void *arg);
/*
 * Starts renewing the lease, if the job needs one. The lease of a job that is still @frozen starts
 * expired, and the first grant thaws the job.
 */
void lease_start(struct lease *l, bool frozen);
void lease_granted(struct lease *l, const Mosix__Lease *m);
/* Nobody may thaw the job while this is true. */
bool lease_is_expired(const struct lease *l);
/* Ends the keeper. Call it when the job's processes are gone. */
void lease_end(struct lease *l);

#endif
