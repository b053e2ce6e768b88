/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the areas at the source, and injects madvise() at the destination; see wiped_areas.h. */
#include "ckpt/memory/wiped_areas.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/system/proc.h"

static int save_process(Worker__Extra *extra, pid_t pid)
{
	_cleanup_(ranges_done) struct ranges found = {0};
	Worker__WipedArea area = WORKER__WIPED_AREA__INIT;
	int r = proc_ns_pid(pid, &area.pid);

	if (r == 0)
		r = memory_wiped(pid, &found);
	for (size_t i = 0; r == 0 && i < found.count; i++) {
		area.start = found.list[i].start;
		area.size = found.list[i].end - area.start;
		r = MSG_APPEND(extra, wiped_areas, &area) ? 0 : -ENOMEM;
	}
	return r == -ENOENT || r == -ESRCH ? 0 : r;
}

int wiped_areas_save(const char *cgroup, Worker__Extra *extra)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && i < count; i++)
		r = save_process(extra, pids[i]);
	return r;
}

/* One injection serves all areas, because each injection reads all mappings of the process. */
int wiped_areas_restore(const Worker__Extra *extra, pid_t pid, pid_t inner)
{
	Worker__WipedArea *const *areas = extra->wiped_areas;
	struct injection in;
	size_t i = 0;
	int r, e;

	while (i < extra->n_wiped_areas && areas[i]->pid != inner)
		i++;
	if (i == extra->n_wiped_areas)
		return 0;
	r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL);
	if (r < 0)
		return r;
	for (; r == 0 && i < extra->n_wiped_areas && areas[i]->pid == inner; i++)
		r = (int)inject_call(&in, SYS_madvise, (long)areas[i]->start, (long)areas[i]->size,
				     MADV_WIPEONFORK, 0);
	e = inject_end(&in);
	return r < 0 ? r : e;
}
