/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * JobStart, the deputy's request to mosixd. It carries everything that a program inherits from its
 * parent, except what the daemon learns from the kernel.
 */
#ifndef MOSIX_CLI_RUN_JOB_START_H
#define MOSIX_CLI_RUN_JOB_START_H

#include "cli/run/options.h"
#include "cli/run/user_io.h"
#include "common/err.h"
#include "common/net/channel.h"

/* Sorted node numbers; count 0 means any node. */
struct job_nodes {
	uint32_t *nodes;
	size_t count;
};

/*
 * Sends JobStart. Returns 0, or -E2BIG or an error of chan_send() or getcwd() with a message in @e.
 */
int job_start_send(struct chan *c, const struct run_opts *o, const struct job_nodes *allowed,
		   const struct user_io *io, struct err *e);

#endif
