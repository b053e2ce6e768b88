/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends replies and callbacks over a client's connection. receiver.c reads from it. */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_CONNECTION_H
#define MOSIX_MFSFUSE_SERVER_SESSION_CONNECTION_H

#include "common/net/stream.h"
#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"

struct conn;

/*
 * Takes ownership of @st. @key is the number of its TLS key, or 0. Returns the first reference, or
 * NULL without memory.
 */
struct conn *conn_new(struct stream *st, unsigned int key);
/* Starts the thread that sends callbacks. Returns 0 or a negative errno. */
int conn_start_callbacks(struct conn *c);
void conn_get(struct conn *c);
void conn_put(struct conn *c);
/* Shuts the socket down, so that its threads end. */
void conn_shut(struct conn *c);
bool conn_is_shut(const struct conn *c);

/* Shuts the connection down if that fails. The header needs room in front of rp->out. */
void conn_send(struct conn *c, struct reply *rp);
/* Sends a reply, unless its connection has ended; the client then resends the request. */
void conn_reply(const struct request *rq, struct reply *rp);
/*
 * Queues a callback frame for the client without waiting for it to be sent. Returns false if there
 * is no connection, or no room for the frame.
 */
bool conn_callback(struct session *s, const struct mfs_hdr *h, const char *name);
/* True if the connection has no TLS, so that a reply can send file data with sendfile(). */
bool conn_has_no_tls(struct session *s);
/* Returns the number of the key of the session's connection, or 0 if it has none. */
unsigned int conn_key(struct session *s);

#endif
