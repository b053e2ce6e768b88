/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Freezes the copies whose home is lost, thaws them when it comes back, and kills them when it
 * stays away. daemon/cluster/dead_nodes.h gives the times.
 */
#include <errno.h>
#include <string.h>

#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/nodes.h"
#include "daemon/guests/guests_priv.h"

static void freeze_copy(struct guest *g)
{
	char group[CGROUP_PATH_MAX + 64];
	int r;

	if (g->frozen_for_dead_home || g->checkpoint_req ||
	    g->state != MOSIX__GUEST_STATE__GUEST_RUNNING)
		return;
	guest_cgroup(g, group, sizeof(group));
	/* Do not wait for the freeze to complete. */
	r = cgroup_freeze(group, 0);
	if (r < 0 && r != -ETIMEDOUT)
		log_warn("Cannot freeze copy %s, whose home is dead: %s", guest_title(g),
			 strerror(-r));
	else
		log_warn("Copy %s is frozen until %s comes back", guest_title(g),
			 node_title(g->d, jobid_home(g->key.job)));
	g->frozen_for_dead_home = r >= 0 || r == -ETIMEDOUT;
}

/* Waiting for the link is not enough: home may have given the job up meanwhile. */
void guest_home_is_back(struct guest *g)
{
	int r = 0;

	if (!g->frozen_for_dead_home)
		return;
	g->frozen_for_dead_home = false;
	if (g->state == MOSIX__GUEST_STATE__GUEST_RUNNING && !g->settings.frozen)
		r = guest_thaw(g);
	if (r < 0)
		log_err("Cannot thaw copy %s: %s", guest_title(g), strerror(-r));
	else
		log_info("Copy %s continues: its home is back", guest_title(g));
}

static void end_copy(struct guest *g, const struct node *home)
{
	if (g->killed)
		return;
	if (g->detached && !node_is_lost_for_good(home)) {
		freeze_copy(g);
		return;
	}
	log_warn("Killing copy %s: its home, %s, has not come back", guest_title(g),
		 node_title(g->d, home->number));
	guest_kill(g);
}

void guests_home_lost(struct node *home, bool expired)
{
	struct guest *g, *tmp;

	HASH_ITER (hh, home->d->guests->table, g, tmp) {
		if (jobid_home(g->key.job) != home->number)
			continue;
		if (expired)
			end_copy(g, home);
		else
			freeze_copy(g);
	}
}
