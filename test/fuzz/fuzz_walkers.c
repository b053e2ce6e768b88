/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reading of command lines. The first word names the program, and the last is a path. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "common/cleanup.h"
#include "common/system/walkers.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *words = calloc(1, size + 1);
	struct walker_command c = {.words = words, .len = size};
	const char *last;

	fuzz_check(words);
	if (size)
		memcpy(words, data, size);
	c.walker = walker_find(words);
	last = memrchr(words, '\0', size);
	if (!c.walker || !last)
		return 0;
	fuzz_check(walker_has_edge_option(&c) || !walker_is_edge_option(c.walker, last + 1));
	(void)walker_has_top(&c, "/home/alice", last + 1);
	return 0;
}
