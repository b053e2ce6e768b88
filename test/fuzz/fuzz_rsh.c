/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the request that mosix-rshd takes. An accepted one must pack to the same bytes. */
#include "test/fuzz/fuzz.h"

#include "cli/rsh/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct rsh_request r;
	struct packer p = {0};

	if (rsh_request_unpack(data, size, &r) < 0)
		return 0;
	rsh_request_pack(&p, &r);
	fuzz_check(p.len == size && !memcmp(p.data, data, size));
	free(p.data);
	free(r.argv);
	return 0;
}
