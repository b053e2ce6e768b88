/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles what a job's copy reports to home. Each function returns a negative errno if the message
 * is invalid.
 */
#ifndef MOSIX_DAEMON_HOME_REPORTS_H
#define MOSIX_DAEMON_HOME_REPORTS_H

#include "daemon/home/jobs.h"

int jobs_on_start_result(struct mosixd *d, uint32_t from, Mosix__GuestStartResult *m);
int jobs_on_exited(struct mosixd *d, uint32_t from, Mosix__GuestExited *m);
int jobs_on_stats(struct mosixd *d, uint32_t from, Mosix__GuestStats *m);

/*
 * A job's end waits for its parts, its children, its notices and its twins. Its node keeps the
 * report meanwhile. The module that has delayed the end calls this when its wait is over.
 */
void job_retry_end(struct job *j);

#endif
