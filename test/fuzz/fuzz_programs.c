/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the judgement of a family's programs. The input is a command line, and also the contents
 * of a history and a run.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "policy/family/programs.h"

static void check_history(const uint8_t *data, size_t size, uint64_t key)
{
	static struct program_history h;
	struct program_record *set = h.sets[key % PROGRAM_HISTORY_SETS];
	uint64_t words[3] = {0};
	struct program_run run;

	memset(set, 0, sizeof(h.sets[0]));
	memcpy(set, data, MIN(size, sizeof(h.sets[0])));
	memcpy(words, data + size / 2, MIN(size / 2, sizeof(words)));
	run = (struct program_run){words[0], words[1], words[2] & 1};
	if (words[2] & 2)
		set[words[2] / 4 % PROGRAM_HISTORY_WAYS].key = key;
	fuzz_check(program_history_ask(&h, key) <= PROGRAM_BOUND);
	program_history_note(&h, key, &run);
	fuzz_check(program_history_ask(&h, key) != PROGRAM_UNKNOWN);
	fuzz_check(!run.needs_home || program_history_ask(&h, key) == PROGRAM_BOUND);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *args = (const char *)data;
	_cleanup_free_ char *name = strndup(args, size);

	fuzz_check(name);
	check_history(data, size, program_key(name, program_kind_of(name), args, size));
	check_history(data, size, program_key(name, PROGRAM_KNOWN, args, size));
	check_history(data, size, program_key(name, PROGRAM_INTERPRETER, args, size));
	fuzz_check(!program_is_pool_worker(args, size) || memmem(args, size, "loky", 4));
	return 0;
}
