/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tokens: 120 random bits that people copy from one machine to another, like
 * "k3f0-9x2m-…". Of a token are derived a name, which is no secret, and a key for one connection.
 */
#ifndef MOSIX_COMMON_NET_TOKEN_H
#define MOSIX_COMMON_NET_TOKEN_H

#include "common/net/cluster_key.h"
#include "common/net/preamble.h"

#define TOKEN_TEXT 30 /* six groups of four with '-' between them, and the end */

struct token {
	uint8_t id[PREAMBLE_TOKEN];
	uint8_t key[KEY_SIZE];
};

/* 0 or negative. */
int token_new(char ret[TOKEN_TEXT]);
/* Reads a token; letter case, '-' and blanks do not matter. 0; -EINVAL: it is none; -EIO. */
int token_read(const char *text, struct token *ret);

#endif
