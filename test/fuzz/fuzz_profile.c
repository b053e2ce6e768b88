/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the parser of profiles. A merged profile must be valid, and a second merge adds nothing.
 */
#include "test/fuzz/fuzz.h"

#include "mfsfuse/wire/profile.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t buf[PROFILE_BYTES_MAX];
	const struct unpacker in = {.data = data, .len = size};
	struct packer merged = packer_on(buf, sizeof(buf));
	const int r = profile_merge(&merged, in);
	struct unpacker out = {.data = buf, .len = merged.len};
	struct profile_entry e;

	fuzz_check(profile_merge(&merged, in) == r && merged.len == out.len && !merged.failed);
	while (out.len) {
		fuzz_check(profile_get(&out, &e) == 1);
		fuzz_check(e.path[0] == '/' && !strstr(e.path, "//") && !strstr(e.path, "/../"));
	}
	return 0;
}
