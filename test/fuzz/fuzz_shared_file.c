/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the description of a file of shared memory. An accepted name stays within /dev/shm. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "ckpt/memory/shared_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t packed[SHARED_FILE_HEAD + NAME_MAX];
	struct shared_file f;

	if (shared_file_unpack(data, size, &f) < 0)
		return 0;
	fuzz_check(f.kind != SHARED_DEV_SHM || !strchr(f.name, '/'));
	fuzz_check(shared_file_pack(&f, packed) == size && memcmp(packed, data, size) == 0);
	return 0;
}
