/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the check of requests to mosixctl web. The lines of the input are the path and the
 * headers. A request that passes must have the token, a local host and no other origin.
 */
#include "test/fuzz/fuzz.h"

#include <fnmatch.h>
#include <string.h>

#include "cli/web/access.h"
#include "common/cleanup.h"

#define TOKEN "0123456789abcdef0123456789abcdef"

static const char *next_header(char **lines)
{
	const char *line = strsep(lines, "\n");

	return line && *line ? line : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = strndup((const char *)data, size);
	const char *rest = NULL;
	struct web_request q;
	char *lines = text;

	fuzz_check(text);
	q.path = strsep(&lines, "\n");
	q.host = next_header(&lines);
	q.origin = next_header(&lines);
	q.fetch_site = next_header(&lines);
	q.fetch_dest = next_header(&lines);
	if (web_refusal(&q, TOKEN, &rest))
		return 0;
	fuzz_check(!strcmp(q.path, "/" TOKEN) || !fnmatch("/" TOKEN "/*", q.path, 0));
	fuzz_check(rest == q.path + strlen("/" TOKEN));
	fuzz_check(q.host && !fnmatch("@(127.0.0.1|localhost|?::1?)?(:[0-9]*)", q.host,
				      FNM_EXTMATCH | FNM_CASEFOLD));
	fuzz_check(!q.origin || strcasestr(q.origin, q.host) == q.origin + strlen("http://"));
	return 0;
}
