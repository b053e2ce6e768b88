/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The subcommands that control jobs and nodes. */
#ifndef MOSIX_CLI_CTL_CONTROL_COMMANDS_H
#define MOSIX_CLI_CTL_CONTROL_COMMANDS_H

#include "cli/ctl/core/ctl.h"

/* These have a file each. */
int ctl_checkpoint(struct ctl *ctl);
int ctl_end_user(struct ctl *ctl);
int ctl_kill(struct ctl *ctl);
int ctl_migrate(struct ctl *ctl);
int ctl_wait(struct ctl *ctl);

/* steering.c */
int ctl_lock(struct ctl *ctl);
int ctl_unlock(struct ctl *ctl);
int ctl_freeze(struct ctl *ctl);
int ctl_continue(struct ctl *ctl);
int ctl_park(struct ctl *ctl);
int ctl_priority(struct ctl *ctl);
int ctl_update(struct ctl *ctl);
int ctl_drain(struct ctl *ctl);
int ctl_undrain(struct ctl *ctl);
int ctl_block(struct ctl *ctl);
int ctl_unblock(struct ctl *ctl);
int ctl_expel(struct ctl *ctl);
int ctl_bring(struct ctl *ctl);
int ctl_stay(struct ctl *ctl);
int ctl_unstay(struct ctl *ctl);
int ctl_speed(struct ctl *ctl);
int ctl_balance(struct ctl *ctl);
int ctl_upgrade(struct ctl *ctl);

#endif
