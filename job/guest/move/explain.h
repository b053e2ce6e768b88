/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells mosixctl explain why the job cannot move. One search runs at a time. It serves the requests
 * that came before it began, so no answer is older than its request.
 */
#ifndef MOSIX_JOB_GUEST_MOVE_EXPLAIN_H
#define MOSIX_JOB_GUEST_MOVE_EXPLAIN_H

#include "job/container/stdio_ends.h"
#include "job/guest/daemon_connection.h"

struct explain;

struct explain *explain_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    const struct stdio *stdio);
void explain_request(struct explain *x, const Mosix__GuestCheckRequest *m);
/* A move must wait while this is true: its checks would find the inspector at the job's files. */
bool explain_is_busy(const struct explain *x);
/* Tells those who wait for an answer that the job is gone. */
void explain_stop(struct explain *x);

#endif
