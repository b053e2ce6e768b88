/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The IPv4 entries of /etc/hosts. Node names are looked up there and never in DNS, so that reading
 * the configuration cannot block the daemon.
 */
#ifndef MOSIX_COMMON_CONFIG_HOSTS_H
#define MOSIX_COMMON_CONFIG_HOSTS_H

#include <netinet/in.h>
#include <stddef.h>

struct host;

struct hosts {
	char *text;
	struct host *by_name, *by_addr; /* the same entries, sorted */
	size_t count;
};

/* Reads the file. The table stays empty if the file cannot be read or memory runs out. */
void hosts_load(struct hosts *h);
void hosts_done(struct hosts *h);
/*
 * Looks up @name, ignoring case. Returns a loopback address only if the name has no other address.
 */
bool hosts_address(const struct hosts *h, const char *name, struct in_addr *ret);
/* Returns the first name of @addr that @good accepts, or NULL. It is valid until hosts_done(). */
const char *hosts_name(const struct hosts *h, struct in_addr addr, bool (*good)(const char *name));

/* True for 127.0.0.0/8, which no other machine can reach. */
bool address_is_loopback(struct in_addr addr);

#endif
