/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How jobs have ended: for mosixctl ps --ended and wait. */
#ifndef MOSIX_CLI_CTL_ENDED_JOBS_H
#define MOSIX_CLI_CTL_ENDED_JOBS_H

#include "cli/ctl/ctl.h"

/* What a shell would have in $?; 125: the job is lost. */
int ended_exit_status(const Mosix__JobRow *row);
json_t *ended_json(const Mosix__JobRow *row);

#endif
