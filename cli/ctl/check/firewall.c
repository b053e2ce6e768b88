/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl check: reports a firewall that blocks the networks of jobs, with its own commands. */
#include <string.h>

#include "cli/ctl/check/judge_priv.h"
#include "common/cleanup.h"
#include "common/net/job_address.h"

#define DEVICE GATEWAY_DEVICE

static char *commands_for(const json_t *block)
{
	const char *kind = report_text(block, "kind");
	const char *iptables = json_object_get(block, "legacy") ? "iptables-legacy" : "iptables";
	const char *chain = strcmp(kind, "docker") ? "FORWARD" : "DOCKER-USER";

	if (!strcmp(kind, "firewalld"))
		return format_text("firewall-cmd --permanent --zone=trusted --add-interface=" DEVICE
				   " && firewall-cmd --reload");
	if (!strcmp(kind, "ufw"))
		return format_text("ufw route allow in on " DEVICE
				   " && ufw route allow out on " DEVICE
				   " && ufw allow in on " DEVICE " to any port %d",
				   GATEWAY_DNS_PORT);
	if (!strcmp(kind, "docker") || !strcmp(kind, "iptables"))
		return format_text("%s -I %s -i " DEVICE " -j ACCEPT && %s -I %s -o " DEVICE
				   " -j ACCEPT",
				   iptables, chain, iptables, chain);
	return format_text("for d in iifname oifname; do nft insert rule %s %s %s $d " DEVICE
			   " accept; done",
			   report_text(block, "family"), report_text(block, "table"),
			   report_text(block, "chain"));
}

void judge_firewall(const struct checked_node *n, struct findings *f)
{
	const json_t *blocks = json_object_get(n->report, "forward_blocks");
	/* Many machines run Docker and never a job with its own network. */
	const bool hint = !json_is_true(json_object_get(n->report, "has_gateway"));

	for (size_t i = 0; i < json_array_size(blocks); i++) {
		const json_t *block = json_array_get(blocks, i);
		_cleanup_free_ char *commands = commands_for(block);

		finding_add(
			f, "firewall", hint,
			format_text("the firewall of %s (%s, chain %s) drops forwarded packets: "
				    "jobs started there with --net or -p cannot reach other "
				    "machines or be reached",
				    n->name, report_text(block, "kind"),
				    report_text(block, "chain")),
			commands ? format_text("on %s, now and at each boot (see "
					       "mosix-gateway(8)): %s",
					       n->name, commands)
				 : NULL);
	}
}
