/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the reader of PAM's rules. A copy has no comment, and no more rules than the original has
 * lines, because rules jump by counting.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "common/cleanup.h"
#include "daemon/admit/pam_text.h"

static bool admits_some(void *data, const char *module)
{
	fuzz_check(strstr(module, "pam_sss.so") && !strchr(module, '\n'));
	return strlen(module) % 2;
}

static size_t count_breaks(const char *text)
{
	size_t count = 0;

	for (; *text; text++)
		count += *text == '\n';
	return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct pam_text c = {.dir = "/copies"};

	for (int mode = 0; mode < 4; mode++) {
		_cleanup_free_ char *text = strndup((const char *)data, size), *copy = NULL;
		size_t len, lines;
		FILE *out = open_memstream(&copy, &len);

		fuzz_check(text && out);
		lines = count_breaks(text) + 1;
		c.count = 0;
		c.skips_gaps = mode % 2;
		c.sssd_admits = mode < 2 ? admits_some : NULL;
		pam_text_adapt(&c, text, out);
		fuzz_check(fclose(out) == 0 && strlen(copy) == len && !strchr(copy, '#'));
		fuzz_check(count_breaks(copy) <= lines && c.count <= PAM_TEXT_FILES_MAX);
	}
	return 0;
}
