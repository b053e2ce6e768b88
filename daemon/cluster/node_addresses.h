/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the addresses of all known nodes for the helper processes that connect to other nodes
 * themselves.
 */
#ifndef MOSIX_DAEMON_CLUSTER_NODE_ADDRESSES_H
#define MOSIX_DAEMON_CLUSTER_NODE_ADDRESSES_H

#include <stddef.h>

#include "proto/mosix.pb-c.h"

struct mosixd;

/*
 * Returns the list as one allocation, which the caller frees, or NULL when out of memory. It points
 * into the table of nodes.
 */
Mosix__MfsNode **node_addresses_list(struct mosixd *d, size_t *ret_count);

#endif
