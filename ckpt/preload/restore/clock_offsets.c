/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: replaces the offsets of the job's new time namespace
 * by those that the worker has chosen (ckpt/time/job_clocks.h). The kernel allows that until the
 * first process enters the namespace. A changed image would not do: criu computes the offsets from
 * the time at which it happens to read the image.
 */
#include "ckpt/preload/restore/clock_offsets.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/user_paths.h"

/* Without the file, as after a checkpoint, criu's offsets stay. */
static int replace_offsets(void)
{
	const int from = open(CLOCK_OFFSETS_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	char text[128];
	ssize_t len;
	int to;

	if (from < 0)
		return 0;
	len = read(from, text, sizeof(text));
	close(from);
	to = len > 0 ? open("/proc/self/timens_offsets", O_WRONLY | O_CLOEXEC) : -1;
	if (to < 0)
		return -1;
	len = write(to, text, (size_t)len);
	close(to);
	return len < 0 ? -1 : 0;
}

int setns(int fd, int type)
{
	int r = 0;

	user_paths_suspend(true);
	if (type == CLONE_NEWTIME)
		r = replace_offsets();
	user_paths_suspend(false);
	return r < 0 ? -1 : (int)syscall(SYS_setns, fd, type);
}
