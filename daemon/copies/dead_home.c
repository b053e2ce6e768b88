/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Freezes the copies whose home is lost, thaws them when it comes back, and kills them when it
 * stays away. daemon/cluster/dead_nodes.h gives the times.
 */
#include <errno.h>
#include <string.h>

#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/job_marks.h"
#include "common/system/cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/thaw.h"

static void freeze_copy(struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64];
	int r;

	if (c->frozen_for_dead_home || c->checkpoint_req ||
	    c->state != MOSIX__GUEST_STATE__GUEST_RUNNING)
		return;
	copy_cgroup(c, group, sizeof(group));
	/* Do not wait for the freeze to complete. */
	r = cgroup_freeze(group, 0);
	if (r < 0 && r != -ETIMEDOUT)
		log_warn("Cannot freeze copy %s, whose home is dead: %s", copy_title(c),
			 strerror(-r));
	else
		log_warn("Copy %s is frozen until %s comes back", copy_title(c),
			 node_title(c->d, jobid_home(c->key.job)));
	c->frozen_for_dead_home = r >= 0 || r == -ETIMEDOUT;
}

/* Waiting for the link is not enough: home may have given the job up meanwhile. */
void copy_home_is_back(struct copy *c)
{
	int r = 0;

	if (!c->frozen_for_dead_home)
		return;
	c->frozen_for_dead_home = false;
	if (c->state == MOSIX__GUEST_STATE__GUEST_RUNNING && !c->settings.frozen &&
	    !c->awaits_memory)
		r = copy_thaw(c);
	if (r < 0)
		log_err("Cannot thaw copy %s: %s", copy_title(c), strerror(-r));
	else
		log_info("Copy %s continues: its home is back", copy_title(c));
}

static void end_copy(struct copy *c, const struct node *home)
{
	if (c->killed)
		return;
	if (c->detached && !node_is_lost_for_good(home)) {
		freeze_copy(c);
		return;
	}
	log_warn("Killing copy %s: its home, %s, has not come back", copy_title(c),
		 node_title(c->d, home->number));
	copy_kill(c);
}

void copies_home_lost(struct node *home, bool expired)
{
	struct copy *c, *tmp;

	HASH_ITER (hh, home->d->copies->table, c, tmp) {
		if (jobid_home(c->key.job) != home->number)
			continue;
		job_mark_set(jobid_make(home->number, 0), JOB_MARK_HOME_LOST, NULL);
		if (expired)
			end_copy(c, home);
		else
			freeze_copy(c);
	}
}

void copies_abandon(struct mosixd *d, uint64_t job, uint32_t uid)
{
	const struct node *home = nodes_find(d, jobid_home(job));
	struct copy *c, *tmp;

	if (home && node_is_linked(home))
		return;
	HASH_ITER (hh, d->copies->table, c, tmp) {
		if (c->key.job != job || c->uid != uid || c->killed)
			continue;
		log_warn("Killing copy %s: its user has restored the job at a new home",
			 copy_title(c));
		copy_kill(c);
	}
}
