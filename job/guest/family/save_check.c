/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at each process of the member; see save_check.h. */
#include "job/guest/family/save_check.h"

#include <errno.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"

/* mosix-watcher traces a process from its execve() until it has become a deputy, or stays. */
static int check_tracer(pid_t pid, struct err *e)
{
	_cleanup_free_ char *status = NULL;

	if (proc_read(pid, "status", &status) < 0 || !number_after(status, "\nTracerPid:", 10))
		return 0;
	return err_set(e, -EAGAIN, "it keeps starting programs; try again");
}

int save_check_member(const struct job_copy *c, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(c->cgroup, &pids);
	int r = count < 0 ? err_sys(e, count, "cannot list its processes") : 0;

	for (int i = 0; r == 0 && i < count; i++)
		r = check_tracer(pids[i], e);
	return r;
}
