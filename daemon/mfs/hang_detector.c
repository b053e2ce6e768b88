/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects a hung mosix-mfs (hang_detector.h). Counts ticks instead of time, so that a suspension of
 * the node or of the daemon does not count as waiting.
 */
#include "daemon/mfs/hang_detector.h"

#include "common/fail_point.h"
#include "common/log.h"

#define HUNG_TICKS TEST_NUMBER("mfs/hung-seconds", 30)
/* A process that works for this many ticks has got past the point where its predecessor hung. */
#define GOOD_TICKS 10
#define AGAIN_MAX 3

void hang_detector_reset(struct hang_detector *h)
{
	*h = (struct hang_detector){.early_hangs = h->early_hangs};
}

void hang_detector_on_usage(struct hang_detector *h, const Mosix__MfsUsage *m)
{
	if (!m->has_fetched || m->fetched == h->fetched)
		return;
	if (m->fetched - m->sealed_fetched != h->fetched - h->sealed_fetched)
		h->has_read |= 1u << MOUNT_FD_FUSE;
	if (m->sealed_fetched != h->sealed_fetched)
		h->has_read |= 1u << MOUNT_FD_SEALED;
	h->fetched = m->fetched;
	h->sealed_fetched = m->sealed_fetched;
}

enum hang_verdict hang_detector_tick(struct hang_detector *h, unsigned int waits)
{
	const bool works = !(waits & ~h->has_read);

	h->has_read = 0;
	if (works) {
		h->stalled_ticks = 0;
		if (++h->good_ticks == GOOD_TICKS)
			h->early_hangs = 0;
		return MFS_WORKS;
	}
	if (!h->is_armed || ++h->stalled_ticks < HUNG_TICKS)
		return MFS_WORKS;
	h->is_armed = false;
	if (++h->early_hangs < AGAIN_MAX)
		return MFS_HANGS;
	h->early_hangs = 0;
	return MFS_HANGS_AGAIN;
}

void hang_detector_check(struct hang_detector *h, struct mfs_mount_state *k,
			 const struct process *p)
{
	const enum hang_verdict state =
		p->pidfd < 0 ? MFS_WORKS : hang_detector_tick(h, mfs_mount_state_waiting(k));

	if (state == MFS_WORKS)
		return;
	log_warn(
		"mosix-mfs (process %d) hangs: it has read no waiting request for %u s; killing it",
		(int)p->pid, h->stalled_ticks);
	if (state == MFS_HANGS_AGAIN) {
		log_err("mosix-mfs hangs each time it resumes its mount; creating a new mount; "
			"jobs of other nodes that run here have lost their files");
		mfs_mount_state_drop(k);
	}
	process_kill(p);
}
