/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads hand-edited text files and normalises their encoding and white space; see text_file.h. */
#include "common/config/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"

bool text_is_utf16(const char *data, size_t len)
{
	return len >= 2 && (!memcmp(data, "\xff\xfe", 2) || !memcmp(data, "\xfe\xff", 2));
}

size_t text_bom_len(const char *data, size_t len)
{
	return len >= 3 && !memcmp(data, "\xef\xbb\xbf", 3) ? 3 : 0;
}

/* Converts *@text from UTF-16 to UTF-8, and replaces the buffer. */
static int decode_utf16(char **text, size_t *len)
{
	size_t in_left = *len, size = *len * 2, out_left = size;
	char *in = *text, *out = malloc(size + 1), *start = out;
	iconv_t cd = iconv_open("UTF-8", "UTF-16");
	int r = -EINVAL;

	if (out && cd != (iconv_t)-1 && iconv(cd, &in, &in_left, &out, &out_left) != (size_t)-1)
		r = 0;
	if (cd != (iconv_t)-1)
		iconv_close(cd);
	if (r < 0) {
		free(start);
		return r;
	}
	free(*text);
	*text = start;
	*len = size - out_left;
	start[*len] = '\0';
	return 0;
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
	if (text_is_utf16(text, len) && decode_utf16(&text, &len) < 0)
		return err_set(e, -EINVAL, "%s cannot be read as UTF-16: save it as UTF-8", path);
	if (strlen(text) != len)
		return err_set(e, -EINVAL,
			       "%s:%u: this is not a text file: there is a NUL byte in it", path,
			       line_of(text, strlen(text)));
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
