/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-run --copy-script: lets a job run a copy of its script. The copy is a file of the user, so
 * every node, try and restore finds it. Jobs with the same script share one copy.
 */
#ifndef MOSIX_CLI_RUN_SCRIPT_SCRIPT_COPY_H
#define MOSIX_CLI_RUN_SCRIPT_SCRIPT_COPY_H

#include "cli/run/command/options.h"
#include "common/err.h"

/* Makes the copy, and puts its path into o->argv. Returns 0, or a negative errno with @e set. */
int script_copy(struct run_opts *o, struct err *e);

#endif
