/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at each process of the member; see save_check.h. */
#include "job/guest/family/save_check.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/own_shm.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/mount_point.h"
#include "common/number.h"
#include "common/safe_text.h"
#include "common/system/proc.h"
#include "common/system/proc_files.h"

/* Other jobs take their /dev/shm along. Here a semaphore would keep its later value. */
static int check_file(void *e, const struct proc_file *file)
{
	char name[NAME_MAX] = "";
	struct stat st;

	if (!file->mapped || !file->writable || readlink(file->link, name, sizeof(name) - 1) < 0 ||
	    !path_is_within(name, OWN_SHM_USUAL) || stat(file->link, &st) < 0 || !st.st_nlink)
		return 0;
	text_make_safe(name);
	return err_set(
		e, -ENOTSUP,
		"it uses the named semaphore or shared memory %.*s, which belongs to its home "
		"under --spread; in Python, use the start method 'fork'",
		(int)proc_name_length(name), name);
}

/* mosix-watcher traces a process from its execve() until it has become a deputy, or stays. */
static int check_tracer(pid_t pid, struct err *e)
{
	_cleanup_free_ char *status = NULL;

	if (proc_read(pid, "status", &status) < 0 || !number_after(status, "\nTracerPid:", 10))
		return 0;
	return err_set(e, -EAGAIN, "it keeps starting programs; try again");
}

int save_check_member(const struct job_copy *c, bool is_frozen, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(c->cgroup, &pids);
	int r = count < 0 ? err_sys(e, count, "cannot list its processes") : 0;

	for (int i = 0; r == 0 && i < count; i++) {
		r = proc_files_of(pids[i], check_file, e);
		if (r == 0 && is_frozen)
			r = check_tracer(pids[i], e);
	}
	return r;
}
