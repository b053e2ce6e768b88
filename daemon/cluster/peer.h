/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The TLS links to other daemons. A link is up once both Hellos are accepted; peer.c then calls
 * link_went_up() (links.h), and link_went_down() when the link ends.
 */
#ifndef MOSIX_DAEMON_CLUSTER_PEER_H
#define MOSIX_DAEMON_CLUSTER_PEER_H

#include <netinet/in.h>
#include <stdint.h>

struct conn;
struct mosixd;
struct node;
struct peer;
struct peer_clocks;

/* Starts a link on an accepted connection whose preamble has been read. Takes ownership of @fd. */
void peer_accept(struct mosixd *d, int fd, struct in_addr from);
/*
 * Starts a link on a dialled connection whose preamble has been sent. Takes ownership of @fd and
 * returns NULL on failure. Calls dial_lost() when the link ends.
 */
struct peer *peer_dialled(struct node *n, int fd);
void peer_drop(struct peer *p, const char *why);
/* Likewise, but @why does not replace the problem that an earlier attempt has found. */
void peer_drop_vaguely(struct peer *p, const char *why);
struct conn *peer_conn(struct peer *p);
const struct peer_clocks *peer_clocks(const struct peer *p);
/* Returns true from a missed Ping until both directions work again. */
bool peer_is_stalled(const struct peer *p);
/* The same, but sooner if not even the node's kernel answers. */
bool peer_is_silent(const struct peer *p);
/* Returns how many links with @addr are not up yet, and their total in *@ret_all. */
unsigned int peer_count_waiting(struct mosixd *d, struct in_addr addr, unsigned int *ret_all);

#endif
