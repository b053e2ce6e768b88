/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores the settings that a copy's home sends (GuestSettings), which balancing reads, and freezes
 * or thaws the copy accordingly. The sender is daemon/home/user_settings.c.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/need.h"
#include "daemon/copies/thaw.h"
#include "daemon/sample/sample.h"

/* During a move or checkpoint the guest process owns the freezer. Home repeats its order after a
 * move; copy_on_checkpoint_result() applies it after a checkpoint. */
void copy_apply_freezer(const struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64];
	int r;

	if (c->state != MOSIX__GUEST_STATE__GUEST_RUNNING || c->move_number || c->checkpoint_req ||
	    c->frozen_for_dead_home || (c->awaits_memory && !c->settings.frozen))
		return;
	copy_cgroup(c, group, sizeof(group));
	/* Do not wait for the freeze to complete. */
	r = c->settings.frozen ? cgroup_freeze(group, 0) : copy_thaw(c);
	if (r < 0 && r != -ETIMEDOUT)
		log_warn("Copy %s could not be %s: %s", copy_title(c),
			 c->settings.frozen ? "frozen" : "continued", strerror(-r));
}

void copy_settings_done(struct copy_settings *w)
{
	free(w->allowed);
	*w = (struct copy_settings){0};
}

static void take_settings(struct copy_settings *w, Mosix__GuestSettings *m)
{
	copy_settings_done(w);
	w->received = true;
	w->lock = m->lock;
	w->resident = m->resident;
	w->frozen = m->frozen;
	w->stay = m->stay;
	w->cpu_bound = m->cpu_bound;
	w->io_bound = m->io_bound;
	w->job_class = m->job_class <= JOB_CLASS_MAX ? (uint8_t)m->job_class : 0;
	w->born_usec =
		clock_usec() - (int64_t)(m->age_ms < INT32_MAX ? m->age_ms : INT32_MAX) * 1000;
	w->pulled_until_usec = clock_usec() + (int64_t)m->pulled_seconds * 1000000;
	w->allowed_count = (uint32_t)m->n_allowed;
	w->allowed = steal_ptr(m->allowed);
	m->n_allowed = 0;
	node_numbers_sort(w->allowed, w->allowed_count);
}

int copies_on_settings(struct mosixd *d, uint32_t from, Mosix__GuestSettings *m)
{
	struct copy *c;
	bool frozen;

	if (jobid_home(m->job) != from || m->n_allowed > JOB_NODES_MAX)
		return -EPROTO;
	c = copies_find(d, m->job, m->gen);
	if (!c)
		return 0;
	/* An earlier daemon may have frozen it. */
	frozen = c->settings.frozen || (!c->settings.received && c->inherited);
	take_settings(&c->settings, m);
	if (m->need)
		c->need = need_from_wire(m->need);
	else if (!c->need.memory_mib)
		c->need.memory_mib = mib(m->memory_hint);
	copy_home_is_back(c);
	if (c->settings.frozen || frozen)
		copy_apply_freezer(c);
	if (m->wants_stats)
		(void)copy_send_ref(c, MOSIX__MSG_TYPE__MSG_GUEST_STATS_REQUEST);
	return 0;
}
