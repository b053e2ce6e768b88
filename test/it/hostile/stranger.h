/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Declarations shared by the two files of stranger, which sends invalid input to the daemons; see
 * stranger.c.
 */
#ifndef MOSIX_TEST_IT_HOSTILE_STRANGER_H
#define MOSIX_TEST_IT_HOSTILE_STRANGER_H

#include "common/net/cluster_key.h"
#include "common/net/preamble.h"
#include "common/net/stream.h"

#define STEP_MS 15000

struct target {
	const char *where; /* an IPv4 address, or the path of a socket */
	enum preamble_kind kind;
	uint32_t as; /* the node to pose as */
	uint8_t cluster[KEY_SIZE];
};

/* Prints a message and exits with status 1. */
_Noreturn void die(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* A pseudo-random generator that gives the same numbers for the same seed. */
void random_seed(uint64_t seed);
uint32_t random_below(uint32_t n);
void random_bytes(uint8_t *p, size_t len);
/* Changes up to 8 bytes, and may cut or repeat a piece. Returns the new length (<= @cap). */
size_t mutate(uint8_t *p, size_t len, size_t cap);

/* Returns the TLS identity of the target's kind, which also names its key. */
const char *label(const struct target *t);
/* Connects to the target and, over TCP, sends the preamble. Returns the socket. */
int dial(const struct target *t);
/* Like dial(), but also does the TLS handshake with the right key over TCP. */
struct stream *dial_secure(const struct target *t);
/*
 * Returns true if the other end closes within STEP_MS. Sets *ret to the number of bytes received
 * before that.
 */
bool is_closed(struct stream *s, size_t *ret);
bool fd_is_closed(int fd, size_t *ret);

/* Each of these opens @count connections and sends random input on them. */
void fuzz_handshake(const struct target *t, unsigned int count);
void fuzz_peer(const struct target *t, unsigned int count);
void fuzz_mfs(const struct target *t, unsigned int count);
void fuzz_local(const struct target *t, unsigned int count);

#endif
