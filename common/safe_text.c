/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces control characters and invalid UTF-8; see safe_text.h. */
#include "common/safe_text.h"

#include <stddef.h>

/* Returns the length of the UTF-8 character at @s, or 0 if it is invalid or a control character. */
static size_t safe_char_length(const unsigned char *s)
{
	static const unsigned char lead[] = {0, 0, 0xc2, 0xe0, 0xf0};
	size_t n, i;

	if (s[0] < 0x80)
		return s[0] >= 0x20 && s[0] != 0x7f;
	n = 2u + (s[0] >= 0xe0) + (s[0] >= 0xf0);
	if (s[0] < lead[n] || s[0] > 0xf4)
		return 0;
	for (i = 1; i < n; i++)
		if ((s[i] & 0xc0) != 0x80)
			return 0;
	/* Reject C1 controls, which some terminals take as escapes, and overlong forms. */
	if ((s[0] == 0xc2 && s[1] < 0xa0) || (s[0] == 0xe0 && s[1] < 0xa0) ||
	    (s[0] == 0xf0 && s[1] < 0x90))
		return 0;
	/* Surrogates and numbers beyond U+10FFFF are no characters, so JSON cannot hold them. */
	if ((s[0] == 0xed && s[1] >= 0xa0) || (s[0] == 0xf4 && s[1] >= 0x90))
		return 0;
	return n;
}

char *text_make_safe(char *text)
{
	size_t n;

	for (char *p = text; *p; p += n) {
		n = safe_char_length((const unsigned char *)p);
		if (!n) {
			*p = '?';
			n = 1;
		}
	}
	return text;
}
