/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Times how long each node has been lost, and tells the other parts (dead_nodes.h). */
#include "daemon/cluster/dead_nodes.h"

#include "common/fail_point.h"
#include "common/mfs/lost_copies.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"

/* A copy whose home is lost is killed after this many grace periods. */
#define END_GRACES TEST_NUMBER("dead-nodes/end-graces", 2)
/* A detached job waits longer, because its home may be repaired or relocated. */
#define DETACHED_MS (INT64_C(7) * 24 * 3600 * 1000)
/* Two nodes may notice the same failure this far apart. */
#define MARGIN_MS TEST_NUMBER("dead-nodes/margin-ms", 10000)
/* A node that has been back for so long has nothing left of its former copies. */
#define SETTLED_MS TEST_NUMBER("dead-nodes/settled-ms", 600000)

bool node_is_lost(const struct node *n)
{
	return !n->peer && !gossip_io_is_alive(n);
}

static void track_node(struct node *n, int64_t now)
{
	int64_t grace = (int64_t)n->d->config.conf.grace * 1000, lost;
	int64_t end_ms = grace * END_GRACES;

	if (!node_is_lost(n)) {
		n->alive_since_ms = n->alive_since_ms ? n->alive_since_ms : now;
		n->lost_since_ms = 0;
		n->reported_lost = false;
		return;
	}
	/* A job that was killed in the first seconds of this outage has its record already. */
	if (n->alive_since_ms && now - n->alive_since_ms >= SETTLED_MS)
		lost_copies_forget(n->number, SETTLED_MS);
	n->alive_since_ms = 0;
	if (!n->lost_since_ms)
		n->lost_since_ms = now;
	lost = now - n->lost_since_ms;
	if (lost >= DETACHED_MS)
		PUBLISH_TOP_DOWN(n->d, node_given_up, n, true);
	if (lost >= grace)
		PUBLISH(n->d, node_lost, n, lost >= end_ms);
	if (lost < end_ms + MARGIN_MS || n->reported_lost)
		return;
	n->reported_lost = true;
	PUBLISH_TOP_DOWN(n->d, node_given_up, n, false);
}

void dead_nodes_tick(struct mosixd *d)
{
	int64_t now = clock_ms();

	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (!n->self)
			track_node(n, now);
}

bool node_is_lost_for_good(const struct node *n)
{
	return n->lost_since_ms && clock_ms() - n->lost_since_ms >= DETACHED_MS;
}
