/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job. Linux lets epoll watch a regular file on FUSE, but
 * not on a local disk or a tmpfs. Go offers it each file that it opens, so a job that has been away
 * has watches which cannot exist at home, or for the copy of a deleted file.
 */
#include "ckpt/preload/restore/file_watches.h"

#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/briefed.h"

int epoll_ctl(int instance, int op, int fd, struct epoll_event *event)
{
	const int r = (int)syscall(SYS_epoll_ctl, instance, op, fd, event);

	if (r == 0 || errno != EPERM || op != EPOLL_CTL_ADD)
		return r;
	if (file_watch_reports_once(event->events)) {
		briefed_report(BRIEFING_DROPS_WATCH);
		return 0;
	}
	briefed_report(BRIEFING_NEEDS_WATCH);
	errno = EPERM;
	return -1;
}
