/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of ld.so.cache. An extended cache must be valid and have the new library. */
#include "test/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "job/gpus/ld_cache.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct ld_library added = {"libcuda.so.1", "/run/gpu/lib/libcuda.so.1"};
	_cleanup_free_ char *old = calloc(1, size + 1), *new = NULL, *again = NULL;
	struct ld_library l;
	struct ld_cache c;
	bool is_found = false;

	if (!old || !size || ld_cache_parse(memcpy(old, data, size), size, &c) < 0 ||
	    ld_cache_extend(&c, &added, 1, &new, &size) < 0)
		return 0;
	again = calloc(1, size + 1);
	fuzz_check(again && ld_cache_parse(memcpy(again, new, size), size, &c) == 0);
	for (uint32_t i = 0; i < c.count; i++)
		is_found |= ld_cache_get(&c, i, &l) && !strcmp(l.path, added.path);
	fuzz_check(is_found);
	return 0;
}
