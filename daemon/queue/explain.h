/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers mosixctl explain for waiting and parked jobs: what each waits for, and who is ahead. */
#ifndef MOSIX_DAEMON_QUEUE_EXPLAIN_H
#define MOSIX_DAEMON_QUEUE_EXPLAIN_H

#include "daemon/cluster/requester.h"

struct job;
struct waiting_job;

void explain_waiting(struct mosixd *d, const struct requester *who, const struct waiting_job *w);
/* Returns only the word of Waiting.reason, and is much faster. */
const char *explain_reason(struct mosixd *d, const struct waiting_job *w);
void explain_parked(const struct job *j, const struct requester *who);

#endif
