/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The IPv4 lines of /etc/hosts. Names of nodes are looked up there and never by DNS, so that
 * reading the configuration cannot block the daemon.
 */
#ifndef MOSIX_COMMON_CONFIG_HOSTS_H
#define MOSIX_COMMON_CONFIG_HOSTS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

struct host;

struct hosts {
	char *text;
	struct host *by_name, *by_addr; /* the same entries, sorted */
	size_t count;
};

/* Reads the file; without it, or without memory, there are no names. */
void hosts_load(struct hosts *h);
void hosts_done(struct hosts *h);
/* The address of a name, in any letter case. Loopback addresses count only if it has no other. */
bool hosts_address(const struct hosts *h, const char *name, struct in_addr *ret);
/* The first name of an address that @good accepts; NULL = it has none. Valid until hosts_done(). */
const char *hosts_name(const struct hosts *h, struct in_addr addr, bool (*good)(const char *name));

/* 127.0.0.0/8: what no other machine can reach. */
bool address_is_loopback(struct in_addr addr);

#endif
