/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and writes the headers of IPv4 and IPv6 packets with TCP or UDP. The relay reads them to
 * route packets; a guest writes packets to give a job back what waited in its sockets.
 */
#ifndef MOSIX_COMMON_NET_IP_PACKET_H
#define MOSIX_COMMON_NET_IP_PACKET_H

#include <netinet/tcp.h>
#include <stddef.h>
#include <stdint.h>

#include "common/net/flow.h"

#define IP_HEADERS_MAX 100 /* IPv6, and TCP with options */
#define IP_PAYLOAD_MAX 65535

struct ip_packet {
	struct flow flow; /* as the receiver sees it */
	uint8_t protocol; /* IPPROTO_TCP, IPPROTO_UDP, or 0 for all else and for fragments */

	/* TCP only */
	uint8_t flags; /* TH_SYN, … */
	uint32_t seq, ack;
	uint16_t window;

	/* ip_packet_write() only: TCP options, of which the length is a multiple of 4 up to 40 */
	const uint8_t *options;
	size_t options_len;

	const uint8_t *data;
	size_t len;
};

/* Returns false if @buf does not begin with an IP header. ret->data points into @buf. */
bool ip_packet_read(const uint8_t *buf, size_t len, struct ip_packet *ret);

/*
 * Writes a TCP or UDP packet with its checksums, and returns its length. @buf needs room for
 * IP_HEADERS_MAX + p->len bytes, and the packet must fit the length field of its family.
 */
size_t ip_packet_write(const struct ip_packet *p, uint8_t *buf);

#endif
