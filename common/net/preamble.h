/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The preamble is the first bytes of every connection to a daemon's port, sent in clear, and states
 * the connection's purpose. It lets one port serve the daemon, the workers, the file server and the
 * relay, each of which does its own TLS handshake. A preamble grants nothing: no request is served
 * before the handshake.
 */
#ifndef MOSIX_COMMON_NET_PREAMBLE_H
#define MOSIX_COMMON_NET_PREAMBLE_H

#include <stdint.h>

#define PREAMBLE_SIZE 24
#define PREAMBLE_TOKEN 16

enum preamble_kind {
	PREAMBLE_PEER = 1,  /* daemon to daemon, token all zero */
	PREAMBLE_BULK = 2,  /* images of a move; token from MovePrepareResult */
	PREAMBLE_MFS = 3,   /* mfs client to mfs server, token all zero */
	PREAMBLE_JOIN = 4,  /* a joining machine; the id of its token (common/net/join_token.h) */
	PREAMBLE_RELAY = 5, /* relay to relay, token all zero */
};

struct preamble {
	enum preamble_kind kind;
	uint8_t token[PREAMBLE_TOKEN];
};

void preamble_pack(const struct preamble *p, uint8_t ret[PREAMBLE_SIZE]);
/* Returns 0 or -EPROTO. */
int preamble_unpack(const uint8_t buf[PREAMBLE_SIZE], struct preamble *ret);

#endif
