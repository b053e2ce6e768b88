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

bool watched_disks_answer(const struct job_copy *c, const struct held_call *call)
{
	_cleanup_fd_ int memory = -1;
	struct statfs fs;

	if (!has_chosen_inotify(call->tid) ||
	    statfs(proc_path(call->tid, "fd/%d", (int)call->args[0]).s, &fs) < 0 ||
	    fs.f_type != FUSE_SUPER_MAGIC)
		return false;
	fs.f_type = EXT4_SUPER_MAGIC;
	memory = held_call_open_memory(call, tasks_namespace(c->init, "pid"));
	return memory >= 0 && fd_pwrite_full(memory, &fs, sizeof(fs), call->args[1]) == 0;
}
