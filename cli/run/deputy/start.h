/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks mosixd for the job, and waits until it runs: through the queue, and through restarts. */
#ifndef MOSIX_CLI_RUN_DEPUTY_START_H
#define MOSIX_CLI_RUN_DEPUTY_START_H

#include "cli/run/deputy/home.h"
#include "cli/run/deputy/inputs.h"
#include "cli/run/deputy/nodes.h"
#include "cli/run/deputy/signals.h"

struct start_parts {
	const struct run_opts *opts;
	const struct voice *voice;
	struct user_io *io;
	struct user_descriptors *descriptors;
	struct nodes *nodes;
	struct connection *connection;
	struct home *home;
	struct signals *signals;
	struct inputs *inputs;
};

/*
 * Returns 0, or a positive exit status with a message in @e. Sets *@is_unknown if it fails because
 * mosixd went away, and may have started the job.
 */
int start_request(const struct start_parts *p, bool *is_unknown, struct err *e);
/* Does the same for a job that exists already. It waits for a daemon as long as that takes. */
int start_adopt(const struct start_parts *p, bool *is_unknown, struct err *e);

#endif
