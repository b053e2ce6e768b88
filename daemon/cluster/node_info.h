/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Describes this node's hardware, kernel and criu, and checks at start-up that the kernel is new
 * enough. mosixd sends the description in each Hello.
 */
#ifndef MOSIX_DAEMON_CLUSTER_NODE_INFO_H
#define MOSIX_DAEMON_CLUSTER_NODE_INFO_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

/* Returns -ENOTSUP if the kernel @release is too old for MOSIX. */
int node_info_check_kernel(const char *release, struct err *e);
/* Builds the description. An unusable criu is not an error; criu_problem then gives the reason. */
int node_info_read(Mosix__NodeInfo **ret, uint32_t node, const char *name, struct err *e);
/* Enters criu's @version, 0 if it does not run. Returns 1 if that changes @m, 0 or -ENOMEM. */
int node_info_set_criu(Mosix__NodeInfo *m, uint32_t version);

#endif
