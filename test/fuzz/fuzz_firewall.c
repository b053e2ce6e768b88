/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the readers of firewall rules, with the JSON of nftables and the text of iptables-save. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "common/cleanup.h"
#include "daemon/check/firewall_rules.h"

static void walk(json_t *rules)
{
	json_t *blocks = json_array();

	firewall_find_blocks(rules, pool_of(0x0ad50000, 16), blocks);
	fuzz_check(json_array_size(blocks) <= json_array_size(rules));
	json_decref(blocks);
	json_decref(rules);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = strndup((const char *)data, size);

	fuzz_check(text);
	walk(json_loads(text, 0, NULL));
	walk(firewall_parse_iptables(text));
	return 0;
}
