/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads from /proc in which system call the caller of a lookup waits; see named_pipes.h. */
#include "mfsfuse/client/ops/named_pipes.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>

#include "common/system/held_call.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/inodes/lock_notices.h"

#define MAKERS 1021

static bool opens_without_waiting(pid_t tid)
{
	struct held_call call;
	uint64_t flags;

	if (!held_call_of(tid, &call) || (call.number != SYS_open && call.number != SYS_openat))
		return false;
	flags = call.args[call.number == SYS_open ? 1 : 2];
	return flags & (O_RDWR | O_NONBLOCK) && !(flags & (O_DIRECTORY | O_EXCL | O_PATH));
}

void named_pipe_note(const struct call *c, uint64_t inode_number)
{
	/* Scripts make a pipe for their own processes, to hold tokens. A collision only warns. */
	static _Atomic uint64_t makers[MAKERS];
	const uint64_t job = c->req && c->name ? caller_job(c->pid) : 0;
	_Atomic uint64_t *maker = &makers[inode_number % MAKERS];

	if (job && c->h.op == MFS_OP_MKNOD)
		*maker = job;
	/* The jobserver of make is empty here, which is right: the job has a token without it. */
	if (!job || *maker == job || strstr(c->name, "GMfifo") == c->name)
		return;
	if (opens_without_waiting(c->pid) && !request_is_from_criu(c->req))
		lock_notices_named_pipe(job, c->name);
}
