/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a job within the limits of the process that starts it. */
#ifndef MOSIX_DAEMON_HOME_START_CALLER_LIMITS_H
#define MOSIX_DAEMON_HOME_START_CALLER_LIMITS_H

#include "daemon/home/jobs.h"

int job_apply_caller_limits(const struct client *c, Mosix__JobSpec *spec, struct err *e);

#endif
