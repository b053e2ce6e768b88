/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints the JSON of mosixctl ps. */
#ifndef MOSIX_CLI_CTL_ROWS_JOBS_JSON_H
#define MOSIX_CLI_CTL_ROWS_JOBS_JSON_H

#include "cli/ctl/core/ctl.h"

/* @missing lists the nodes that did not answer, or is NULL. Returns the exit status. */
int jobs_json_print(const Mosix__Reply *ps, json_t *missing, bool counts_waiting);

#endif
