/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps CLOCK_MONOTONIC and CLOCK_BOOTTIME of a job running through a move. A job's clocks are
 * those of its node's kernel plus the offsets of its time namespace. criu would choose offsets that
 * let the clocks continue where they stood at the dump, and so lose the time in between.
 *
 * The source reads the job's clocks just before it sends a frame, and the destination reads its own
 * when that frame arrives. The difference is the right offset, less the frame's time on the way. So
 * the job's clocks never jump ahead and, as one frame is sent after the freeze, never run
 * backwards. Wall clocks play no part.
 *
 * The times on the way would still add up. So a job carries the offsets that it had on earlier
 * nodes, and gets at least these when it returns. Between moves they are in an extended attribute
 * of its cgroup. If the clocks of the nodes drift apart, the job follows the fastest one.
 *
 * A job that starts on another node has its offsets for home from the beginning.
 *
 * The clocks of a job that is restored from a checkpoint continue where they were saved. Those of
 * its children are then set forward to its own.
 */
#ifndef MOSIX_CKPT_TIME_JOB_CLOCKS_H
#define MOSIX_CKPT_TIME_JOB_CLOCKS_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/worker.pb-c.h"
#include "common/system/time_namespace.h"

/* The frames (ckpt/transfer/transfer.h) at which both workers read their clocks. */
enum clocks_moment {
	CLOCKS_AT_NEED,  /* has the connection to itself */
	CLOCKS_AT_STATE, /* follows the freeze, but may wait behind pages */
	_CLOCKS_MOMENTS,
};

/* A worker's own clocks at each moment; zero if that frame was not sent. */
struct clock_readings {
	struct clock_times at[_CLOCKS_MOMENTS];
};

void job_clocks_note(struct clock_readings *r, enum clocks_moment moment);

/*
 * Notes the offsets that a new copy in @cgroup needs on this kernel, and on the one at its home.
 * Returns 0 or a negative errno.
 */
int job_clocks_begin(const char *cgroup, struct clock_times here, struct clock_times at_home,
		     const char *home_boot_id);

/*
 * Source: sets extra->clocks for the job with the first process @init in @cgroup. Returns 0 or a
 * negative errno; -EOPNOTSUPP if the kernel has no time namespaces.
 */
int job_clocks_save(const struct clock_readings *sent, pid_t init, const char *cgroup,
		    Worker__Extra *extra);

/*
 * Destination, before criu restores the job into @cgroup: leaves the offsets for
 * ckpt/preload/restore/clock_offsets.c. @clocks is NULL for a checkpoint. Returns 0 or a negative
 * errno; -EOPNOTSUPP as above.
 */
int job_clocks_prepare(const struct clock_readings *arrived, const Worker__Clocks *clocks,
		       const char *cgroup);

/*
 * Computes the offsets for the kernel @kernel, by whose clocks the frames have @arrived. Returns
 * false if @clocks lacks the reading that follows the freeze.
 */
bool job_clocks_choose(const struct clock_readings *arrived, const Worker__Clocks *clocks,
		       uint64_t kernel, struct clock_times *ret);

#endif
