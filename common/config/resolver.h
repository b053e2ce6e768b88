/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the name servers in resolv.conf(5). A server with a loopback or link-local address is
 * "local": only the node itself can reach it, so a job with its own network must ask the relay
 * instead.
 */
#ifndef MOSIX_COMMON_CONFIG_RESOLVER_H
#define MOSIX_COMMON_CONFIG_RESOLVER_H

#include <stdint.h>

#include "common/net/flow.h"

#define RESOLVER_FILE "/etc/resolv.conf"
#define RESOLVER_MAX 16384 /* bytes */

/* Finds the first local server in @text, or else the first of all. Without any it is 127.0.0.1. */
void resolver_find_server(const char *text, union socket_address *ret);

/*
 * Returns a copy of @text in which @gateway replaces the local servers, or NULL when out of memory.
 * The caller frees it.
 */
char *resolver_rewrite(const char *text, uint32_t gateway);

#endif
