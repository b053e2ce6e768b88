/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The wire format of gossip datagrams: fixed layout, little-endian, 40 bytes per entry. The daemon
 * adds the seal, the sender and the sessions (daemon/cluster/gossip/gossip_session.h).
 */
#ifndef MOSIX_POLICY_GOSSIP_WIRE_H
#define MOSIX_POLICY_GOSSIP_WIRE_H

#include "policy/gossip/gossip.h"

enum {
	GOSSIP_WIRE_HEAD = 13,
	GOSSIP_WIRE_ENTRY = 40,
	GOSSIP_WIRE_UPDATE = 9,
	GOSSIP_WIRE_AROUND = 28 + 42, /* IPv4 and UDP headers; seal, sender and sessions */
	GOSSIP_WIRE_MAX = 1330,       /* packed size; 1400 with GOSSIP_WIRE_AROUND */
};

/* Returns the packed size of @dg. On the network it takes GOSSIP_WIRE_AROUND more. */
size_t gossip_size(const struct gossip_datagram *dg);
/* Returns the bytes written, or 0 if @size is too small. Numbers that are too large saturate. */
size_t gossip_pack(const struct gossip_datagram *dg, uint8_t *buf, size_t size);

/* The result of gossip_unpack(). dg points to the arrays; the caller sets dg.from. */
struct gossip_unpacked {
	struct gossip_datagram dg;
	struct gossip_entry entries[GOSSIP_WINDOW_MAX];
	struct gossip_update updates[GOSSIP_UPDATES_MAX];
};

/* Returns 0, or -EPROTO if the length is wrong or a count or number is out of range. */
int gossip_unpack(const uint8_t *buf, size_t len, struct gossip_unpacked *ret);

#endif
