/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at a job that is to be parked; see park_check.h. */
#include "job/guest/move/park_check.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "ckpt/state/descriptor_locks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/init/init.h"

#define BIT(sig) (UINT64_C(1) << ((sig) - 1))
#define HARMLESS_BY_DEFAULT                                                                        \
	(BIT(SIGCHLD) | BIT(SIGCONT) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGSTOP) | BIT(SIGTSTP) | \
	 BIT(SIGTTIN) | BIT(SIGTTOU))

struct access_check {
	int fd, mode;
};

static int check_access(void *arg)
{
	const struct access_check *a = arg;

	return faccessat(a->fd, "", a->mode, AT_EACCESS | AT_EMPTY_PATH) < 0 ? -errno : 0;
}

/* The resume opens the job's files with its user's rights. */
static bool can_reopen(const struct proc_fds *f, const char *info)
{
	static const int modes[O_ACCMODE + 1] = {R_OK, W_OK, R_OK | W_OK};
	const uint64_t flags = number_after(info, "flags:", 8);
	_cleanup_fd_ int fd = openat(f->dir, f->name, O_PATH | O_CLOEXEC);
	struct access_check a = {fd, modes[flags & O_ACCMODE]};
	struct stat st;

	if (flags & O_PATH || fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) || !st.st_nlink)
		return true;
	return file_reader_as_user(check_access, &a) != -EACCES;
}

static bool is_internet_socket(pid_t pid, const struct proc_fds *f)
{
	_cleanup_fd_ int fd = tasks_is_socket(f->dir, f->name) ? tasks_copy_fd(pid, f->number) : -1;
	const int domain = fd < 0 ? AF_UNSPEC : socket_get_int(fd, SOL_SOCKET, SO_DOMAIN);

	return domain == AF_INET || domain == AF_INET6;
}

static int check_process(const struct job_copy *c, pid_t pid, struct remote_locks *remote,
			 struct err *e)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};

	(void)proc_fds_open(&f, pid);
	while (proc_fds_next(&f)) {
		_cleanup_free_ char *info = descriptor_info(&f);
		struct descriptor_locks locks = {0};

		if (!info)
			continue;
		remote_locks_get(remote, pid, f.number, &locks);
		if (locks.held || locks.incomplete || strstr(info, "\nlock:"))
			return err_set(e, -EBUSY, "it holds a lock on %s, which others could take",
				       descriptor_name(pid, f.number).s);
		if (pid != c->init && !can_reopen(&f, info))
			return err_set(e, -EACCES,
				       "it has %s open, which its user may not open again",
				       descriptor_name(pid, f.number).s);
		/* ckpt/movable/ finds the connections of a job that shares its node's network. */
		if (c->spec->network && is_internet_socket(pid, &f))
			return err_set(e, -EBUSY,
				       "it has network sockets, whose peers would not wait");
	}
	return 0;
}

uint64_t park_check_memory_max(const struct job_copy *c)
{
	const uint64_t granted = c->spec->queue ? c->spec->memory_hint : 0;
	const uint64_t offered = MAX(c->parking->room, c->parking->memory);

	return MAX(granted, offered);
}

/* criu saves a page once for each process that shares it since a fork, and a resume holds all. */
static int check_image_size(const struct job_copy *c, const pid_t *pids, int count, struct err *e)
{
	uint64_t image_kib = 0, own_kib = 0, shared_kib = 0,
		 max_kib = park_check_memory_max(c) >> 10;

	for (int i = 0; i < count; i++) {
		_cleanup_free_ char *sums = NULL;

		if (proc_read(pids[i], "smaps_rollup", &sums) < 0)
			continue;
		image_kib +=
			number_after(sums, "\nAnonymous:", 10) + number_after(sums, "\nSwap:", 10);
		own_kib += number_after(sums, "\nPss_Anon:", 10) +
			   number_after(sums, "\nSwapPss:", 10);
		shared_kib += number_after(sums, "\nPss_Shmem:", 10);
	}
	/* The node has counted such pages for each process too, but will free them only once. */
	max_kib -= MIN(max_kib, image_kib - MIN(image_kib, own_kib));
	if (image_kib + shared_kib <= max_kib)
		return 0;
	return err_set(e, -E2BIG, "%s would need %lu MiB to resume; its node can grant %lu MiB",
		       image_kib > own_kib + own_kib / 8
			       ? "its processes share memory since a fork, and"
			       : "it",
		       (image_kib + shared_kib) >> 10, max_kib >> 10);
}

int park_check(const struct job_copy *c, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	struct remote_locks remote = {0};
	const int count = tasks_list(c->cgroup, &pids);
	int r = count < 0 ? err_sys(e, count, "its processes cannot be listed") : 0;

	for (int i = 0; r == 0 && i < count; i++)
		r = check_process(c, pids[i], &remote, e);
	return r < 0 ? r : check_image_size(c, pids, count, e);
}

static struct park_signals signals_of(const char *status)
{
	struct park_signals s = {.ignored = number_after(status, "\nSigIgn:", 16)};

	s.fatal = ~(HARMLESS_BY_DEFAULT | s.ignored | number_after(status, "\nSigCgt:", 16) |
		    number_after(status, "\nSigBlk:", 16));
	s.is_pending = number_after(status, "\nShdPnd:", 16) & s.fatal;
	return s;
}

struct park_signals park_check_signals(const struct job_copy *c)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(c->cgroup, &pids);
	struct park_signals of_main = {0};
	bool init_has_order = false;
	uint64_t lowest = UINT64_MAX, caught = 0;

	for (int i = 0; i < count; i++) {
		_cleanup_free_ char *status = NULL;
		pid_t inner;
		uint64_t rank;

		if (proc_read(pids[i], "status", &status) < 0 || proc_ns_pid(pids[i], &inner) < 0)
			continue;
		/* The main process has its deputy's PID if it could get that, and else the lowest.
		 */
		rank = (uint32_t)inner == c->spec->pid ? 0 : (uint64_t)inner;
		if (pids[i] != c->init && (uint32_t)inner != c->spec->parent_pid)
			caught |= number_after(status, "\nSigCgt:", 16);
		if (pids[i] == c->init) {
			init_has_order = number_after(status, "\nShdPnd:", 16) & BIT(INIT_SIGNAL);
		} else if ((uint32_t)inner != c->spec->parent_pid && rank < lowest) {
			lowest = rank;
			of_main = signals_of(status);
			of_main.pid = inner;
		}
	}
	if (c->spec->wait_all && count > 2 + job_copy_has_placeholder(c))
		of_main.fatal = 0;
	/* When a script dies of SIGTERM, mosix-init lets the programs below it save their work. */
	of_main.fatal &= ~(caught & BIT(SIGTERM));
	of_main.is_pending = init_has_order || (of_main.is_pending && !c->stopped);
	return of_main;
}
