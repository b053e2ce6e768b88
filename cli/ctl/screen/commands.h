/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The subcommands that fill the screen. */
#ifndef MOSIX_CLI_CTL_SCREEN_COMMANDS_H
#define MOSIX_CLI_CTL_SCREEN_COMMANDS_H

#include "cli/ctl/core/ctl.h"

int ctl_mon(struct ctl *ctl);
int ctl_top(struct ctl *ctl);
/* Runs nodes --watch: full-screen on a terminal, otherwise by calling @once periodically. */
int ctl_watch_nodes(struct ctl *ctl, int (*once)(struct ctl *ctl));

#endif
