/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds this machine's IPv4 addresses, with which mosixd locates itself in the map and tells other
 * nodes how to reach it.
 */
#ifndef MOSIX_COMMON_NET_OWN_ADDRESS_H
#define MOSIX_COMMON_NET_OWN_ADDRESS_H

#include <netinet/in.h>

/* Calls @take for each address until it returns false. Returns 0 or a negative errno. */
int own_address_each(bool (*take)(void *arg, struct in_addr addr), void *arg);
/* Returns the source address of the route to @other, or 0.0.0.0 if there is none. Sends nothing. */
struct in_addr own_address_towards(struct in_addr other);
/* Returns the first address that is not a loopback address, or 0.0.0.0 if there is none. */
struct in_addr own_address_first(void);

#endif
