/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the call for the process, and changes the type; see watched_disks.h. */
#include "job/guest/tether/watched_disks.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <linux/magic.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

static bool has_chosen_inotify(pid_t pid)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, 1);

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, "anon_inode:inotify"))
			return true;
	return false;
}

/* The caller may have died, so its number alone does not say whose memory this is. */
static int open_memory(const struct job_copy *c, int process)
{
	struct stat ns;

	if (fstatat(process, "ns/pid", &ns, 0) < 0 || ns.st_ino != tasks_namespace(c->init, "pid"))
		return -1;
	return openat(process, "mem", O_WRONLY | O_CLOEXEC);
}

bool watched_disks_answer(const struct job_copy *c, const struct held_call *call)
{
	_cleanup_fd_ int process = proc_open(call->tid, "."), memory = -1;
	struct statfs fs;

	if (process < 0 || !has_chosen_inotify(call->tid) ||
	    statfs(proc_path(call->tid, "fd/%d", (int)call->args[0]).s, &fs) < 0 ||
	    fs.f_type != FUSE_SUPER_MAGIC)
		return false;
	fs.f_type = EXT4_SUPER_MAGIC;
	memory = open_memory(c, process);
	return memory >= 0 && fd_pwrite_full(memory, &fs, sizeof(fs), call->args[1]) == 0;
}
