/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers with which mosix-mfs and mosix-mfsd set up the connections between them. */
#ifndef MOSIX_MFSFUSE_WIRE_SOCKETS_H
#define MOSIX_MFSFUSE_WIRE_SOCKETS_H

#include <netinet/in.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net/cluster_key.h"

/* The socket on which mosix-mfsd listens for the mosix-mfs of its own node. */
#define MFS_SERVER_SOCK "/run/mosix/mfsd.sock"

/* Parses a numeric "ADDRESS:PORT". Returns 0 or -EINVAL. */
int net_parse_address(const char *text, struct sockaddr_in *ret, struct err *e);
/* Sets TCP options so that the kernel detects a dead peer and does not delay small requests. */
void net_tune(int fd);
/* Loads the cluster key from @path and derives the file system's key from it. */
int net_load_key(const char *path, uint8_t ret[KEY_SIZE], struct err *e);
/* While @on, TCP gathers small writes, for up to 200 ms. *@is_on remembers the socket's state. */
void socket_cork(int fd, bool *is_on, bool on);

#endif
