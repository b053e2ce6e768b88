/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Acts on the end of each job of this home, exactly once: adds its use to the sums that `mosixctl
 * usage` shows, and makes its --on-end command due. One entry of a ledger records both.
 */
#ifndef MOSIX_DAEMON_ACCOUNTS_ACCOUNTS_H
#define MOSIX_DAEMON_ACCOUNTS_ACCOUNTS_H

#include "daemon/cluster/requester.h"
#include "daemon/home/jobs.h"

/* Reads the ledger. Call it between jobs_new() and jobs_recover(). */
int accounts_new(struct mosixd *d, struct err *e);
/* Call it before jobs_free(). */
void accounts_free(struct mosixd *d);
/* Answers OP_USAGE. @query may be NULL. */
void accounts_report(struct mosixd *d, const struct requester *who, const Mosix__UsageQuery *query);

/* Forgets the --on-end commands of @uid that have no job yet. */
void accounts_drop_commands(uint32_t uid);

/* For subscriptions.c */
void accounts_job_ended(struct job *j);
void accounts_job_recorded(struct job *j);
extern const struct subscriptions accounts_subscriptions;

#endif
