/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells deputies (mosix-run) what becomes of their jobs. deputy_requests.h handles what they send.
 */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_DEPUTY_H
#define MOSIX_DAEMON_HOME_DEPUTY_DEPUTY_H

#include <stdint.h>

struct client;
struct job;

/* Makes @c the connection of the job's deputy, and closes any earlier one. */
void deputy_attach(struct job *j, struct client *c);
/* Notes that the connection has closed. The deputy itself may live on and reconnect. */
void deputy_detach(struct job *j, struct client *c);
/* Sends JobStartResult. @status is 0 if the job runs, else the exit status, and @text says why. */
void job_send_start_result(struct job *j, uint32_t status, const char *text);
void job_send_ended(struct job *j);
void deputy_send_moved(struct job *j);
/* Sends what the deputy of a parked job must know, and @text for the user unless it is NULL. */
void deputy_send_parked(const struct job *j, const char *text);
/*
 * Has the deputy, if one is connected, print @text. A detached job keeps it (ended/notices.h). The
 * notice of a part goes to its job.
 */
void deputy_send_notice(struct job *j, const char *text);
/* These answer the JobStart with that @serial, which has led to no running job. @c may be NULL. */
void deputy_refuse(struct client *c, uint64_t serial, const char *text);
void deputy_send_waits(struct client *c, uint64_t job, uint64_t serial, bool has_turn);
/* Answers a deputy that comes back to @job, which home does not know; 0 = it has no number yet. */
void deputy_refuse_hello(struct client *c, uint64_t job);

#endif
