/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends frames to a peer, in order, without ever waiting for the socket. */
#ifndef MOSIX_MFSFUSE_CLIENT_TRANSPORT_OUTBOX_H
#define MOSIX_MFSFUSE_CLIENT_TRANSPORT_OUTBOX_H

#include "mfsfuse/client/transport/peers.h"

/* A packed message. The peer's lock protects it from peer_send() on. */
struct frame {
	uint8_t *bytes;   /* header and body */
	size_t len, sent; /* bytes: in all, and sent so far */
	/* The peer's session_count when it was first sent; 0 if an earlier process sent it. */
	uint64_t first_session;
	bool was_sent, is_queued;
	bool is_notice;            /* it has no reply, and the outbox frees it */
	struct frame *prev, *next; /* in peer->queue */
};

/* Returns an xid that neither this process nor an earlier one has used. */
uint64_t xid_next(void);
/* Sends or queues the frame; without a connection, requests one. Needs the peer's lock. */
void peer_send(struct peer *p, struct frame *f);
/* The same, but the frame lingers until the next one or peer_send_lingering(). It may grow. */
void peer_send_later(struct peer *p, struct frame *f);
void peer_send_lingering(struct peer *p);
/* Sends a message that has no reply: op, node, a and b of @h. Drops it if memory is short. */
void peer_notify(struct peer *p, const struct mfs_hdr *h);
/* The same for a caller that holds the peer's lock. */
void peer_notify_locked(struct peer *p, const struct mfs_hdr *h);
/* Like peer_notify_locked(), with a body. */
void peer_notify_with_body(struct peer *p, const struct mfs_hdr *h, const struct packer *body);

/* The rest is for the peer's thread, with the peer's lock. */

/* Writes what the socket takes of the queue. */
void outbox_flush(struct peer *p);
/* Empties the queue of a connection that has ended. */
void outbox_clear(struct peer *p);

#endif
