/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The subcommands that set up a node. */
#ifndef MOSIX_CLI_CTL_SETUP_COMMANDS_H
#define MOSIX_CLI_CTL_SETUP_COMMANDS_H

#include "cli/ctl/core/ctl.h"

/* config.c */
int ctl_config(struct ctl *ctl);
int ctl_keygen(struct ctl *ctl);

/* The others have a file each. */
int ctl_init(struct ctl *ctl);
int ctl_invite(struct ctl *ctl);
int ctl_join(struct ctl *ctl);
int ctl_leave(struct ctl *ctl);

#endif
