/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets up and drops the path of the job link between deputy and guest. */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_JOB_LINK_H
#define MOSIX_DAEMON_HOME_DEPUTY_JOB_LINK_H

#include "daemon/cluster/dispatch.h"
#include "daemon/home/jobs.h"

/* Sets up the job link if deputy and guest are both reachable and it has no path yet. */
void job_link_update(struct job *j);
/* Tells deputy and guest that the path of the job link is gone. */
void job_link_down(struct job *j);
int jobs_on_link(struct mosixd *d, uint32_t from, const struct raw_message *m);
int jobs_on_link_down(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);

#endif
