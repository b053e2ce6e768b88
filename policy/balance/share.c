/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes the weights of servers; see share.h. */
#include "policy/balance/share.h"

#include <math.h>

#include "policy/balance/cost.h"

uint32_t share_weight(const struct node_facts *n, uint32_t servers, uint32_t demand)
{
	struct cost_node c;

	cost_node_init(&c, n, (double)n->runnable - demand);
	return (uint32_t)fmax(1, fmin(SHARE_MAX, round(SHARE_STANDARD / cost_time(&c, servers))));
}

bool share_has_changed(uint32_t before, uint32_t now)
{
	return 4 * now > 5 * before || 4 * before > 5 * now;
}
