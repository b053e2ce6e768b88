/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks a host up among the nodes of the job with --nodes in which we run. */
#ifndef MOSIX_CLI_RSH_JOB_NODES_H
#define MOSIX_CLI_RSH_JOB_NODES_H

#include <netinet/in.h>

#include "common/err.h"

/*
 * @nodes is MOSIX_RSH_NODES. Returns 1 and the address if @host is the node of a part, 0 if it is
 * this node, or a negative errno with @e set.
 */
int job_nodes_find(const char *nodes, const char *host, struct in_addr *ret, struct err *e);

#endif
