/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds the reply to "mosixctl explain". requests.c calls it when the job's node has reported. */
#ifndef MOSIX_DAEMON_API_EXPLAIN_H
#define MOSIX_DAEMON_API_EXPLAIN_H

#include "proto/mosix.pb-c.h"

struct job;
struct mosixd;
struct requester;

/*
 * Replies with the reasons why the job cannot move, the decision that would be made now, and past
 * decisions. @j is NULL if the job has ended meanwhile.
 */
void explain_answer(struct mosixd *d, struct job *j, const struct requester *who,
		    const Mosix__GuestCheckResult *m);

#endif
