/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes how a job has ended, for mosixctl ps --ended, wait and explain. */
#ifndef MOSIX_CLI_CTL_ROWS_ENDED_JOBS_H
#define MOSIX_CLI_CTL_ROWS_ENDED_JOBS_H

#include "cli/ctl/core/ctl.h"

/* Returns the status that a shell would have in $?, or 125 if the job is lost. */
int ended_exit_status(const Mosix__JobRow *row);
json_t *ended_json(const Mosix__JobRow *row);
/* True if the job is lost, or has failed for the reason in row->problem. */
bool ended_has_problem(const Mosix__JobRow *row);
/* Returns a line that mosix-run would have printed beside that problem, or NULL after the last. */
const char *ended_notice_at(const Mosix__JobRow *row, size_t index);
json_t *ended_notices_json(const Mosix__JobRow *row);

/* Runs ps --ended. */
int ctl_ps_ended(struct ctl *ctl);

#endif
