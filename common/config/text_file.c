/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads hand-edited text files and normalises their white space; see text_file.h. */
#include "common/config/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"

size_t text_bom_len(const char *data, size_t len)
{
	return len >= 3 && !memcmp(data, "\xef\xbb\xbf", 3) ? 3 : 0;
}

/*
 * Drops the byte-order mark, and turns all line ends into '\n' and all blanks into ' ', in place.
 */
static void normalise(char *text, size_t len)
{
	const char *p = text + text_bom_len(text, len);
	char *out = text;

	for (; *p; p++) {
		if (*p == '\r' && p[1] == '\n')
			continue;
		if (!strncmp(p, "\xc2\xa0", 2)) { /* U+00A0 */
			*out++ = ' ';
			p++;
		} else {
			*out++ = *p == '\r' ? '\n' : *p == '\t' ? ' ' : *p;
		}
	}
	*out = '\0';
}

static unsigned int line_of(const char *text, size_t at)
{
	unsigned int line = 1;

	for (size_t i = 0; i < at; i++)
		line += text[i] == '\n';
	return line;
}

int text_read(const char *path, size_t max, char **ret, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	size_t len;
	int r;

	r = file_read_at(AT_FDCWD, path, max, &text, &len);
	if (r == -EFBIG)
		return err_set(e, r, "%s is larger than %zu KiB: is it the right file?", path,
			       max >> 10);
	if (r < 0)
		return err_sys(e, r, "cannot read %s", path);
	if (strlen(text) != len)
		return err_set(e, -EINVAL,
			       "%s:%u: this is not a text file in UTF-8: there is a NUL byte in "
			       "it, as in UTF-16; save it as UTF-8",
			       path, line_of(text, strlen(text)));
	normalise(text, len);
	*ret = steal_ptr(text);
	return 0;
}

char *text_trim(char *line)
{
	char *end;

	line += strspn(line, " ");
	end = line + strlen(line);
	while (end > line && end[-1] == ' ')
		end--;
	*end = '\0';
	return line;
}
