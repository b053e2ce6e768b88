/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and stops the home side of the daemon. */
#ifndef MOSIX_DAEMON_HOME_STARTUP_H
#define MOSIX_DAEMON_HOME_STARTUP_H

#include "daemon/home/jobs.h"

/* Creates the table and loads the jobs from the journal and from disk. */
int jobs_new(struct mosixd *d, struct err *e);
/* Resumes the loaded jobs: publishes their unfinished moves and looks for their deputies. */
void jobs_recover(struct mosixd *d);
void jobs_free(struct mosixd *d);

#endif
