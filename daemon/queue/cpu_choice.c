/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the sizes of the nodes that have home's instructions; see cpu_choice.h. */
#include "daemon/queue/cpu_choice.h"

#include <sys/param.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/hash.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "policy/balance/load.h"

/* After that, a node that this daemon has never heard may be only a spare address in the map. */
#define BOOT_USEC INT64_C(600000000)

static struct size {
	uint32_t cpus, memory_mib, classes;
} *sizes;
static size_t size_count, size_max;
static bool is_in_force; /* jobs wait, and a node is known to lack instructions */

/* Returns false if @n will take no job as things are. One that is down or full may do so again. */
static bool find_size(const struct node *n, struct size *ret)
{
	struct node_facts f;

	*ret = (struct size){UINT32_MAX, UINT32_MAX, UINT32_MAX};
	if (!gossip_io_facts(n, &f) || !f.cpus)
		return node_info(n) || gossip_io_is_alive(n) ||
		       clock_usec() - n->d->started_usec < BOOT_USEC;
	ret->cpus = howmany(f.cpus, 1000);
	ret->memory_mib =
		f.mem_total - load_reserve_mib(f.mem_total, n->d->config.conf.memory_reserve);
	if (n->self)
		return !n->d->admin.drain;
	ret->classes = f.classes;
	return !(f.flags & NODE_DRAINING) && (!(f.flags & NODE_NO_GUESTS) || f.guests);
}

static void list_sizes(struct mosixd *d)
{
	size_count = 0;
	is_in_force = false;
	for (struct node *n = waiting_count() ? nodes_first(d) : NULL; n; n = n->hh.next) {
		struct size size;

		if (!node_is_listed(n))
			continue;
		if (node_info(n) && !compatibility_can_start(n, CPU_NEED_AT_LEAST)) {
			is_in_force = true;
		} else if (find_size(n, &size) &&
			   ARRAY_APPEND(sizes, size_max, size_count, size) < 0) {
			is_in_force = false;
			return;
		}
	}
}

bool cpu_choice_update(struct mosixd *d)
{
	static uint64_t hash;
	const uint64_t before = hash;

	list_sizes(d);
	hash = is_in_force ? hash_more(HASH_START, sizes, size_count * sizeof(*sizes)) : 0;
	return hash != before;
}

bool cpu_choice_avoids_lesser(const Mosix__WaitingJob *m)
{
	if (m->any_cpu || m->n_allowed)
		return false;
	for (size_t i = 0; is_in_force && i < size_count; i++)
		if (sizes[i].cpus >= m->cpus && sizes[i].memory_mib >= m->memory_mib &&
		    m->job_class < 8 && sizes[i].classes >> m->job_class & 1)
			return true;
	return !is_in_force;
}
