/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements rivals.h. The child never waits for a tracee, so Linux keeps the signals at which they
 * stop, and the child's exit releases them all.
 */
#include "ckpt/locks/rivals.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/interrupted_calls.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/mfs/ioctl.h"
#include "common/number.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "common/system/proc_files.h"

constexpr int STOP_MS = 5000;

struct search {
	uid_t uid;
	pid_t server;
	struct mfs_rivals file;
	bool may_stop, has_failed;
	bool is_unsettled; /* a rival may still have made a call during this search */
};

/* A thread that sleeps in any other call stops before it can take a lock or make a process. */
static bool may_act(pid_t tid)
{
	_cleanup_free_ char *call = nullptr;
	const int r = tasks_read_last_call(AT_FDCWD, proc_path(tid, ".").s, &call);

	if (r < 0)
		return r == -EBUSY;
	switch (number_after(call, "", 10)) {
	case SYS_clone:
	case SYS_clone3:
	case SYS_fork:
	case SYS_vfork:
		return !tasks_has_vfork_child(tid);
	case SYS_fcntl:
		return true;
	default:
		return false;
	}
}

static int stop_thread(void *search, pid_t pid, pid_t tid)
{
	_cleanup_free_ char *status = nullptr;
	struct search *s = search;
	int r;

	if (proc_read(tid, "status", &status) < 0 || thread_never_runs(tid))
		return 0;
	if (number_after(status, "\nTracerPid:", 10) == (uint64_t)getpid()) {
		s->is_unsettled |= !strstr(status, "\nState:\tt") && may_act(tid);
		call_repair(tid);
		return 0;
	}
	r = thread_seize(tid, 0);
	if (r == 0)
		r = thread_ask_to_stop(tid);
	if (r == 0 || r == -ESRCH)
		s->is_unsettled = true;
	else
		s->has_failed = true;
	return 0;
}

static int visit_file(void *search, const struct proc_file *file)
{
	struct search *s = search;
	uid_t uid;

	if (file->mapped || file->dev != s->file.device || file->ino != s->file.inode ||
	    file->pid == s->server || proc_uid(file->pid, &uid) < 0)
		return 0;
	s->has_failed |= uid != s->uid;
	return uid == s->uid && s->may_stop ? tasks_each_thread_of(file->pid, stop_thread, s) : 0;
}

/*
 * The first search stops nobody, in case there is a stranger. The last two must find nothing new,
 * because a search can miss a process that is born during it.
 */
static bool stop_rivals(struct search *s)
{
	const int64_t end_ms = clock_ms() + STOP_MS;

	s->may_stop = s->has_failed = false;
	if (proc_files_of_live_threads(visit_file, s, end_ms) < 0 || s->has_failed)
		return false;
	s->may_stop = true;
	for (int calm = 0; calm < 2; calm = s->is_unsettled ? 0 : calm + 1) {
		s->is_unsettled = false;
		if (proc_files_of_live_threads(visit_file, s, end_ms) < 0)
			return false;
	}
	return !s->has_failed;
}

int rivals_start(uid_t uid, pid_t server)
{
	struct search s = {.uid = uid, .server = server};
	int ends[2];
	pid_t child;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	child = child_fork(&(struct child_setup){.name = "mosix-rivals",
						 .own_session = true,
						 .close_fds = true,
						 .keep = {ends[1]}},
			   nullptr);
	if (child) {
		fd_close(ends[1]);
		if (child < 0)
			fd_close(ends[0]);
		return child < 0 ? child : ends[0];
	}
	while (fd_read_full(ends[1], &s.file, sizeof(s.file)) == 0) {
		const bool are_stopped = stop_rivals(&s);

		(void)send(ends[1], &are_stopped, sizeof(are_stopped), MSG_NOSIGNAL);
	}
	_exit(0);
}
