/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the open TCP connections on loopback whose two ends belong to one job that shares its
 * node's network. unread_input.h saves and restores them; this header has what others need.
 */
#ifndef MOSIX_CKPT_SOCKETS_INNER_CONNECTIONS_H
#define MOSIX_CKPT_SOCKETS_INNER_CONNECTIONS_H

#include <stdint.h>

/*
 * Returns the inode of the socket at the other end of @fd, if that is a connection on loopback that
 * neither end has shut down. Otherwise returns 0.
 */
uint32_t inner_connection_peer(int fd);

/* True if the frozen job has an open TCP connection, which criu must then be told to skip. */
bool inner_connections_exist(const char *cgroup);

/*
 * Resets the connections of a frozen copy that will never run again. They would otherwise stay in
 * TIME_WAIT, and keep the job from returning to this node.
 */
void inner_connections_reset(const char *cgroup);

#endif
