/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fetches the firewall's rules, and has firewall_rules.c judge them (firewall.h). */
#include "daemon/check/firewall.h"

#include <fcntl.h>
#include <nftables/libnftables.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "daemon/check/firewall_rules.h"

static void check_nftables(struct pool pool, json_t *blocks)
{
	struct nft_ctx *nft = nft_ctx_new(NFT_CTX_DEFAULT);
	json_t *listing = NULL;

	if (!nft)
		return;
	/* Terse: the named sets of a block list can be huge. */
	nft_ctx_output_set_flags(nft, NFT_CTX_OUTPUT_JSON | NFT_CTX_OUTPUT_TERSE);
	if (nft_ctx_buffer_output(nft) == 0 && nft_ctx_buffer_error(nft) == 0 &&
	    nft_run_cmd_from_buffer(nft, "list ruleset") == 0)
		listing = json_loads(nft_ctx_get_output_buffer(nft), 0, NULL);
	firewall_find_blocks(json_object_get(listing, "nftables"), pool, blocks);
	json_decref(listing);
	nft_ctx_free(nft);
}

/* Asking iptables-legacy would load its table into the kernel, so look first. */
static bool has_legacy_table(void)
{
	_cleanup_free_ char *names = NULL;

	return file_read_at(AT_FDCWD, "/proc/net/ip_tables_names", 4096, &names, NULL) == 0 &&
	       strstr(names, "filter\n");
}

static void check_legacy(struct pool pool, json_t *blocks)
{
	/* NOLINTNEXTLINE(cert-env33-c): the command is a constant */
	FILE *f = popen("iptables-legacy-save -t filter 2>/dev/null", "re");
	const size_t first = json_array_size(blocks);
	_cleanup_free_ char *text = NULL;
	json_t *rules = NULL;
	size_t size = 0;

	if (!f)
		return;
	if (getdelim(&text, &size, '\0', f) > 0)
		rules = firewall_parse_iptables(text);
	pclose(f);
	firewall_find_blocks(rules, pool, blocks);
	json_decref(rules);
	for (size_t i = first; i < json_array_size(blocks); i++)
		json_object_set_new(json_array_get(blocks, i), "legacy", json_true());
}

json_t *firewall_blocks_json(struct pool pool)
{
	json_t *blocks = json_array();

	if (!pool.prefix)
		return blocks;
	check_nftables(pool, blocks);
	if (has_legacy_table())
		check_legacy(pool, blocks);
	return blocks;
}
