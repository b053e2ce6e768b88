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
#include "daemon/base/storage/disk_task.h"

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

/* The data belongs to the right process only if its pidfd can still be signalled afterwards. */
int process_read_start(struct process *p)
{
	struct proc_stat st;
	const int r = proc_stat(p->pid, &st);

	if (r < 0)
		return r;
	if (has_ended(p->pidfd) || (p->start && st.start != p->start))
		return -ESRCH;
	p->start = st.start;
	return 0;
}

/* Passes @p on if @r is 0, and closes it otherwise. Returns @r. */
static int keep_if_right(struct process *ret, struct process *p, int r)
{
	if (r == 0)
		*ret = *p;
	else
		process_close(p);
	return r;
}

int process_open(struct process *ret, pid_t pid, uint64_t start)
{
	struct process p = {pid, start, pid > 0 ? pidfd_open(pid, 0) : -1};

	if (p.pidfd < 0)
		return pid > 0 ? -errno : -ESRCH;
	return keep_if_right(ret, &p, process_read_start(&p));
}

static int check_start(void *arg)
{
	const struct process *wanted = arg;
	_cleanup_(process_close) struct process p = PROCESS_NULL;

	return process_open(&p, wanted->pid, wanted->start);
}

int process_open_of_user(struct process *ret, pid_t pid, uint64_t start, uid_t user)
{
	static struct process wanted;
	static struct disk_task checker = {.work = check_start, .arg = &wanted};
	struct process p = {pid, start, pid > 0 ? pidfd_open(pid, 0) : -1};
	uid_t uid;
	int r = -ETIMEDOUT;

	if (p.pidfd < 0)
		return pid > 0 ? -errno : -ESRCH;
	if (disk_task_is_idle(&checker)) {
		wanted = p;
		r = disk_task_call(&checker);
	}
	if (r == -ETIMEDOUT || r == -EAGAIN)
		r = proc_uid(pid, &uid) == 0 && uid == user ? 0 : -ESRCH;
	return keep_if_right(ret, &p, r == 0 && has_ended(p.pidfd) ? -ESRCH : r);
}

int process_find_peer(struct process *ret, int sock)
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
	if (has_ended(pidfd))
		return -ESRCH;
	*ret = (struct process){.pid = cred.pid, .pidfd = steal_fd(&pidfd)};
	return 0;
}

int process_open_peer(struct process *ret, int sock)
{
	struct process p = PROCESS_NULL;
	const int r = process_find_peer(&p, sock);

	return r < 0 ? r : keep_if_right(ret, &p, process_read_start(&p));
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
