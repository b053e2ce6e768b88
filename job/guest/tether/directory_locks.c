/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the descriptor of a held flock(); see directory_locks.h. */
#include "job/guest/tether/directory_locks.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <linux/magic.h>

#include "ckpt/locks/descriptor_locks.h"
#include "common/system/proc.h"

static struct proc_path link_of(const struct held_call *call)
{
	return proc_path(call->tid, "fd/%u", (uint32_t)call->args[0]);
}

static bool has_type(const struct held_call *call, mode_t type)
{
	struct statx st;

	return statx(AT_FDCWD, link_of(call).s, AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
	       (st.stx_mode & S_IFMT) == type;
}

bool directory_lock_is(const struct held_call *call)
{
	return has_type(call, S_IFDIR);
}

bool directory_lock_is_on_output(const struct held_call *call, const struct stdio *stdio)
{
	unsigned int stream;

	if (!has_type(call, S_IFIFO))
		return false;
	stream = stdio_find_stream(stdio, link_of(call).s);
	return stream != LINK_CONTROL && !link_is_input(stream);
}

bool directory_lock_needs_home(const struct held_call *call, char ret[PULL_TEXT_MAX])
{
	struct statfs fs;
	pid_t inner = 0;

	(void)proc_ns_pid(call->tid, &inner);
	if (has_type(call, S_IFIFO)) {
		snprintf(ret, PULL_TEXT_MAX, "process %d locks the pipe of its output", (int)inner);
		return true;
	}
	/* Only a file server can fail to answer. */
	if (statfs(link_of(call).s, &fs) == 0 && fs.f_type != FUSE_SUPER_MAGIC)
		return false;
	snprintf(ret, PULL_TEXT_MAX, "process %d locks the directory %.140s", (int)inner,
		 descriptor_name(call->tid, (int)call->args[0]).s);
	return true;
}
