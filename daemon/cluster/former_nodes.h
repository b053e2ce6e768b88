/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers the nodes that were removed from the map. They may still run and other nodes may still
 * gossip about them, so without a record they would pass for nodes that joined through a seed.
 * /var/lib/mosix/nodes lists them, and also the nodes of the map, because the map may change while
 * no daemon runs.
 */
#ifndef MOSIX_DAEMON_CLUSTER_FORMER_NODES_H
#define MOSIX_DAEMON_CLUSTER_FORMER_NODES_H

#include <netinet/in.h>
#include <stdint.h>

#include "common/config/settings.h"
#include "policy/gossip/wire.h"

struct mosixd;

/* Restores in_map and former of each recorded node. Call it at start-up, before nodes_sync(). */
void former_nodes_load(struct mosixd *d);
void former_nodes_save(struct mosixd *d);
/*
 * Returns true if @number is a former node, unless @addr (0 = unknown) shows that another machine
 * has the number now.
 */
bool is_former_node(struct mosixd *d, uint32_t number, struct in_addr addr);
/* Removes all entries and updates about former nodes from a datagram. */
void former_nodes_filter(struct mosixd *d, struct gossip_unpacked *u);

#endif
