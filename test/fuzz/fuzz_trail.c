/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the parsers of trails and of requests to the witness. Trails must survive a round trip. */
#include "test/fuzz/fuzz.h"

#include "mfsfuse/server/witness/trail.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct unpacker in = {.data = data, .len = size};
	struct trail first = {0}, second = {0};
	struct witness_file f;
	struct packer p = {0};

	if (trail_unpack(&first, in)) {
		trail_pack(&first, &p);
		fuzz_check(trail_unpack(&second, (struct unpacker){.data = p.data, .len = p.len}));
		fuzz_check(HASH_COUNT(first.files) == HASH_COUNT(second.files));
	}
	trail_done(&first);
	trail_done(&second);
	free(p.data);
	while (witness_next_file(&in, &f))
		fuzz_check(strlen(f.path) < size);
	return 0;
}
