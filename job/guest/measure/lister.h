/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells home which processes the job has, so that each gets a twin there (doc/processes.md). */
#ifndef MOSIX_JOB_GUEST_MEASURE_LISTER_H
#define MOSIX_JOB_GUEST_MEASURE_LISTER_H

#include "job/guest/daemon_connection.h"

/* Call them when the copy has begun to run, and when its init has gone. */
void lister_start(const struct job_copy *copy, struct daemon_connection *daemon);
void lister_stop(void);
/* Looks for changes soon. With @repeats it sends the list even if there are none. */
void lister_look(bool repeats);
/* True if the last list has this process. */
bool lister_has_sent(pid_t pid);

#endif
