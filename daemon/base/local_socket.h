/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves the daemon's AF_UNIX sockets in /run/mosix from the event loop, and turns accepted sockets
 * into connections (connection.h).
 */
#ifndef MOSIX_DAEMON_BASE_LOCAL_SOCKET_H
#define MOSIX_DAEMON_BASE_LOCAL_SOCKET_H

#include <stddef.h>
#include <sys/types.h>

#include "common/err.h"

struct conn;
struct conn_ops;
struct local_socket;
struct mosixd;

/* Listens on @path, replacing any old socket file. @accepted owns each new file descriptor. */
int local_socket_new(struct local_socket **ret, struct mosixd *d, const char *path, mode_t mode,
		     void (*accepted)(struct mosixd *d, int fd), struct err *e);
/*
 * Stops listening but keeps the socket file, so that clients get ECONNREFUSED until the next daemon
 * listens. Accepts NULL and returns NULL.
 */
struct local_socket *local_socket_free(struct local_socket *ls);

/* Wraps the socket @fd in a connection, and takes ownership of @fd. */
int local_conn_new(struct conn **ret, struct mosixd *d, int fd, size_t max_queue,
		   const struct conn_ops *ops, void *owner);

#endif
