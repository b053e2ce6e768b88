/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a command in a part of our job, and stands in for it. */
#ifndef MOSIX_CLI_RSH_CALL_H
#define MOSIX_CLI_RSH_CALL_H

#include <netinet/in.h>

#include "common/err.h"

/* Returns the wait status of the program @argv, or a negative errno with @e set. */
int call_part(struct in_addr address, char **argv, bool spreads_signals, struct err *e);

#endif
