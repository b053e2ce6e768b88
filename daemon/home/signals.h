/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delivers the signals that do not go over the job link. */
#ifndef MOSIX_DAEMON_HOME_SIGNALS_H
#define MOSIX_DAEMON_HOME_SIGNALS_H

#include "daemon/home/jobs.h"

/*
 * Queues a signal, which arrives exactly once if the job lives. SIGKILL ends a job whose node is
 * dead. Returns 0, or a negative errno with @e set.
 */
int job_signal(struct job *j, uint32_t signal, struct err *e);
/* The same for the job's process @pid. Returns a negative errno if it is to be tried again. */
int job_signal_process(struct job *j, uint32_t pid, uint32_t signal);
/* Likewise sends SIGTERM to all processes of the job. Deputies among them pass it on. */
int job_terminate_all(struct job *j, struct err *e);
int jobs_on_signal_ack(struct mosixd *d, uint32_t from, Mosix__GuestSignal *m);
/* Serves OP_ABANDON (saved/former_job.h), at the former home and on any other node. */
void jobs_on_abandon(struct mosixd *d, uint32_t from, const Mosix__Request *m, uint32_t uid);

#endif
