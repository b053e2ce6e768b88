/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Passes the jobs' lists of processes to mosix-twins, and the signals that their twins get to the
 * jobs (doc/processes.md). That helper starts with the first list, and outlives mosixd.
 */
#ifndef MOSIX_DAEMON_HOME_TWINS_H
#define MOSIX_DAEMON_HOME_TWINS_H

#include "daemon/home/jobs.h"

/* Call this when the jobs are loaded. It connects to the helper of an earlier daemon. */
void twins_start(struct mosixd *d);
void twins_stop(struct mosixd *d);

/* Handles MSG_PROCESS_LIST. */
int twins_on_list(struct mosixd *d, uint32_t from, Mosix__ProcessList *m);
/* Returns the other job of the same user that has the real process, or NULL. */
const struct job *twins_find_job(const struct job *asker, uint32_t pid);
/* Asks again for a list that came before home knew the copy, as after a reboot. */
void twins_catch_up(struct job *j);
/*
 * Returns true if the job still has twins. They end first, so that nobody who has waited for the
 * job finds one.
 */
bool twins_delay_end(struct job *j, const Mosix__GuestExited *m);
/* Ends the job's twins without waiting. */
void twins_remove(struct job *j);

#endif
