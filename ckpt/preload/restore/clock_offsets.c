/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: raises the offsets of the job's new time namespace
 * to those that the worker has chosen (ckpt/time/job_clocks.h). The kernel allows that until the
 * first process enters the namespace. A changed image would not do: criu computes the offsets from
 * the time at which it happens to read the image.
 */
#include "ckpt/preload/restore/clock_offsets.h"

#include <errno.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/user_paths.h"
#include "common/system/time_namespace.h"

/* Without the file, criu's offsets stay. They let the clocks continue where they were saved. */
static int raise_offsets(void)
{
	struct clock_times chosen, saved;
	int r = time_offsets_read(CLOCK_OFFSETS_FILE, &chosen);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = time_offsets_read(OWN_TIME_OFFSETS, &saved);
	return r < 0 ? r : time_offsets_write(OWN_TIME_OFFSETS, 0, clock_times_max(chosen, saved));
}

int setns(int fd, int type)
{
	int r = 0;

	user_paths_suspend(true);
	if (type == CLONE_NEWTIME)
		r = raise_offsets();
	user_paths_suspend(false);
	return r < 0 ? -1 : (int)syscall(SYS_setns, fd, type);
}
