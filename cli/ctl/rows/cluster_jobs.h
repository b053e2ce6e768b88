/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the jobs of all nodes, for mosixctl ps --cluster. */
#ifndef MOSIX_CLI_CTL_ROWS_CLUSTER_JOBS_H
#define MOSIX_CLI_CTL_ROWS_CLUSTER_JOBS_H

#include "cli/ctl/core/ctl.h"

/* Prints that the jobs of @n are missing, and adds it to the JSON array @missing. */
void ctl_note_missing(json_t *missing, const Mosix__NodeRow *n, const char *why);
/* Returns the exit status for the list @ps: it fails if it lacks jobs that were asked for. */
int ctl_list_status(const struct ctl *ctl, const Mosix__Reply *ps, const json_t *missing);
/*
 * Sends @q to each node and merges the replies. Prints the nodes that did not answer and adds
 * them to the JSON array @missing. Returns 0 or an exit status.
 */
int ctl_cluster_jobs(struct ctl *ctl, const Mosix__Request *q, json_t *missing, Mosix__Reply **ret);

#endif
