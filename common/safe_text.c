/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces control characters and invalid UTF-8; see safe_text.h. */
#include "common/safe_text.h"

#include <errno.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

static locale_t utf8;

/* libc reads files for this. Later we may see a job's files, or be unable to wait for any. */
__attribute__((constructor)) static void load_locale(void)
{
	utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	(void)text_char_at("?");
}

struct text_char text_char_at(const char *text)
{
	const locale_t before = uselocale(utf8);
	wchar_t code = 0;
	const size_t bytes = mbrtowc(&code, text, strnlen(text, MB_CUR_MAX), &(mbstate_t){0});
	const int columns = bytes && bytes <= MB_CUR_MAX ? wcwidth(code) : -1;

	uselocale(before);
	if (columns < 0)
		return (struct text_char){'?', 1, 1};
	return (struct text_char){(uint32_t)code, bytes, (size_t)columns};
}

char *text_make_safe(char *text)
{
	const int saved = errno;

	for (char *p = text; *p;) {
		const struct text_char c = text_char_at(p);

		if (c.code == '?')
			*p = '?';
		p += c.bytes;
	}
	errno = saved;
	return text;
}
