/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the processes and threads of a cgroup through /proc. See tasks.h. */
#include "ckpt/process/tasks.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/process/relayed_name.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "common/word_list.h"

#define STOP_TRIES 100
#define STOP_WAIT_US 100
#define SYSCALL_MAX 512 /* bytes of /proc/PID/syscall */

int tasks_list(const char *cgroup, pid_t **ret)
{
	int max = 64, n;

	for (;;) {
		pid_t *list = calloc((size_t)max, sizeof(*list));

		if (!list)
			return -ENOMEM;
		n = cgroup_pids(cgroup, list, max);
		if (n >= 0 && n <= max) {
			*ret = list;
			return n;
		}
		free(list);
		if (n < 0)
			return n;
		max = n + 64;
	}
}

/* The directory has a link for each thread, and two of its own. */
unsigned int tasks_count_threads(pid_t pid)
{
	struct stat st;

	return stat(proc_path(pid, "task").s, &st) < 0 ? 0 : (unsigned int)st.st_nlink - 2;
}

int tasks_each_thread_of(pid_t pid, int (*fn)(void *arg, pid_t pid, pid_t tid), void *arg)
{
	_cleanup_dir_ DIR *d = NULL;
	struct dirent *e;
	int r = 0;

	if (tasks_count_threads(pid) == 1) /* a listing costs four times as much */
		return fn(arg, pid, pid);
	d = opendir(proc_path(pid, "task").s);
	if (!d)
		return errno == ENOENT || errno == ESRCH ? 0 : -errno;
	while (r == 0 && (e = readdir(d))) {
		pid_t tid = (pid_t)number_parse(e->d_name, 1, INT_MAX);

		if (tid > 0)
			r = fn(arg, pid, tid);
	}
	return r;
}

int tasks_each_thread(const char *cgroup, int (*fn)(void *arg, pid_t pid, pid_t tid), void *arg)
{
	_cleanup_free_ pid_t *list = NULL;
	int n, r = 0;

	n = tasks_list(cgroup, &list);
	if (n < 0)
		return n;
	for (int i = 0; r == 0 && i < n; i++)
		r = tasks_each_thread_of(list[i], fn, arg);
	return r;
}

bool tasks_is_memory_shared(pid_t a, pid_t b)
{
	return syscall(SYS_kcmp, a, b, KCMP_VM, 0, 0) == 0;
}

static int uses_memory_of(void *tid, pid_t child)
{
	return tasks_is_memory_shared(*(const pid_t *)tid, child);
}

bool tasks_has_vfork_child(pid_t tid)
{
	return proc_each_child(tid, uses_memory_of, &tid) > 0;
}

uint64_t tasks_memory(pid_t pid)
{
	_cleanup_free_ char *text = NULL;
	uint64_t size, resident, shared;

	if (proc_read(pid, "statm", &text) < 0 ||
	    sscanf(text, "%" SCNu64 " %" SCNu64 " %" SCNu64, &size, &resident, &shared) != 3)
		return 0;
	return resident > shared ? (resident - shared) * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

int tasks_copy_fd(pid_t pid, int number)
{
	_cleanup_fd_ int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
	int fd = pidfd < 0 ? -1 : (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);

	return fd < 0 ? -errno : fd;
}

int tasks_copy_thread_fd(pid_t tid, int number)
{
	_cleanup_free_ char *status = NULL;
	const int r = proc_read(tid, "status", &status);

	return r < 0 ? r : tasks_copy_fd((pid_t)number_after(status, "\nTgid:", 10), number);
}

bool tasks_is_socket(int fds, const char *name)
{
	char link[16];

	return readlinkat(fds, name, link, sizeof(link)) > 7 && memcmp(link, "socket:", 7) == 0;
}

ino_t tasks_namespace(pid_t pid, const char *name)
{
	struct stat st;

	return stat(proc_path(pid, "ns/%s", name).s, &st) < 0 ? 0 : st.st_ino;
}

bool tasks_is_kernel_file(const char *name)
{
	static const char *const prefixes[] = {
		"/memfd:", "/SYSV", "/[aio]", "/dev/zero (deleted)", RELAYED_PREFIX, NULL};

	return word_list_has_prefix_of(prefixes, name);
}

int tasks_user(pid_t pid, struct file_user *ret, gid_t **ret_groups)
{
	_cleanup_free_ gid_t *groups = malloc(NGROUPS_MAX * sizeof(*groups));
	int n = groups ? proc_fs_ids(pid, &ret->uid, &ret->gid) : -ENOMEM;

	if (n == 0)
		n = proc_groups(pid, groups, NGROUPS_MAX);
	if (n < 0)
		return n;
	ret->group_count = (size_t)n;
	ret->groups = *ret_groups = steal_ptr(groups);
	return 0;
}

int tasks_become_user_of(pid_t pid)
{
	_cleanup_free_ gid_t *groups = NULL;
	struct file_user user;
	const int r = tasks_user(pid, &user, &groups);

	return r < 0 ? r : file_user_become(&user);
}

/* Reads line by line, because the list of groups can make the file very long. */
bool tasks_is_unfiltered(pid_t pid)
{
	_cleanup_file_ FILE *f = fopen(proc_path(pid, "status").s, "re");
	_cleanup_free_ char *line = NULL;
	size_t size = 0;

	while (f && getline(&line, &size, f) > 0)
		if (strcmp(line, "Seccomp:\t0\n") == 0)
			return true;
	return false;
}

/*
 * A thread that was thawed and frozen again at once may show as "running" for a moment, although it
 * executes no user code. The kernel reports nothing until that is over, so retry.
 */
int tasks_read_last_call(int dir, const char *thread, char **ret)
{
	char path[64];
	int r;

	snprintf(path, sizeof(path), "%.20s/syscall", thread);
	for (int i = 0; i < STOP_TRIES; i++) {
		r = file_read_at(dir, path, SYSCALL_MAX, ret, NULL);
		if (r < 0 || strncmp(*ret, "running", strlen("running")) != 0)
			return r;
		free(*ret);
		*ret = NULL;
		usleep(STOP_WAIT_US);
	}
	return -EBUSY;
}
