/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes the memory that is left for further jobs; see budget.h. */
#include "daemon/memory/budget.h"

#include <sys/param.h>

#include "daemon/base/mosixd.h"
#include "daemon/copies/copies.h"
#include "daemon/sample/sample.h"
#include "policy/balance/load.h"

/* Sums what the copies have declared but not taken yet. */
static uint64_t promised_mib(struct mosixd *d)
{
	uint64_t sum = 0;

	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		if (c->state != MOSIX__GUEST_STATE__GUEST_ENDED && !c->discarded)
			sum += c->need.memory_mib - MIN(c->need.memory_mib, mib(c->rss));
	return sum;
}

struct memory_budget memory_budget(struct mosixd *d)
{
	const struct node_facts *n;
	uint32_t reserve;
	uint64_t taken;

	sample_refresh_memory(d);
	n = sample_facts(d);
	reserve = load_reserve_mib(n->mem_total, d->config.conf.memory_reserve);
	taken = reserve + promised_mib(d);
	return (struct memory_budget){.total_mib = n->mem_total - reserve,
				      .free_mib = n->mem_free - (uint32_t)MIN(taken, n->mem_free)};
}
