/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a copy's memory from /proc, and marks and freezes its cgroup; see copy_memory.h. */
#include "daemon/copies/copy_memory.h"

#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "common/log.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/freeze_mark.h"
#include "common/system/kernel_file.h"
#include "daemon/base/cgroups.h"
#include "daemon/copies/copies_priv.h"

#define PIDS_MAX 4096
#define REGROW_S 300 /* for which a resumed job keeps the room that it has waited for */

bool copy_is_arriving(const struct copy *c)
{
	return c->state_known && !c->discarded &&
	       (c->state == MOSIX__GUEST_STATE__GUEST_RESTORING ||
		(c->state == MOSIX__GUEST_STATE__GUEST_STARTING && c->resume_mib));
}

uint32_t copy_reserved_mib(const struct copy *c)
{
	if (c->state == MOSIX__GUEST_STATE__GUEST_ENDED || c->discarded)
		return 0;
	if (c->resume_mib && (uint64_t)time(NULL) < c->start_time + REGROW_S)
		return c->resume_mib;
	return MAX(c->need.memory_mib, copy_is_arriving(c) ? c->arriving_mib : 0);
}

uint64_t copy_read_cpu_usec(const struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64];
	uint64_t usec;

	copy_cgroup(c, group, sizeof(group));
	return cgroup_cpu_usec(group, &usec) < 0 ? 0 : usec;
}

struct memory_use copy_read_memory(const struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64];
	pid_t pids[PIDS_MAX];
	int count;

	copy_cgroup(c, group, sizeof(group));
	count = cgroup_pids(group, pids, PIDS_MAX);
	return memory_use_read(group, pids, MIN(count, PIDS_MAX), false);
}

uint64_t copy_read_swapped_bytes(const struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64], text[32];

	copy_cgroup(c, group, sizeof(group));
	if (!kernel_file_read(group, "memory.swap.current", text, sizeof(text)))
		return 0;
	return number_after(text, "", 10);
}

bool copy_is_being_dumped(const struct copy *c)
{
	return c->checkpoint_req || c->state == MOSIX__GUEST_STATE__GUEST_DUMPING ||
	       c->state == MOSIX__GUEST_STATE__GUEST_DUMPED;
}

bool copy_is_freeze_requested(const struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64];

	copy_cgroup(c, group, sizeof(group));
	return cgroup_is_freeze_requested(group);
}

void copy_set_awaits_memory(struct copy *c, bool awaits)
{
	char group[CGROUP_PATH_MAX + 64];
	int r;

	copy_cgroup(c, group, sizeof(group));
	c->awaits_memory = awaits;
	c->is_thaw_due = !awaits && c->checkpoint_req;
	/* Home may have replaced a copy without a lease, so the guest thaws such a copy. */
	if (!awaits && freeze_mark_is_set(group, MARK_LEASE))
		(void)freeze_mark_set(group, MARK_MEMORY, false);
	/* Only home knows whether the user has frozen an inherited copy; its settings thaw it. */
	if (!awaits && (c->settings.received || !c->inherited) &&
	    !freeze_mark_is_set(group, MARK_LEASE))
		copy_apply_freezer(c);
	/* The mark outlasts the freeze at both ends, in case this daemon is killed in between. */
	r = freeze_mark_set(group, MARK_MEMORY, awaits);
	if (r == 0 && awaits && !copy_is_being_dumped(c))
		r = cgroup_freeze(group, 0);
	if (r < 0 && r != -ETIMEDOUT && r != -ENOENT)
		log_warn("Cannot %s copy %s: %s", awaits ? "freeze" : "unmark", copy_title(c),
			 strerror(-r));
	/* The guest reports the mark to home. During a dump, it also freezes the job. */
	(void)copy_send_ref(c, MOSIX__MSG_TYPE__MSG_GUEST_STATS_REQUEST);
}

void copy_recover_awaits_memory(struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64];

	copy_cgroup(c, group, sizeof(group));
	c->awaits_memory = freeze_mark_is_set(group, MARK_MEMORY);
}
