/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the program of a process only if that writes a file; see fortran_files.h. */
#include "ckpt/movable/fortran_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "ckpt/movable/code_search.h"
#include "ckpt/movable/fortran_code.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/system/proc.h"

static int check_mapping(void *arg, const struct proc_mapping *m)
{
	static struct code_search search;

	return code_search_mapping(&search, m, fortran_code_inquires) > 0;
}

/* Returns false unless the descriptor counts. Nobody can ask for a scratch file by name. */
static bool describe(pid_t pid, const struct proc_fds *f, struct numbered_file *ret)
{
	struct stat link;
	struct statx st;

	if (f->number <= STDERR_FILENO ||
	    fstatat(f->dir, f->name, &link, AT_SYMLINK_NOFOLLOW) < 0 || !(link.st_mode & S_IWUSR) ||
	    statx(f->dir, f->name, AT_STATX_DONT_SYNC, STATX_BASIC_STATS, &st) < 0 ||
	    !S_ISREG(st.stx_mode) || !st.stx_nlink)
		return false;
	*ret = (struct numbered_file){.pid = pid,
				      .fd = f->number,
				      .dev = makedev(st.stx_dev_major, st.stx_dev_minor),
				      .inode = st.stx_ino};
	return readlinkat(f->dir, f->name, ret->name, sizeof(ret->name) - 1) > 0 &&
	       proc_ns_pid(pid, &ret->inner_pid) == 0;
}

static int each_of_process(pid_t pid, numbered_file_fn *fn, void *arg)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	struct numbered_file file;
	bool inquires = false;
	int r = 0;

	(void)proc_fds_open(&f, pid);
	while (r == 0 && proc_fds_next(&f)) {
		if (!describe(pid, &f, &file))
			continue;
		if (!inquires && proc_maps_each(pid, check_mapping, NULL) <= 0)
			return 0;
		inquires = true;
		r = fn(arg, &file);
	}
	return r;
}

int fortran_files_each(const char *cgroup, numbered_file_fn *fn, void *arg)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);
	int r = 0;

	for (int i = 0; r == 0 && i < count; i++)
		r = each_of_process(pids[i], fn, arg);
	return r;
}

static int explain_first(void *e, const struct numbered_file *file)
{
	return err_set(e, 1,
		       "Process %d writes %.200s: on another node %s, so balancing leaves the job "
		       "where it is; %s.",
		       (int)file->inner_pid, file->name, FORTRAN_MISMATCH, RENUMBER_ADVICE);
}

bool fortran_files_find(const char *cgroup, struct err *e)
{
	return fortran_files_each(cgroup, explain_first, e) != 0;
}

bool fortran_files_is_any_open(pid_t pid)
{
	return each_of_process(pid, explain_first, NULL) != 0;
}
