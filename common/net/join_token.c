/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates join tokens, parses their text and derives their id and key; see join_token.h. */
#include "common/net/join_token.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#define DIGITS 24 /* 5 bits each */

/* Omits letters that are easily confused with others. */
static const char alphabet[] = "0123456789abcdefghjkmnpqrstvwxyz";

int token_new(char ret[TOKEN_TEXT])
{
	uint8_t random[DIGITS];
	size_t n = 0;
	int r = key_random(random, sizeof(random));

	if (r < 0)
		return r;
	for (size_t i = 0; i < DIGITS; i++) {
		if (i && i % 4 == 0)
			ret[n++] = '-';
		ret[n++] = alphabet[random[i] & 31];
	}
	ret[n] = '\0';
	explicit_bzero(random, sizeof(random));
	return 0;
}

/* Returns the value of a digit, or -1. Reads 'o' as 0, and 'i' and 'l' as 1. */
static int digit_value(char c)
{
	const char *p;

	c = (char)tolower((unsigned char)c);
	if (c == 'o')
		c = '0';
	if (c == 'i' || c == 'l')
		c = '1';
	p = c ? strchr(alphabet, c) : NULL;
	return p ? (int)(p - alphabet) : -1;
}

int token_parse(const char *text, struct token *ret)
{
	uint8_t secret[KEY_SIZE] = {0}, id[KEY_SIZE] = {0};
	size_t count = 0;
	int r = 0;

	for (; *text; text++) {
		int d = digit_value(*text);

		if (*text == '-' || isspace((unsigned char)*text))
			continue;
		if (d < 0 || count == DIGITS)
			r = -EINVAL;
		for (int bit = 4; bit >= 0 && r == 0; bit--) {
			size_t at = count * 5 + (size_t)(4 - bit);

			secret[at / 8] |= (uint8_t)((d >> bit & 1) << (7 - at % 8));
		}
		count++;
	}
	if (count != DIGITS)
		r = -EINVAL;
	if (r == 0)
		r = key_derive(secret, "token name", id);
	if (r == 0)
		r = key_derive(secret, "token key", ret->key);
	memcpy(ret->id, id, sizeof(ret->id));
	explicit_bzero(secret, sizeof(secret));
	return r;
}
