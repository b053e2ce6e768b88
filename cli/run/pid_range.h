/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the PIDs for a job's processes. The job takes any PID in its range for its own, so the
 * range should hold no process of this machine, now or soon.
 */
#ifndef MOSIX_CLI_RUN_PID_RANGE_H
#define MOSIX_CLI_RUN_PID_RANGE_H

#include <stdbool.h>

#include "proto/mosix.pb-c.h"

/* Initialises and fills @ret. Returns false if this machine's PIDs are not known. */
bool pid_range_choose(Mosix__PidRange *ret);

#endif
