/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects a mosix-mfs that is alive but hung: requests wait in the kernel and it reads none of
 * them. The daemon kills it, so that a new process can resume the mount. Waiting for a server does
 * not look like a hang: mosix-mfs keeps reading requests while others are in flight, and never
 * blocks all of its threads.
 */
#ifndef MOSIX_DAEMON_MFS_HANG_DETECTOR_H
#define MOSIX_DAEMON_MFS_HANG_DETECTOR_H

#include "daemon/mfs/mount_state.h"
#include "proto/mosix.pb-c.h"

struct hang_detector {
	bool is_armed;         /* the process has greeted, and was not reported yet */
	unsigned int has_read; /* the connections from which it has read since the last tick */
	uint64_t fetched, sealed_fetched; /* the last reported counts */
	unsigned int stalled_ticks; /* consecutive ticks in which it read no waiting request */
	unsigned int good_ticks;    /* all other ticks */
	unsigned int early_hangs;   /* consecutive processes that hung soon after their start */
};

enum hang_verdict { MFS_WORKS, MFS_HANGS, MFS_HANGS_AGAIN };

/* Resets the detector for a new process. */
void hang_detector_reset(struct hang_detector *h);
void hang_detector_on_usage(struct hang_detector *h, const Mosix__MfsUsage *m);

/*
 * Advances the detector; call it once a second. @waits is from mfs_mount_state_waiting().
 * Reports a hang once per process. MFS_HANGS_AGAIN means that its predecessors hung too, so the
 * next one probably would as well.
 */
enum hang_verdict hang_detector_tick(struct hang_detector *h, unsigned int waits);
/* Advances the detector for @p and kills it if it hangs. After repeated hangs, also drops @k. */
void hang_detector_check(struct hang_detector *h, struct mfs_mount_state *k,
			 const struct process *p);

#endif
