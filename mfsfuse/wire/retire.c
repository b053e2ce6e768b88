/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Freezes and kills an old file-system process (retire.h). */
#include "mfsfuse/wire/retire.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

/* Other threads are stopped meanwhile, and clients give up their caches after a second. */
#define FREEZE_MS 300

/* Interrupts the threads that are not traced yet. Returns their number, and all in @ret_count. */
static int interrupt_threads(pid_t pid, int *ret_count)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *entry;
	int added = 0, r;

	r = fd_opendir(AT_FDCWD, proc_path(pid, "task").s, &dir);
	if (r < 0)
		return r;
	*ret_count = 0;
	while ((entry = readdir(dir))) {
		const pid_t tid = (pid_t)number_parse(entry->d_name, 1, INT32_MAX);

		if (tid <= 0)
			continue;
		++*ret_count;
		if (ptrace(PTRACE_SEIZE, tid, 0, 0) == 0)
			added += ptrace(PTRACE_INTERRUPT, tid, 0, 0) == 0;
	}
	return added;
}

int retire_freeze(pid_t pid, struct err *e)
{
	const int64_t end = clock_ms() + FREEZE_MS;
	int traced = 0, stopped = 0, count = 0, status;

	/* Only a list that is read after all known threads have stopped is complete. */
	while (clock_ms() < end) {
		const int added = interrupt_threads(pid, &count);

		if (added < 0)
			return err_sys(e, added, "its threads cannot be listed");
		traced += added;
		if (!traced)
			return err_set(e, -EPERM, "it cannot be traced");
		if (stopped == count && traced == count)
			return 0;
		usleep(200);
		while (waitpid(-1, &status, __WALL | WNOHANG) > 0) {
			if (WIFSTOPPED(status))
				stopped++;
			else
				traced--;
		}
	}
	return err_set(e, -EBUSY, "it is busy");
}

int retire_kill(struct err *e)
{
	if (pidfd_send_signal(RETIRE_PIDFD, SIGKILL, NULL, 0) < 0)
		return err_sys(e, -errno, "it cannot be killed");
	while (waitpid(-1, NULL, __WALL) > 0 || errno == EINTR)
		;
	return 0;
}
