/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The IPv4 addresses of this machine. */
#ifndef MOSIX_COMMON_NET_OWN_ADDRESS_H
#define MOSIX_COMMON_NET_OWN_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>

/* Calls @take for each, until it returns false. 0 or a negative errno. */
int own_address_each(bool (*take)(void *arg, struct in_addr addr), void *arg);
/* The one with which this machine reaches @other; 0.0.0.0 = it cannot. Sends nothing. */
struct in_addr own_address_towards(struct in_addr other);
/* The first that other machines may reach; 0.0.0.0 = there is none. */
struct in_addr own_address_first(void);

#endif
