/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-run --wide: tells programs through the environment how large their pools of processes may
 * be. doc/families.md explains the variables.
 */
#ifndef MOSIX_CLI_RUN_WIDE_WIDE_H
#define MOSIX_CLI_RUN_WIDE_WIDE_H

#include "cli/run/command/options.h"
#include "common/err.h"

/* Changes the caller's environment. Returns 0, or an exit status with a message in @e. */
int wide_prepare(const struct run_opts *o, struct err *e);

#endif
