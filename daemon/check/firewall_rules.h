/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out whether a firewall drops the IPv4 packets that a home forwards for its jobs' networks.
 * It follows the first packet of a connection through the rules, once from a job and once to a job.
 * A rule applies only if it matches every such packet, whatever the port and the other end.
 */
#ifndef MOSIX_DAEMON_CHECK_FIREWALL_RULES_H
#define MOSIX_DAEMON_CHECK_FIREWALL_RULES_H

#include <jansson.h>

#include "common/net/job_address.h"

/*
 * @rules is the list "nftables" of libnftables-json(5). Appends an object to @blocks for each chain
 * that drops such packets, with "family", "table", "chain", and the firewall that manages it as
 * "kind": docker, ufw, firewalld, iptables or nft.
 */
void firewall_find_blocks(const json_t *rules, struct pool pool, json_t *blocks);
/* Translates the output of "iptables-save -t filter" into such a list. Modifies @text. */
json_t *firewall_parse_iptables(char *text);

#endif
