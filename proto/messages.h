/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rules for every message type: its body, its maximum size, and the kinds of connection and the
 * phases in which it may arrive. Every receiver calls message_check() before it parses a body.
 */
#ifndef MOSIX_PROTO_MESSAGES_H
#define MOSIX_PROTO_MESSAGES_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

#define MESSAGE_MAX (4u << 20) /* limit for any body; equals CHAN_FRAME_MAX */

/* The sender and the receiver of a message. */
enum conn_kind {
	CONN_FROM_PEER,  /* another daemon to this one */
	CONN_FROM_USER,  /* mosix-run or mosixctl to the daemon */
	CONN_TO_USER,    /* the daemon to mosix-run or mosixctl */
	CONN_FROM_GUEST, /* a guest process to its daemon */
	CONN_TO_GUEST,   /* the daemon to a guest process */
	CONN_FROM_MFS,   /* a file-system process to its daemon */
	CONN_TO_MFS,     /* the daemon to a file-system process */
	CONN_LINK,       /* the socketpair of deputy and guest when both are at home */
	CONN_FROM_RELAY, /* the relay to the daemon or a guest */
	CONN_TO_RELAY,   /* the daemon or a guest to the relay */
	CONN_FROM_TWINS, /* mosix-twins to the daemon */
};

enum phase {
	PHASE_START, /* before the first message, which must be a greeting or a request */
	PHASE_OPEN,
};

struct message_info {
	const char *name;                             /* as in mosix.proto, without MSG_ */
	const ProtobufCMessageDescriptor *descriptor; /* NULL: the body is raw */
	uint32_t max;                                 /* maximum size of the body, in bytes */
	uint16_t start, open; /* bits 1 << conn_kind: connections that allow it in that phase */
};

/* Returns the rules for @type, or NULL if there is no such type. */
const struct message_info *message_info(uint16_t type);
/* Returns the name of @type for logs, such as "HELLO", or "?" if it is unknown. */
const char *message_name(uint16_t type);
/*
 * Returns 0, -EPROTO if @type is unknown or not allowed on this connection in this phase, or
 * -EMSGSIZE if the body is too long.
 */
int message_check(enum conn_kind kind, enum phase phase, uint16_t type, size_t len);

#endif
