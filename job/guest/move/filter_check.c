/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks that the processes of a restored job have a system call filter; see filter_check.h. */
#include "job/guest/move/filter_check.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/system/proc.h"

/* Reads line by line, because the list of groups can make the file very long. */
static bool is_unfiltered(pid_t pid)
{
	_cleanup_file_ FILE *f = fopen(proc_path(pid, "status").s, "re");
	_cleanup_free_ char *line = NULL;
	size_t size = 0;

	while (f && getline(&line, &size, f) > 0)
		if (strcmp(line, "Seccomp:\t0\n") == 0)
			return true;
	return false;
}

int filter_check(const char *cgroup, pid_t init, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);

	if (count < 0)
		return err_sys(e, count, "cannot list the processes of the restored job");
	for (int i = 0; i < count; i++)
		if (pids[i] != init && is_unfiltered(pids[i]))
			return err_set(e, -EPERM,
				       "the job was first started with --home and has no system "
				       "call filter; run or restore it at home");
	return 0;
}
