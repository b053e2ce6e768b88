/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warns a job's user of what only its home can see. Each warning comes once for a job. */
#ifndef MOSIX_DAEMON_HOME_WARNINGS_H
#define MOSIX_DAEMON_HOME_WARNINGS_H

#include "daemon/home/jobs.h"

/* Warns if @j runs on a node whose clock differs from ours. */
void warnings_check_clock(struct job *j);

#endif
