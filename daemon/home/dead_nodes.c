/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Jobs whose node or home is dead. */
#include "daemon/home/dead_nodes.h"

#include "ckpt/state/interrupted_calls.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/guests/guests_priv.h"
#include "daemon/home/jobs.h"
#include "daemon/moves/move.h"
#include <errno.h>
#include <string.h>

/* After so many times the grace a guest whose home is dead is ended. */
#define END_GRACES TEST_NUMBER("dead-nodes/end-graces", 2)
/* A detached job waits longer: its home may be repaired or moved to another place. */
#define DETACHED_MS ((int64_t)TEST_NUMBER("dead-nodes/detached-seconds", 7 * 24 * 3600) * 1000)
/* By so much two nodes may differ in when they noticed. */
#define MARGIN_MS TEST_NUMBER("dead-nodes/margin-ms", 10000)

static void freeze(struct guest *g)
{
	char group[CGROUP_PATH_MAX + 64];
	int r;

	if (g->frozen_lost || g->saving || g->state != MOSIX__GUEST_STATE__GUEST_RUNNING)
		return;
	guest_cgroup(g, group, sizeof(group));
	/* Whether it is frozen at once is not waited for. */
	r = cgroup_freeze(group, 0);
	if (r < 0 && r != -ETIMEDOUT)
		log_warn("Guest %s, whose home is dead, cannot be frozen: %s", guest_title(g),
			 strerror(-r));
	else
		log_warn("Guest %s is frozen until %s comes back", guest_title(g),
			 node_title(g->d, jobid_home(g->key.job)));
	g->frozen_lost = r >= 0 || r == -ETIMEDOUT;
}

/* Only home can say that this is still the job: it may have given it up. */
void guest_home_is_back(struct guest *g)
{
	char group[CGROUP_PATH_MAX + 64];
	struct call_waits none = {0};
	int r = 0;

	if (!g->frozen_lost)
		return;
	guest_cgroup(g, group, sizeof(group));
	g->frozen_lost = false;
	if (g->state == MOSIX__GUEST_STATE__GUEST_RUNNING && !g->word.frozen)
		r = calls_thaw(group, &none);
	if (r < 0)
		log_err("Guest %s cannot be thawed: %s", guest_title(g), strerror(-r));
	else
		log_info("Guest %s goes on: its home is back", guest_title(g));
}

static int64_t lost_ms(const struct guest *g)
{
	const struct node *home = nodes_find(g->d, jobid_home(g->key.job));

	return home && home->lost_ms ? clock_usec() / 1000 - home->lost_ms : 0;
}

static void end(struct guest *g)
{
	if (g->killed)
		return;
	if (g->detached && lost_ms(g) < DETACHED_MS) {
		freeze(g);
		return;
	}
	log_warn("Guest %s is ended: its home, %s, stays away", guest_title(g),
		 node_title(g->d, jobid_home(g->key.job)));
	guest_kill(g);
}

static void each_guest(const struct node *home, void (*what)(struct guest *g))
{
	struct guest *g, *tmp;

	HASH_ITER (hh, home->d->guests->table, g, tmp)
		if (jobid_home(g->key.job) == home->number)
			what(g);
}

static bool is_lost(const struct node *n)
{
	enum gossip_state s = gossip_io_state(n, NULL);

	return !n->peer && s != GOSSIP_ALIVE && s != GOSSIP_SUSPECT;
}

static void look_at(struct node *n, int64_t now)
{
	int64_t grace = (int64_t)n->d->config.conf.grace * 1000, lost;
	int64_t end_ms = grace * END_GRACES;

	if (!is_lost(n)) {
		n->found_ms = n->found_ms ? n->found_ms : now;
		n->lost_ms = 0;
		n->reported_lost = false;
		return;
	}
	n->found_ms = 0;
	if (!n->lost_ms)
		n->lost_ms = now;
	lost = now - n->lost_ms;
	if (lost >= DETACHED_MS) {
		moves_node_dead(n, true);
		jobs_node_dead(n, true);
	}
	if (lost >= end_ms)
		each_guest(n, end);
	else if (lost >= grace)
		each_guest(n, freeze);
	if (lost < end_ms + MARGIN_MS || n->reported_lost)
		return;
	n->reported_lost = true;
	moves_node_dead(n, false);
	jobs_node_dead(n, false);
}

void dead_nodes_tick(struct mosixd *d)
{
	int64_t now = clock_usec() / 1000;

	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (!n->self)
			look_at(n, now);
}

bool dead_nodes_is_for_good(const struct node *n)
{
	return n->lost_ms && clock_usec() / 1000 - n->lost_ms >= DETACHED_MS;
}

void dead_nodes_back(struct node *n)
{
	n->lost_ms = 0;
}
