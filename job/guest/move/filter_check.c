/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks that the processes of a restored job have a system call filter; see filter_check.h. */
#include "job/guest/move/filter_check.h"

#include <errno.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"

int filter_check(const char *cgroup, pid_t init, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);

	if (count < 0)
		return err_sys(e, count, "cannot list the processes of the restored job");
	for (int i = 0; i < count; i++)
		if (pids[i] != init && tasks_is_unfiltered(pids[i]))
			return err_set(e, -EPERM,
				       "the job was first started with --home and has no system "
				       "call filter; run or restore it at home");
	return 0;
}
