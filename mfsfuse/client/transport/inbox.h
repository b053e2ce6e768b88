/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Receives the frames of one connection. Only the peer's thread uses this. */
#ifndef MOSIX_MFSFUSE_CLIENT_TRANSPORT_INBOX_H
#define MOSIX_MFSFUSE_CLIENT_TRANSPORT_INBOX_H

#include "mfsfuse/client/transport/peers.h"

#define CONFIRMED_AT_ONCE 256u

/* The calls whose replies the server still keeps, oldest first. */
struct answered_calls {
	uint64_t xids[2 * CONFIRMED_AT_ONCE];
	unsigned int count;
};

/* The state of a connection's receiving side. */
struct receiver {
	uint8_t head[MFS_HDR_SIZE];
	uint8_t *body;
	struct answered_calls *answered; /* they outlast the connection */
	struct mfs_hdr h;
	size_t have;                     /* bytes received of header and body together */
	uint64_t received_ms, pinged_ms; /* when bytes last arrived; when we last sent PING */
	uint64_t used_ms;                /* when a call, file or watch last needed the connection */
	int unsent;                      /* bytes in TCP's send queue at the last check */
};

/* Returns 1 if a whole frame has arrived, 0 if not yet, or a negative errno. */
int inbox_receive(struct peer *p, struct receiver *rx);
/* Notes that the server need not keep its reply to @xid for long. */
void inbox_confirm(struct peer *p, struct answered_calls *a, uint64_t xid);
/*
 * Returns true if TCP's send queue is shrinking. On a slow link a ping may wait behind much unsent
 * data.
 */
bool inbox_check_sending(struct peer *p, struct receiver *rx);
/* Flushes the outbox, and waits for the socket or peer_kick(). Returns 0 or a negative errno. */
int inbox_wait(struct peer *p, unsigned int timeout_ms);

#endif
