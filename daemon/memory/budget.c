/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes the memory that is left for further jobs; see budget.h. */
#include "daemon/memory/budget.h"

#include <sys/param.h>

#include "common/job_id.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/mosixd.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/copy_memory.h"
#include "daemon/sample/sample.h"
#include "policy/balance/load.h"

#define DEBITED_MS 1000 /* for which a home itself counts a job against the node that it chose */

static bool is_debited_by(const struct copy *c, uint32_t node)
{
	struct job_facts facts;

	if (jobid_home(c->key.job) != node || c->need.cpus || c->inherited)
		return false;
	balancer_job_facts(c, &facts);
	return facts.here_ms < DEBITED_MS;
}

/* Sums the memory that copies have reserved but not taken, as node @to counts it; 0: all. */
struct promised {
	uint32_t to;
	uint64_t mib;
};

static void add_promised(void *sum, const struct copy *c)
{
	struct promised *p = sum;

	if (copy_reserved_mib(c) > mib(c->rss) && !is_debited_by(c, p->to))
		p->mib += copy_reserved_mib(c) - mib(c->rss);
}

static uint64_t promised_mib(struct mosixd *d)
{
	struct promised p = {0};

	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		add_promised(&p, c);
	return p.mib;
}

static uint32_t granted_mib(struct mosixd *d)
{
	uint32_t sum = 0;

	PUBLISH(d, count_granted, d, &sum);
	return sum;
}

struct memory_budget memory_budget(struct mosixd *d)
{
	const struct sample_headroom h = sample_read_headroom(d);
	const uint32_t reserve = load_reserve_mib(h.total_mib, d->config.conf.memory_reserve);
	const uint64_t taken = sample_is_starved(d) ? h.free_mib : reserve + promised_mib(d);

	return (struct memory_budget){.total_mib = h.total_mib - reserve,
				      .free_mib = h.free_mib - (uint32_t)MIN(taken, h.free_mib)};
}

void memory_budget_describe_load(struct mosixd *d, uint32_t to, struct node_facts *facts)
{
	struct promised p = {.to = to};

	balancer_visit_short(d, add_promised, &p);
	facts->mem_promised = (uint32_t)MIN(p.mib + granted_mib(d), UINT32_MAX);
}

void memory_budget_describe_start(struct copy *c, Mosix__GuestStartResult *result)
{
	result->has_lacks_memory = result->lacks_memory =
		c->need.memory_mib && !c->need.cpus &&
		memory_budget(c->d).free_mib <= granted_mib(c->d);
}
