/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits for a job, and forks its process 1; see waiting.h. */
#include "job/init/waiting.h"

#include <errno.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/sched.h>

#include "common/fd.h"
#include "job/init/entry.h"
#include "job/init/init_priv.h"

static bool greet(void)
{
	return send(WAITING_SOCKET_FD, &(char){WAITING_VERSION}, 1, MSG_NOSIGNAL) == 1;
}

static bool receive(void *buf, size_t len, int *ret_fd)
{
	return unix_receive_fd(WAITING_SOCKET_FD, buf, len, ret_fd, 0) == (ssize_t)len &&
	       *ret_fd >= 0;
}

/* The child is the guest's, like a process 1 that the guest has forked. */
static long fork_first(int cgroup)
{
	struct clone_args args = {.flags = CLONE_PARENT | CLONE_INTO_CGROUP,
				  .cgroup = (unsigned int)cgroup};

	return syscall(SYS_clone3, &args, sizeof(args));
}

static bool mount_proc(const struct waiting_order *o)
{
	const int proc = setns(WAITING_WITH_PROC_FD, CLONE_NEWNS) < 0 ? -1 : entry_create_proc();

	return proc >= 0 && setns(WAITING_MOUNTS_FD, CLONE_NEWNS) == 0 &&
	       entry_attach_proc(proc, o->first_pid, o->for_root);
}

static bool receive_fds(struct waiting_order *o)
{
	char byte;

	for (int i = 0; i < LINK_STREAM_END; i++)
		if (o->fds[i] >= 0 && !receive(&byte, 1, &o->fds[i]))
			return false;
	return true;
}

void waiting_become_first(void)
{
	struct waiting_order o;
	int cgroup;

	if (getpid() == 1)
		return;
	(void)prctl(PR_SET_NAME, WAITING_NAME);
	if (unshare(CLONE_NEWPID) < 0 || !greet() || !receive(&o, sizeof(o), &cgroup))
		_exit(125);
	if (fork_first(cgroup) != 0)
		_exit(0);
	(void)prctl(PR_SET_NAME, "mosix-init");
	if (!mount_proc(&o) || !greet() || !receive_fds(&o))
		_exit(125);
	init_error_fd = o.fds[INIT_ERROR_FD];
	if (!entry_install_fds(o.fds, o.tty))
		init_fail(INIT_STAGE_INIT, 0, errno);
	init_error_fd = INIT_ERROR_FD;
}
