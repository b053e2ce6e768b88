/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A join token is 120 random bits, such as "k3f0-9x2m-…", that an administrator copies to a machine
 * that is to join the cluster. mosixctl derives from it a public id and the key for one connection.
 */
#ifndef MOSIX_COMMON_NET_JOIN_TOKEN_H
#define MOSIX_COMMON_NET_JOIN_TOKEN_H

#include "common/net/cluster_key.h"
#include "common/net/preamble.h"

#define TOKEN_TEXT 30 /* six groups of four digits, joined by '-', and the NUL */

struct token {
	uint8_t id[PREAMBLE_TOKEN];
	uint8_t key[KEY_SIZE];
};

/* Writes the text of a new random token. Returns 0 or a negative errno. */
int token_new(char ret[TOKEN_TEXT]);
/* Parses a token, ignoring case, '-' and blanks. Returns 0, -EINVAL if it is malformed, or -EIO. */
int token_parse(const char *text, struct token *ret);

#endif
