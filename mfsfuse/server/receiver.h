/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves a client's connection: handshake, HELLO and requests. */
#ifndef MOSIX_MFSFUSE_SERVER_RECEIVER_H
#define MOSIX_MFSFUSE_SERVER_RECEIVER_H

#include "common/net/stream.h"

/*
 * Starts the threads that serve a connection until it ends. Takes ownership of @st. @key is the
 * number of the connection's TLS key, or 0 for the client of this node, which needs none.
 */
int receiver_start(struct stream *st, unsigned int key);

#endif
