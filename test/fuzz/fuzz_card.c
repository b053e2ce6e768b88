/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parsers of gossip cards, lists of versions and claims to node numbers. Accepted input
 * must be safe to use without further checks, and must pack to equivalent bytes.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "daemon/cluster/gossip/gossip_card_wire.h"

static void check_card(const uint8_t *data, size_t size)
{
	uint8_t again[CARD_MAX];
	struct card c;
	size_t len;

	if (!card_unpack(data, size, &c))
		return;
	fuzz_check(c.number && c.port && strlen(c.name) <= CARD_NAME_MAX);
	fuzz_check(!strpbrk(c.name, "/ \n\033"));
	fuzz_check(!c.version[0] || is_version_valid(c.version));
	if (size == CARD_SIZE + strlen(c.name))
		c.version[0] = '\0';
	len = card_pack(&c, again);
	fuzz_check(len <= size);
	/* Any non-zero byte 21 means busy. Byte 0 is the kind, which the caller checks. */
	again[0] = data[0];
	fuzz_check(!again[21] == !data[21]);
	again[21] = data[21];
	fuzz_check(memcmp(again, data, len) == 0);
}

static void check_versions(const uint8_t *data, size_t size)
{
	struct node_version list[VERSIONS_MAX];
	uint8_t again[VERSIONS_SIZE_MAX];
	const size_t count = versions_unpack(data, size, list);
	const size_t len = versions_pack(list, count, again);

	for (size_t i = 0; i < count; i++)
		fuzz_check(!strpbrk(list[i].text, "/ \n\033"));
	fuzz_check(!count || (len <= size && memcmp(again + 1, data + 1, len - 1) == 0));
}

static void check_claim(const uint8_t *data, size_t size, enum card_kind kind)
{
	uint8_t again[CLAIM_SIZE];
	uint32_t number;
	uint64_t whose;

	if (!claim_unpack(data, size, kind, &number, &whose))
		return;
	claim_pack(again, kind, number, whose);
	fuzz_check(memcmp(again, data, sizeof(again)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	check_card(data, size);
	check_versions(data, size);
	check_claim(data, size, JOIN_ASK);
	check_claim(data, size, JOIN_ANSWER);
	check_claim(data, size, CARD_CONFLICT);
	return 0;
}
