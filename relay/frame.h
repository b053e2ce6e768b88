/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The frames between relays, which travel in a channel (common/net/channel.h). Each begins with a
 * header, which names a job by its home and address.
 */
#ifndef MOSIX_RELAY_FRAME_H
#define MOSIX_RELAY_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/interface.h"
#include "common/net/ip_packet.h"

enum frame_type {
	FRAME_HELLO = 1,   /* the first frame of the relay that has dialled: origin */
	FRAME_PACKET,      /* a packet as a TUN device delivers it */
	FRAME_HELD_PACKET, /* the same, from the source of a move to the copy gen */
	FRAME_HANDOVER,    /* follows the last of those: an array of struct closing_record */
	FRAME_HINT,        /* from home: the job runs on the node gen */
};

enum frame_flag {
	FRAME_DIRECT = 1,  /* sent by a hint, not by way of home */
	FRAME_BOUNCED = 2, /* returned to home by a node that does not have the job */
};

/* The header in host byte order. It travels in little-endian order. */
struct frame_header {
	uint16_t home;
	uint16_t origin; /* the node at which the packet entered the cluster */
	uint32_t to;     /* the job's address; 0: the packet leaves the cluster at home */
	uint32_t gen;    /* FRAME_PACKET: 0, or the former copy that still has the connection */
	uint8_t hops;
	uint8_t flags;
	uint16_t unused;
};

#define FRAME_HEADER sizeof(struct frame_header)
#define FRAME_PACKET_MAX (FRAME_HEADER + TUN_HEADER + IP_HEADERS_MAX + IP_PAYLOAD_MAX)

/* A packet on its way through the relay. */
struct packet {
	struct frame_header h;
	uint8_t *frame; /* room for the header, then the bytes of the TUN device (borrowed) */
	size_t len;     /* of all that */
	struct ip_packet ip;
	uint32_t from; /* the node that sent the frame; 0: it comes from a device here */
};

void frame_header_write(const struct frame_header *h, uint8_t *frame);
/* Returns false if the frame is too short. */
bool frame_header_read(const uint8_t *frame, size_t len, struct frame_header *ret);

/* Fills p->ip from p->frame. Returns false if that holds no IP packet. */
bool packet_parse(struct packet *p);

/* Reads the next packet of a TUN device into a static buffer. Returns false if there is none. */
bool packet_read(int tun, struct packet *ret);
/* Returns false if the device refuses the packet. */
bool packet_write(int tun, const struct packet *p);

#endif
