/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds, creates, enters, freezes, kills and removes cgroups (v2), forks into them, and reads their
 * processes and CPU time; see cgroup.h.
 */
#include "common/system/cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/sched.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/system/kernel_file.h"
#include "common/system/proc.h"

static int open_group(const char *path)
{
	int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

int cgroup_open_file(const char *path, const char *name)
{
	_cleanup_fd_ int group = open_group(path);
	int fd;

	if (group < 0)
		return group;
	fd = openat(group, name, O_RDONLY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int cgroup_write(const char *path, const char *name, const char *text)
{
	_cleanup_fd_ int group = open_group(path);

	return group < 0 ? group : file_write_at(group, name, text);
}

struct cgroup_path cgroup_below(const char *path, const char *name)
{
	struct cgroup_path p;

	if ((size_t)snprintf(p.s, sizeof(p.s), "%s/%s", path, name) >= sizeof(p.s))
		*p.s = '\0';
	return p;
}

int cgroup_enable(const char *path, const char *controller)
{
	char text[32];

	snprintf(text, sizeof(text), "+%s", controller);
	return cgroup_write(path, "cgroup.subtree_control", text);
}

/* Reads the number after "@key " in a flat keyed file. */
static int read_key(int fd, const char *key, uint64_t *ret)
{
	char buf[4096];
	ssize_t n = pread(fd, buf, sizeof(buf) - 1, 0);

	if (n < 0)
		return -errno;
	buf[n] = '\0';
	return kernel_file_value(buf, key, ret) ? 0 : -ENOENT;
}

static bool has_event(const char *path, const char *key)
{
	_cleanup_fd_ int fd = cgroup_open_file(path, "cgroup.events");
	uint64_t value;

	return fd >= 0 && read_key(fd, key, &value) == 0 && value == 1;
}

/* ------------------------------------------------------------------ the cgroup of a process */

static int find_mount(char *ret, size_t size)
{
	FILE *f = setmntent("/proc/self/mounts", "re");
	struct mntent *m;
	int r = -ENOENT;

	if (!f)
		return -errno;
	while ((m = getmntent(f))) {
		if (strcmp(m->mnt_type, "cgroup2") != 0)
			continue;
		r = (size_t)snprintf(ret, size, "%s", m->mnt_dir) < size ? 0 : -ENAMETOOLONG;
		break;
	}
	endmntent(f);
	return r;
}

/* Reads the path of the v2 cgroup from @file, a /proc/PID/cgroup. */
static int read_cgroup_name(const char *file, char *ret, size_t size)
{
	_cleanup_free_ char *text = NULL;
	char *path;
	int r;

	r = file_read_at(AT_FDCWD, file, 64 << 10, &text, NULL);
	if (r < 0)
		return r;
	path = strncmp(text, "0::", 3) == 0 ? text : strstr(text, "\n0::");
	if (!path)
		return -ENOENT;
	path = strstr(path, "::") + 2;
	path[strcspn(path, "\n")] = '\0';
	return (size_t)snprintf(ret, size, "%s", path) < size ? 0 : -ENAMETOOLONG;
}

int cgroup_self(char *ret, size_t size)
{
	char mount[256], name[PATH_MAX];
	int r;

	r = read_cgroup_name("/proc/self/cgroup", name, sizeof(name));
	if (r < 0)
		return r;
	r = find_mount(mount, sizeof(mount));
	if (r < 0)
		return r;
	if ((size_t)snprintf(ret, size, "%s%s", mount, strcmp(name, "/") == 0 ? "" : name) >= size)
		return -ENAMETOOLONG;
	return 0;
}

int cgroup_name_of(pid_t pid, char *ret, size_t size)
{
	return read_cgroup_name(proc_path(pid, "cgroup").s, ret, size);
}

bool cgroup_to_jobs_unit(char *group)
{
	static const char service[] = "/system.slice/mosixd.service",
			  unit[] = "/mosix-jobs.service";
	const size_t len = strlen(group);

	if (len < strlen(service) || strcmp(group + len - strlen(service), service) != 0)
		return false;
	memcpy(group + len - strlen(service), unit, sizeof(unit));
	return true;
}

const char *cgroup_rest_of_job(const char *name, const char *unit)
{
	static const char jobs[] = "/jobs/";
	const size_t len = strlen(unit);

	if (strncmp(name, unit, len) != 0 || strncmp(name + len, jobs, strlen(jobs)) != 0)
		return NULL;
	return name + len + strlen(jobs);
}

/* ------------------------------------------------------------------ lifecycle */

int cgroup_create(const char *path)
{
	return mkdir(path, 0755) < 0 ? -errno : 0;
}

static int remove_below(int dir)
{
	_cleanup_dir_ DIR *d = NULL;
	struct dirent *e;
	int r = fd_opendir(dir, ".", &d);

	if (r < 0)
		return r;
	while ((e = readdir(d))) {
		_cleanup_fd_ int sub = -1;

		if (e->d_type != DT_DIR || e->d_name[0] == '.')
			continue;
		sub = openat(dir, e->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (sub < 0)
			return -errno;
		r = remove_below(sub);
		if (r < 0)
			return r;
		if (unlinkat(dir, e->d_name, AT_REMOVEDIR) < 0 && errno != ENOENT)
			return -errno;
	}
	return 0;
}

int cgroup_remove(const char *path)
{
	_cleanup_fd_ int fd = -1;
	int r;

	/*
	 * Linux 7.3 removes a cgroup whose last process is still dying. If that cgroup was frozen,
	 * its parent miscounts for good, and never reports a freeze of stopped processes again.
	 */
	if (has_event(path, "populated"))
		return -EBUSY;
	if (rmdir(path) == 0 || errno == ENOENT)
		return 0;
	fd = open_group(path);
	if (fd < 0)
		return fd;
	r = remove_below(fd);
	if (r < 0)
		return r;
	return rmdir(path) < 0 && errno != ENOENT ? -errno : 0;
}

int cgroup_enter(const char *path, pid_t pid)
{
	char text[16];

	snprintf(text, sizeof(text), "%d", (int)pid);
	return cgroup_write(path, "cgroup.procs", text);
}

pid_t cgroup_fork(const char *path, uint64_t flags, int *ret_pidfd)
{
	struct clone_args args = {.flags = flags | CLONE_PIDFD, .exit_signal = SIGCHLD};
	_cleanup_fd_ int fd = -1;
	int pidfd = -1;
	pid_t pid;

	args.pidfd = (uintptr_t)&pidfd;
	if (path) {
		fd = open_group(path);
		if (fd < 0)
			return fd;
		args.flags |= CLONE_INTO_CGROUP;
		args.cgroup = (unsigned int)fd;
	}
	pid = (pid_t)syscall(SYS_clone3, &args, sizeof(args));
	if (pid < 0)
		return -errno;
	if (pid > 0)
		*ret_pidfd = pidfd;
	return pid;
}

/* ------------------------------------------------------------------ state */

#define QUICK_POLLS 50

/*
 * Waits until @key in cgroup.events has the value @want. The kernel signals changes with POLLPRI,
 * but at most once in 10 ms, so the first polls use a short timeout.
 */
static int wait_event(const char *path, const char *key, uint64_t want, int timeout_ms)
{
	static const struct timespec quick = {.tv_nsec = 200000};
	int64_t deadline = timeout_ms < 0 ? -1 : clock_ms() + timeout_ms;
	_cleanup_fd_ int fd = cgroup_open_file(path, "cgroup.events");

	if (fd < 0)
		return fd;
	for (unsigned int polls = 0;; polls++) {
		struct pollfd p = {.fd = fd, .events = POLLPRI};
		int64_t left = -1;
		uint64_t value;
		int r = read_key(fd, key, &value);

		if (r < 0)
			return r;
		if (value == want)
			return 0;
		if (deadline >= 0) {
			left = deadline - clock_ms();
			if (left <= 0)
				return -ETIMEDOUT;
		}
		r = polls < QUICK_POLLS ? ppoll(&p, 1, &quick, NULL) : poll(&p, 1, (int)left);
		if (r < 0 && errno != EINTR)
			return -errno;
	}
}

int cgroup_freeze(const char *path, int timeout_ms)
{
	const int r = cgroup_write(path, "cgroup.freeze", "1");

	return r < 0 ? r : wait_event(path, "frozen", 1, timeout_ms);
}

int cgroup_thaw(const char *path)
{
	return cgroup_write(path, "cgroup.freeze", "0");
}

bool cgroup_is_freeze_requested(const char *path)
{
	_cleanup_fd_ int group = open_group(path);
	_cleanup_free_ char *text = NULL;

	return group >= 0 && file_read_at(group, "cgroup.freeze", 16, &text, NULL) == 0 &&
	       *text == '1';
}

bool cgroup_is_frozen(const char *path)
{
	return has_event(path, "frozen");
}

int cgroup_kill(const char *path, int timeout_ms)
{
	const int r = cgroup_write(path, "cgroup.kill", "1");

	return r < 0 ? r : wait_event(path, "populated", 0, timeout_ms);
}

int cgroup_pids(const char *path, pid_t *ret, int max)
{
	const int fd = cgroup_open_file(path, "cgroup.procs");
	_cleanup_file_ FILE *f = NULL;
	int pid, count = 0;

	if (fd < 0)
		return fd;
	f = fdopen(fd, "re");
	if (!f) {
		fd_close(fd);
		return -errno;
	}
	for (; fscanf(f, "%d", &pid) == 1; count++)
		if (count < max)
			ret[count] = pid;
	return ferror(f) ? -EIO : count;
}

int cgroup_cpu_usec(const char *path, uint64_t *ret)
{
	_cleanup_fd_ int fd = cgroup_open_file(path, "cpu.stat");

	return fd < 0 ? fd : read_key(fd, "usage_usec", ret);
}
