/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The half of the served /proc that asks mosix-names at home (job/names/processes.h). Nothing is
 * cached, and a request waits as long as home does not answer.
 */
#ifndef MOSIX_JOB_GUEST_PROC_OF_HOME_H
#define MOSIX_JOB_GUEST_PROC_OF_HOME_H

#include "job/guest/daemon_connection.h"

/* Each message of the socket @requests is a struct passed_request of the FUSE @device. */
void of_home_start(const struct job_copy *copy, struct daemon_connection *daemon, int device,
		   int requests);
void of_home_on_reply(const Mosix__NameLookup *m);
/* Returns true if the frozen job has no such file or listing open, and so may leave. */
bool of_home_lets_go(struct err *why);
/* True if it is in the middle of a look, as ps is, and so will soon close them. */
bool of_home_will_let_go(void);
/* Fails all requests from now on. Call it when the job has got SIGKILL. */
void of_home_end(void);

#endif
