/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes text from users, jobs and peers safe for terminals and logs. */
#ifndef MOSIX_COMMON_SAFE_TEXT_H
#define MOSIX_COMMON_SAFE_TEXT_H

#include <stddef.h>
#include <stdint.h>

struct text_char {
	uint32_t code; /* Unicode */
	size_t bytes, columns;
};

/* Decodes the UTF-8 at @text. A byte that begins no printable character counts as a '?'. */
struct text_char text_char_at(const char *text);
/* Replaces those bytes by '?', in place. Returns @text. */
char *text_make_safe(char *text);

#endif
