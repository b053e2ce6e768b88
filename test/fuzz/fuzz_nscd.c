/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the parsers of nscd's requests and of nsswitch.conf. A key must end within the input. */
#include "test/fuzz/fuzz.h"

#include "common/cleanup.h"
#include "job/names/nscd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = strndup((const char *)data, size);
	_cleanup_free_ char *edited = text ? nscd_add_module(text) : NULL;
	struct nscd_request q;

	if (nscd_parse(data, size, &q) == 0)
		fuzz_check(q.key + strlen(q.key) + 1 == (const char *)data + size);
	if (text && nscd_is_needed(text, false))
		fuzz_check(strstr(text, "passwd") || strstr(text, "group"));
	fuzz_check(!edited || strlen(edited) == strlen(text) || strstr(edited, " mosix "));
	return 0;
}
