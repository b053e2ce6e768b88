/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the parsers of write logs and of requests to the write tracker. Write logs must survive a
 * round trip. */
#include "test/fuzz/fuzz.h"

#include "mfsfuse/server/tracker/write_log.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct unpacker in = {.data = data, .len = size};
	struct write_log first = {0}, second = {0};
	struct witness_file f;
	struct packer p = {0};

	if (write_log_unpack(&first, in)) {
		write_log_pack(&first, &p);
		fuzz_check(
			write_log_unpack(&second, (struct unpacker){.data = p.data, .len = p.len}));
		fuzz_check(HASH_COUNT(first.files) == HASH_COUNT(second.files));
	}
	write_log_done(&first);
	write_log_done(&second);
	free(p.data);
	while (witness_next_file(&in, &f))
		fuzz_check(strlen(f.path) < size);
	return 0;
}
