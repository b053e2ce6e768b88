/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens, kills and reaps processes through pidfds (process.h). */
#include "daemon/base/process.h"

#include <errno.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#ifndef SO_PEERPIDFD
#define SO_PEERPIDFD 77
#endif

static bool has_ended(int pidfd)
{
	return pidfd_send_signal(pidfd, 0, NULL, 0) < 0 && errno == ESRCH;
}

bool process_has_ended(const struct process *p)
{
	return has_ended(p->pidfd);
}

/*
 * Reads the start time from /proc and compares it with @start, if given. The data belongs to the
 * right process only if @pidfd can still be signalled afterwards. Takes *@pidfd on success.
 */
static int process_fill(struct process *ret, pid_t pid, uint64_t start, int *pidfd)
{
	struct proc_stat st;
	int r;

	r = proc_stat(pid, &st);
	if (r < 0)
		return r;
	if (has_ended(*pidfd))
		return -ESRCH;
	if (start && st.start != start)
		return -ESRCH;
	ret->pid = pid;
	ret->start = st.start;
	ret->pidfd = steal_fd(pidfd);
	return 0;
}

int process_open(struct process *ret, pid_t pid, uint64_t start)
{
	_cleanup_fd_ int pidfd = -1;

	if (pid <= 0)
		return -ESRCH;
	pidfd = pidfd_open(pid, 0);
	if (pidfd < 0)
		return -errno;
	return process_fill(ret, pid, start, &pidfd);
}

int process_open_peer(struct process *ret, int sock)
{
	_cleanup_fd_ int pidfd = -1;
	struct ucred cred;
	socklen_t len;

	len = sizeof(pidfd);
	if (getsockopt(sock, SOL_SOCKET, SO_PEERPIDFD, &pidfd, &len) < 0)
		return -errno;
	len = sizeof(cred);
	if (getsockopt(sock, SOL_SOCKET, SO_PEERCRED, &cred, &len) < 0)
		return -errno;
	return process_fill(ret, cred.pid, 0, &pidfd);
}

/* A closed duplicate would stay in libev's epoll set, and libev would build that whole set anew. */
int process_copy(struct process *ret, const struct process *p)
{
	_cleanup_fd_ int pidfd = pidfd_open(p->pid, 0);

	if (pidfd < 0)
		return -errno;
	if (has_ended(p->pidfd))
		return -ESRCH;
	*ret = (struct process){p->pid, p->start, steal_fd(&pidfd)};
	return 0;
}

void process_close(struct process *p)
{
	p->pidfd = fd_close(p->pidfd);
}

void process_kill(const struct process *p)
{
	if (p->pidfd >= 0)
		(void)pidfd_send_signal(p->pidfd, SIGKILL, NULL, 0);
}

int process_reap(const struct process *p)
{
	siginfo_t si = {0};

	if (p->pidfd < 0 || waitid(P_PIDFD, (id_t)p->pidfd, &si, WEXITED | WNOHANG) < 0 ||
	    !si.si_pid)
		return -ECHILD;
	if (si.si_code == CLD_EXITED)
		return W_EXITCODE(si.si_status, 0);
	return si.si_status | (si.si_code == CLD_DUMPED ? WCOREFLAG : 0);
}
