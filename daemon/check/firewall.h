/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads this node's firewall rules for mosix-check, from nftables and from iptables-legacy. */
#ifndef MOSIX_DAEMON_CHECK_FIREWALL_H
#define MOSIX_DAEMON_CHECK_FIREWALL_H

#include <jansson.h>

#include "common/net/job_address.h"

/*
 * Returns the chains that block the jobs in @pool (firewall_rules.h). Those of iptables-legacy have
 * the member "legacy".
 */
json_t *firewall_blocks_json(struct pool pool);

#endif
