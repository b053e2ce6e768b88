/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the sockets of the caller's network namespace, including those that no process holds:
 * closed sockets that still send, and connections that wait to be accepted.
 */
#ifndef MOSIX_CKPT_SOCKETS_SOCKET_TABLE_H
#define MOSIX_CKPT_SOCKETS_SOCKET_TABLE_H

#include <netinet/tcp.h>
#include <stddef.h>
#include <stdint.h>

#include "common/net/flow.h"

struct socket_row {
	struct flow flow;
	uint8_t state;   /* TCP_ESTABLISHED, … */
	bool held;       /* by a process */
	uint32_t unread; /* bytes, counting a FIN as one */
	uint32_t unacked;
};

struct socket_table {
	struct socket_row *rows;
	size_t count, capacity;
};

/* Adds the sockets of @protocol, except those in TIME_WAIT. Returns 0 or a negative errno. */
int socket_table_read(struct socket_table *t, int protocol);
void socket_table_done(struct socket_table *t);

/* True for a connection that its process has closed, but that the other end still uses. */
bool socket_row_is_closing(const struct socket_row *row);

#endif
