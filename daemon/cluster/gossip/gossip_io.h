/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Connects the gossip protocol (policy/gossip/gossip.h) to the network. Its sealed datagrams
 * (gossip_session.h) use the UDP port with the same number as the TCP port. The nodes that it
 * discovers go into the node table (nodes.h).
 */
#ifndef MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_IO_H
#define MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_IO_H

#include <netinet/in.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net/cluster_key.h"
#include "policy/gossip/gossip.h"

struct config;
struct mosixd;
struct node;

/* Starts gossip. Returns 0 or a negative errno. */
int gossip_io_new(struct mosixd *d, struct err *e);
void gossip_io_free(struct mosixd *d);
/* Switches to @key and rejects the old key from now on. Returns 0 or a negative errno. */
int gossip_io_rekey(struct mosixd *d, const uint8_t key[KEY_SIZE]);
/* Adds the nodes of the map to gossip. Call it after the map has changed. */
void gossip_io_sync(struct mosixd *d);
/* Removes @n from gossip. It becomes a member again if gossip hears of it. */
void gossip_io_forget(struct node *n);
/* Announces that this node leaves in an orderly way. Gossip sends nothing afterwards. */
void gossip_io_leave(struct mosixd *d);

enum gossip_state gossip_io_state(const struct node *n, uint32_t *ret_incarnation);
/* Returns true if gossip considers @n alive, or suspects it but has not declared it dead. */
bool gossip_io_is_alive(const struct node *n);
/* Gets the last gossiped facts of @n, or this node's current ones. Returns false if none. */
bool gossip_io_facts(const struct node *n, struct node_facts *ret);
/* Returns the number of nodes that are alive or suspect, including this one. */
uint32_t gossip_io_alive(struct mosixd *d);
/* Returns gossip_health(), or 0 before gossip has started. */
uint32_t gossip_io_health(struct mosixd *d);

/* Tells node @number at @addr why this node refuses its links (gossip_card.c). */
void card_refuse(struct mosixd *d, uint32_t number, struct in_addr addr, const char *text);

/*
 * Determines the number and address of a node that is not in the map (gossip_join.c). Takes the
 * number from /var/lib/mosix/node, or else asks the seeds, which blocks for up to 3 s.
 */
int gossip_join(const struct config *c, uint32_t *ret_number, struct in_addr *ret_addr,
		struct err *e);

#endif
