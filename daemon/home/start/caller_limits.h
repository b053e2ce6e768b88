/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a job within the limits of the process that starts it. */
#ifndef MOSIX_DAEMON_HOME_START_CALLER_LIMITS_H
#define MOSIX_DAEMON_HOME_START_CALLER_LIMITS_H

#include "daemon/home/jobs.h"

/* Replaces the scheduling in the spec of @m. Call it first: the next one notices a reused PID. */
int job_take_scheduling(const struct client *c, Mosix__JobStart *m, struct err *e);
int job_apply_caller_limits(const struct client *c, Mosix__JobSpec *spec, struct err *e);
/* Describes a local client for another node. Returns NULL on failure; the caller frees the rest. */
Mosix__Caller *caller_describe(const struct client *c, const char *confinement);

#endif
