/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Nodes that the map no longer names. Other nodes may still speak of them, and they themselves may
 * still run: without a note they would pass for nodes that have joined by a seed. It is kept in
 * /var/lib/mosix/nodes, with all nodes of the map, as the map may change while no daemon runs.
 */
#ifndef MOSIX_DAEMON_CLUSTER_FORMER_NODES_H
#define MOSIX_DAEMON_CLUSTER_FORMER_NODES_H

#include "common/config/settings.h"
#include "policy/gossip/wire.h"
#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

struct mosixd;
struct node;

/* At the start, before the map is taken over: marks as in the map what was in it, and as former
 * what had left it. */
void former_nodes_load(struct mosixd *d);
void former_nodes_save(struct mosixd *d);
/* Is @number one of them, unless another machine has it now (@addr, 0 = not known)? */
bool former_node_is(struct mosixd *d, uint32_t number, struct in_addr addr);
/* Takes all news of them out of a datagram. */
void former_nodes_filter(struct mosixd *d, struct gossip_unpacked *u);
/* Before there is a table of nodes: had the last map this number? */
bool former_map_has(uint32_t number);

#endif
