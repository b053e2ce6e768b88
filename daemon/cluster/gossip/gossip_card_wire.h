/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The wire format of the datagram bodies that mosixd adds to gossip: cards (a node's identity,
 * address, name and version), lists of versions, claims to node numbers, and refusals of links. No
 * I/O.
 */
#ifndef MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_CARD_WIRE_H
#define MOSIX_DAEMON_CLUSTER_GOSSIP_GOSSIP_CARD_WIRE_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

#include "daemon/cluster/gossip/gossip_session.h"

enum card_kind {
	CARD = SESSION_OTHER,
	CARD_ASK,
	JOIN_ASK,
	JOIN_ANSWER,
	CARD_CONFLICT,
	CARD_REFUSAL, /* text: why the sender refuses the receiver's links */
	VERSIONS_ASK, /* node numbers, 2 bytes each */
	VERSIONS,     /* a struct node_version for each of them whose version the sender knows */
};

enum {
	CARD_NAME_MAX = 63,
	CARD_VERSION_MAX = 31,
	CARD_SIZE = 1 + 2 + 8 + 4 + 2 + 4 + 1 + 1, /* without name and version */
	CARD_MAX = CARD_SIZE + CARD_NAME_MAX + 1 + CARD_VERSION_MAX,
	VERSIONS_MAX = 32, /* nodes in one VERSIONS_ASK or VERSIONS */
	VERSIONS_SIZE_MAX = 1 + VERSIONS_MAX * (2 + 4 + 1 + CARD_VERSION_MAX),
	CLAIM_SIZE = 1 + 2 + 8,
	JOIN_ASK_SIZE = 24, /* also of JOIN_ANSWER */
	REFUSAL_MAX = 1 + 200,
};

struct card {
	uint32_t number;
	uint64_t identity;
	struct in_addr addr; /* 0: use the address that the receiver sees */
	uint16_t port;
	uint32_t incarnation;
	bool has_jobs; /* has jobs or copies, so cannot change its number */
	char name[CARD_NAME_MAX + 1];
	char version[CARD_VERSION_MAX + 1]; /* of MOSIX; counts only on the sender's own card */
};

/* The version of MOSIX that a node ran in one incarnation. */
struct node_version {
	uint32_t number, incarnation;
	char text[CARD_VERSION_MAX + 1];
};

/* Returns true if @text is 1 to CARD_VERSION_MAX letters, digits or characters of ".+-~". */
bool is_version_valid(const char *text);

/* Writes @c to @body, which has room for CARD_MAX bytes. Returns the length. */
size_t card_pack(const struct card *c, uint8_t *body);
/*
 * Returns false if @body is not a valid card. A missing or invalid version becomes "". Bytes after
 * the version are ignored, so that later versions can add fields.
 */
bool card_unpack(const uint8_t *body, size_t len, struct card *c);

/*
 * Writes a VERSIONS with @count (at most VERSIONS_MAX) entries to @body, which has room for
 * VERSIONS_SIZE_MAX bytes. Returns the length.
 */
size_t versions_pack(const struct node_version *list, size_t count, uint8_t *body);
/* Reads the entries of a VERSIONS up to the first invalid one. Returns their number. */
size_t versions_unpack(const uint8_t *body, size_t len, struct node_version ret[VERSIONS_MAX]);

/*
 * Writes a claim of CLAIM_SIZE bytes to @p. Three kinds of body begin with one; @whose is:
 *
 * - JOIN_ASK: the identity that wants @number. The next byte is 1 if the machine loses its state,
 *   and so its identity, at each boot.
 * - CARD_CONFLICT: the identity that must give up @number.
 * - JOIN_ANSWER: the session of the machine that asked.
 */
void claim_pack(uint8_t *p, enum card_kind kind, uint32_t number, uint64_t whose);
/* Returns false if the body is too short or not of @kind. */
bool claim_unpack(const uint8_t *p, size_t len, enum card_kind kind, uint32_t *ret_number,
		  uint64_t *ret_whose);

/* Seals a JOIN_ASK into @out. Returns the length, or a negative errno. */
int join_ask_seal(struct sessions *s, uint32_t wanted, uint64_t identity, bool is_volatile,
		  uint8_t out[SESSION_DATAGRAM_MAX]);
/*
 * Returns true if the datagram answers a JOIN_ASK of @s, and gets the assigned number. @len may
 * exceed SESSION_DATAGRAM_MAX; @in is then not read.
 */
bool join_answer_open(struct sessions *s, int64_t now_ms, const uint8_t *in, size_t len,
		      uint32_t *ret_number);

/* Writes @text to @p, which has room for REFUSAL_MAX bytes. Returns the length. */
size_t refusal_pack(uint8_t *p, const char *text);
/* Copies the text to @ret (REFUSAL_MAX bytes). Returns false unless it is a printable refusal. */
bool refusal_unpack(const uint8_t *p, size_t len, char *ret);

#endif
