/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: gives the job's first process its terminal as soon as
 * it becomes session leader. Processes inherit their controlling terminal only at fork(), but criu
 * sets the leader's after it has forked all others. They would lose /dev/tty, and shells their job
 * control.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/environment.h"

pid_t setsid(void)
{
	pid_t sid = (pid_t)syscall(SYS_setsid);
	const char *path = getenv(CTTY_ENV);
	int fd;

	/* Act only in the restored job's pid 1; criu itself is in another pid namespace. */
	if (sid != 1 || !path)
		return sid;
	/*
	 * Opening makes it the controlling terminal. The path does not exist if the job has none.
	 */
	fd = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
	if (fd >= 0)
		close(fd);
	return sid;
}
