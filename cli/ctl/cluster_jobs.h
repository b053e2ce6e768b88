/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The jobs of all nodes, for mosixctl ps --cluster. */
#ifndef MOSIX_CLI_CTL_CLUSTER_JOBS_H
#define MOSIX_CLI_CTL_CLUSTER_JOBS_H

#include "cli/ctl/ctl.h"

/* True if the node can be asked, though there may be no link to it now. */
bool ctl_can_answer(const Mosix__NodeRow *n);
/* Asks each node that is alive. Says which did not answer, and adds those to the array @missing. 0,
 * or the exit status. */
int ctl_cluster_jobs(struct ctl *ctl, const Mosix__Request *q, json_t *missing, Mosix__Reply **ret);

#endif
