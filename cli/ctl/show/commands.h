/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The subcommands that show the cluster and change nothing themselves. */
#ifndef MOSIX_CLI_CTL_SHOW_COMMANDS_H
#define MOSIX_CLI_CTL_SHOW_COMMANDS_H

#include "cli/ctl/core/ctl.h"

/* show.c */
int ctl_status(struct ctl *ctl);
int ctl_nodes(struct ctl *ctl);
int ctl_ps(struct ctl *ctl);
int ctl_metrics(struct ctl *ctl);

/* The others have a file each. */
int ctl_explain(struct ctl *ctl);
int ctl_logs(struct ctl *ctl);
int ctl_mfs(struct ctl *ctl);
int ctl_moves(struct ctl *ctl);
int ctl_nproc(struct ctl *ctl);
int ctl_show_holdings(struct ctl *ctl);
int ctl_show_usage(struct ctl *ctl);
int ctl_web(struct ctl *ctl);

/* usage.c. Leaves *@ret alone if @n does not answer, and notes that. Returns an exit status. */
int ctl_ask_usage(struct ctl *ctl, Mosix__UsageQuery *query, const Mosix__NodeRow *n,
		  json_t *missing, Mosix__Reply **ret);

#endif
