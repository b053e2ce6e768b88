/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Authenticates gossip datagrams and rejects replays, including those from an earlier run of the
 * daemon. No I/O; mosixd and mosix-check use it.
 *
 * A datagram begins with "MXG", the version (1 byte), the sender's session (8) and a counter (4).
 * The rest is sealed with the gossip key, using session and counter as the nonce: the sender's
 * number (2), the receiver's session as the sender knows it (8), and the body. A body starts with
 * its kind, an enum gossip_kind or enum session_kind.
 *
 * Each run of a daemon has a random session. A datagram is accepted only if it names this node's
 * session, comes from the sender's known session, and has a new counter (the window is 64). Any
 * other authentic datagram gets one reply, a HELLO, which is no longer than the datagram and echoes
 * its session and counter. A node learns a session only from such a HELLO, and only once per
 * datagram that it sent, so recorded traffic cannot teach it one. WELCOME is a HELLO that asks for
 * a HELLO in return.
 */
#ifndef MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_SESSION_H
#define MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_SESSION_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/cluster_key.h"

enum {
	SESSION_HEAD = 16,                            /* not encrypted */
	SESSION_OVERHEAD = SESSION_HEAD + 16 + 2 + 8, /* bytes that sealing adds */
	SESSION_BODY_MIN = 13,                        /* shorter bodies are padded with zeros */
	SESSION_DATAGRAM_MAX = 1400 - 28,
	SESSION_BODY_MAX = SESSION_DATAGRAM_MAX - SESSION_OVERHEAD,
};

enum session_kind {
	SESSION_HELLO = 64,
	SESSION_WELCOME = 65,
	SESSION_OTHER = 66, /* first value of enum card_kind */
};

enum session_verdict {
	SESSION_DROP,     /* not authentic, or a replay */
	SESSION_TAKE,     /* the body is accepted */
	SESSION_STRANGER, /* authentic, but outside a session: use the body only for queries */
	SESSION_KNOWN,    /* a hello has taught the sender's session: resend what was lost */
};

struct session_opened {
	enum session_verdict verdict;
	uint32_t from; /* the sender's number; 0 = it has none yet */
	uint32_t counter;
	uint64_t session; /* of the sender */
	bool hello;       /* STRANGER, KNOWN: the caller must send a hello */
	uint32_t echo;    /* KNOWN: counter of the datagram that was answered */
	uint8_t body[SESSION_DATAGRAM_MAX];
	size_t len;
	bool bad_seal; /* DROP: sealed with another key, or altered */
};

struct sessions;

/* @self is this node's number, or 0 if it has none yet. Returns 0 or a negative errno. */
int sessions_new(struct sessions **ret, const uint8_t key[KEY_SIZE], uint32_t self);
struct sessions *sessions_free(struct sessions *s); /* returns NULL */
/*
 * Seals @body for node @to (0: a node known only by address) into @out, which has room for
 * SESSION_DATAGRAM_MAX bytes. Returns the length or a negative errno.
 */
int sessions_seal(struct sessions *s, uint32_t to, const void *body, size_t len, uint8_t *out,
		  uint32_t *ret_counter);
void sessions_open(struct sessions *s, int64_t now_ms, const uint8_t *in, size_t len,
		   struct session_opened *ret);
/* Builds the hello that sessions_open() asked for. Returns its length or a negative errno. */
int sessions_hello(struct sessions *s, const struct session_opened *o, uint8_t *out);
bool sessions_is_own(const struct sessions *s, uint64_t session);

#endif
