/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-run --replicas: keeps several copies of a server running. Each is an ordinary job with a
 * deputy in a child process. Their home spreads the connections (daemon/network/replicas.c).
 */
#ifndef MOSIX_CLI_RUN_REPLICAS_H
#define MOSIX_CLI_RUN_REPLICAS_H

#include "cli/run/command/options.h"

/* Runs until a signal ends the service or its program keeps failing. Returns the exit status. */
int replicas_run(const struct run_opts *opts);

#endif
