/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parser of a peer's reason for refusing links. Accepted text must be printable and pack
 * to the same bytes.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "daemon/cluster/gossip/gossip_card_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char text[REFUSAL_MAX];
	uint8_t again[REFUSAL_MAX];

	if (!refusal_unpack(data, size, text))
		return 0;
	fuzz_check(*text && strlen(text) < size);
	for (const char *p = text; *p; p++)
		fuzz_check(*p >= ' ' && *p <= '~');
	fuzz_check(refusal_pack(again, text) == 1 + strlen(text));
	fuzz_check(memcmp(again, data, 1 + strlen(text)) == 0);
	return 0;
}
