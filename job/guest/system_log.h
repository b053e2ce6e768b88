/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives the job its home's system log. The job's /dev/log leads to the guest, which sends the lines
 * home in batches, and repeats each batch until mosix-names has written it. Meanwhile further lines
 * wait in the socket, and a job that fills that waits, as for a slow log.
 *
 * A move carries no lines, so the old copy must be idle before it ends.
 */
#ifndef MOSIX_JOB_GUEST_SYSTEM_LOG_H
#define MOSIX_JOB_GUEST_SYSTEM_LOG_H

#include "job/guest/daemon_connection.h"

/* Starts to listen in the copy's container, if home has a log. Returns 0 or a negative errno. */
int system_log_listen(const struct job_copy *copy, struct daemon_connection *daemon, struct err *e);
void system_log_on_reply(const Mosix__NameLookup *m);
/* True if home has all lines. */
bool system_log_is_idle(void);

#endif
