/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds JobStart, the deputy's request to mosixd. It carries everything that a program inherits
 * from its parent, except what the daemon learns from the kernel. It also has the options: where
 * the job may run, hints for balancing, and checkpoints.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_JOB_START_H
#define MOSIX_CLI_RUN_DEPUTY_JOB_START_H

#include "cli/run/command/options.h"
#include "cli/run/user/user_descriptors.h"
#include "cli/run/user/user_io.h"
#include "common/err.h"
#include "common/net/channel.h"

/*
 * Sends JobStart. Returns 0, or -E2BIG or an error of chan_send() or getcwd() with a message in @e.
 */
int job_start_send(struct chan *c, const struct run_opts *o, const struct job_nodes *allowed,
		   const struct user_io *io, const struct user_descriptors *ud, struct err *e);
/* Returns the signals that this process ignores, and so the job. Signal n is bit n - 1. */
uint64_t job_start_ignored_signals(void);

#endif
