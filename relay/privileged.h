/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The relay reads packets from jobs and strangers, so it runs without privileges (confine.h). A
 * child process, mosix-relay-aux, does the three things that need any. It sees no packet, and it
 * ends with the relay. If it is gone when a descriptor is needed, the relay exits, so that mosixd
 * starts both anew.
 */
#ifndef MOSIX_RELAY_PRIVILEGED_H
#define MOSIX_RELAY_PRIVILEGED_H

#include <stdint.h>

/* Starts the child. Call it while the relay is root and has one thread. Returns 0 or -errno. */
int privileged_start(void);

/* Returns a descriptor of the gateway device, or a negative errno. */
int privileged_open_gateway(void);
/*
 * Returns a socket of @type, SOCK_DGRAM or SOCK_STREAM, that takes name lookups at the address
 * @gateway of the gateway device; or a negative errno.
 */
int privileged_listen_for_lookups(int type, uint32_t gateway);
/* Makes a TCP socket use CUBIC, which a node may reserve for root. Does not wait. */
void privileged_use_cubic(int fd);

#endif
