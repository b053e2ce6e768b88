/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Private to the files behind gossip_io.h: gossip_io.c (timer and news), gossip_net.c (the socket),
 * gossip_card.c (addresses, names, versions) and gossip_join.c (this node's number).
 */
#ifndef MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_IO_PRIV_H
#define MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_IO_PRIV_H

#include <ev.h>

#include "daemon/cluster/gossip/gossip_card_wire.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/gossip/gossip_session.h"
#include "policy/gossip/wire.h"

/* This many recent datagrams are kept, to be resent if their receiver has a new session. */
#define SENT_KEPT 8
struct sent_datagram {
	uint32_t counter;
	size_t len;
	uint8_t body[SESSION_BODY_MAX];
};

struct gossip_io {
	struct mosixd *d;
	struct gossip *g;
	struct sessions *sessions;
	uint64_t identity;
	struct ev_io io;
	struct ev_timer tick;
	struct sent_datagram sent[SENT_KEPT];
	unsigned int next_sent;
	unsigned int ticks;
	bool has_checked_address; /* see gossip_check_address() */
	struct gossip_news *news; /* queued until gossip has returned */
	size_t news_count, news_size;
};

/* gossip_net.c */
int gossip_net_open(struct mosixd *d, struct err *e);
void gossip_net_close(struct gossip_io *io);
/* Sends @body to node @to. If its address is unknown, drops @body and requests its card. */
void gossip_net_send(struct gossip_io *io, uint32_t to, const uint8_t *body, size_t len);
void gossip_net_send_addr(struct gossip_io *io, uint32_t to, const struct sockaddr_in *addr,
			  const uint8_t *body, size_t len);

/* gossip_io.c */
void gossip_io_receive(struct gossip_io *io, const struct session_opened *o);
/* Registers node @number, whose hello has arrived from @addr. */
void gossip_io_add_node(struct gossip_io *io, uint32_t number, const struct sockaddr_in *addr);

/* gossip_join.c */
/*
 * Restarts mosixd if this node has guessed its address, has had no link yet, and now knows better.
 * Without a service manager, it only asks for the restart in the log.
 */
void gossip_check_address(struct gossip_io *io, bool has_link);

/* gossip_card.c */
void card_send(struct gossip_io *io, uint32_t to);
void card_request(struct gossip_io *io, uint32_t about, uint32_t whom);
/* Asks one random node for versions that may have changed. Call it at each step of gossip. */
void card_request_versions(struct gossip_io *io);
/* Handles a body of enum card_kind, except those for joining. Returns false for other bodies. */
bool card_receive(struct gossip_io *io, const struct session_opened *o);
/* Answers a JOIN_ASK, the only request that is accepted without a session. */
void card_answer_join(struct gossip_io *io, const struct session_opened *o,
		      const struct sockaddr_in *from);

#endif
