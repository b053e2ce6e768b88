/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends home's orders to the node of a job's copy. An order is lost while the link is down, so home
 * repeats it at the next contact.
 */
#ifndef MOSIX_DAEMON_HOME_ORDERS_H
#define MOSIX_DAEMON_HOME_ORDERS_H

#include "daemon/home/jobs.h"

/* Lets @node forget how that copy has ended. */
void jobs_send_ack(struct mosixd *d, uint32_t node, uint64_t job, uint32_t gen);
void jobs_send_kill(struct mosixd *d, uint32_t node, uint64_t job, uint32_t gen);
void job_send_kill(struct job *j);
/* Resends the signals that the copy has not acknowledged. */
void job_send_signals(struct job *j);
/*
 * Stops the job because its deputy has stopped; the deputy itself continues it. The copy confirms
 * each new @id. Returns false if no order was sent.
 */
bool job_send_deputy_stop(struct job *j, uint64_t id);
/* Call it each second. It finds the stops that a hold has missed (deputy/holds.h). */
void job_forward_deputy_stop(struct job *j);
/* Call it for each signal of the user. A deputy may learn of a stop only after the SIGCONT. */
void job_note_stop_or_cont(struct job *j, uint32_t signal);
bool job_has_stopped_deputy(const struct job *j);
/* Sends it SIGCONT. Returns false if the job has no deputy. */
bool job_wake_deputy(const struct job *j, bool continues_job);
/* Sends the job's settings (GuestSettings) to the node where it runs. */
void job_send_settings(const struct job *j);
/* Resends the settings of all jobs to their nodes. Call it when "mosixctl stay" changes. */
void jobs_send_settings(struct mosixd *d);
/* Thaws a frozen job just before a move. The end of the move freezes it again. */
void job_thaw_to_move(const struct job *j);

#endif
