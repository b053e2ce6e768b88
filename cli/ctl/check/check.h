/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl check. */
#ifndef MOSIX_CLI_CTL_CHECK_CHECK_H
#define MOSIX_CLI_CTL_CHECK_CHECK_H

#include "cli/ctl/core/ctl.h"

int ctl_check(struct ctl *ctl);
/*
 * Checks the cluster at the end of another command. Stores the problems in *ret as a JSON array,
 * and prints them unless --json is set. Returns 0, or an exit status if the check itself failed.
 */
int ctl_check_problems(struct ctl *ctl, json_t **ret);

#endif
