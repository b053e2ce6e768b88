/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sets up a connection to a peer. This runs in the peer's thread, before other threads can use the
 * connection.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_TRANSPORT_CONNECT_H
#define MOSIX_MFSFUSE_CLIENT_TRANSPORT_CONNECT_H

#include "mfsfuse/client/transport/peers.h"

/* What has happened to the server since our last connection. */
struct server_news {
	bool has_restarted;  /* it numbers its recalls from the beginning */
	bool has_lost_power; /* changes that were not on disk may be gone */
	bool delegates;      /* as in struct mfs_hello */
};

/* Connects, blocking for a few seconds at most. Returns 0 or a negative errno. */
int peer_connect(struct peer *p, struct stream **ret, struct server_news *ret_news);

/*
 * Sends a request and waits for its reply. Use it only while no other thread knows the
 * stream. Stores the reply's header in @ret and its body, at most @room bytes, in
 * @body. Returns 0, or a negative errno if the connection is broken.
 */
int call_sync(struct stream *s, struct mfs_hdr *h, const struct packer *out, struct mfs_hdr *ret,
	      uint8_t *body, size_t room);

#endif
