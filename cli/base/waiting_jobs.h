/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fetches the waiting jobs. A plain reply to OP_PS only counts them; they come in pages. */
#ifndef MOSIX_CLI_BASE_WAITING_JOBS_H
#define MOSIX_CLI_BASE_WAITING_JOBS_H

#include "cli/base/daemon_client.h"

bool job_is_waiting(const Mosix__JobRow *row);
bool job_is_parked(const Mosix__JobRow *row);

/* Like client_ask() for the OP_PS @q, but up to @max waiting jobs follow the others. */
int waiting_jobs_ask(struct chan *c, const Mosix__Request *q, size_t max, Mosix__Reply **ret,
		     struct err *e);

/* Of the first @max jobs of @from, moves those to @to that it lacks. Returns 0 or -ENOMEM. */
int waiting_jobs_merge(Mosix__Reply *to, Mosix__Reply *from, size_t max);

#endif
