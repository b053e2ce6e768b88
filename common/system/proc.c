/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the state, ids and groups of a process from /proc/PID, and walks its file descriptors; see
 * proc.h.
 */
#include "common/system/proc.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"

#define PROC_FILE_MAX (64 << 10)

static const char *directory = "/proc";

void proc_use_directory(const char *path)
{
	directory = path;
}

struct proc_path proc_path(pid_t pid, const char *fmt, ...)
{
	struct proc_path path;
	const size_t len = (size_t)snprintf(path.s, sizeof(path.s), "%s/%d/", directory, (int)pid);
	va_list args;

	va_start(args, fmt);
	if ((size_t)vsnprintf(path.s + len, sizeof(path.s) - len, fmt, args) >=
	    sizeof(path.s) - len)
		path.s[0] = '\0';
	va_end(args);
	return path;
}

int proc_read(pid_t pid, const char *name, char **ret)
{
	const int r =
		file_read_at(AT_FDCWD, proc_path(pid, "%s", name).s, PROC_FILE_MAX, ret, NULL);

	return r == -ENOENT ? -ESRCH : r;
}

int proc_open(pid_t pid, const char *name)
{
	const int fd = open(proc_path(pid, "%s", name).s, O_RDONLY | O_CLOEXEC);

	return fd >= 0 ? fd : errno == ENOENT ? -ESRCH : -errno;
}

#define PF_FORKNOEXEC 0x40 /* the kernel's */

static int read_stat(pid_t pid, const char *name, struct proc_stat *ret)
{
	_cleanup_free_ char *text = NULL;
	uint64_t children_faults;
	unsigned int flags;
	struct proc_stat st;
	int r, terminal;
	char *p;

	r = proc_read(pid, name, &text);
	if (r < 0)
		return r;
	/* The command name in parentheses may contain any character, including ')'. */
	p = strrchr(text, ')');
	if (!p)
		return -EIO;
	if (sscanf(p + 1,
		   " %c %d %*s %*s %d %*s %u %*s %" SCNu64 " %" SCNu64 " %*s %" SCNu64 " %" SCNu64
		   " %" SCNu64 " %" SCNu64 " %*s %*s %*s %*s %" SCNu64
		   " %*s %*s %*s %*s %*s %" SCNu64 " %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %d",
		   &st.state, &st.parent, &terminal, &flags, &children_faults, &st.faults,
		   &st.user_ticks, &st.system_ticks, &st.children_user_ticks,
		   &st.children_system_ticks, &st.start, &st.stack, &st.cpu) != 13)
		return -EIO;
	st.has_terminal = terminal != 0;
	st.is_fork = flags & PF_FORKNOEXEC;
	st.has_reaped = children_faults > 0;
	*ret = st;
	return 0;
}

int proc_stat(pid_t pid, struct proc_stat *ret)
{
	return read_stat(pid, "stat", ret);
}

int proc_thread_stat(pid_t tid, struct proc_stat *ret)
{
	char name[32];

	snprintf(name, sizeof(name), "task/%d/stat", (int)tid);
	return read_stat(tid, name, ret);
}

/*
 * Finds the line "@key:" in /proc/PID/status. *@ret_line points after the colon, into *@ret_text,
 * which the caller frees.
 */
static int status_line(pid_t pid, const char *key, char **ret_text, char **ret_line)
{
	_cleanup_free_ char *text = NULL;
	size_t len = strlen(key);
	char *save, *line;
	int r;

	r = proc_read(pid, "status", &text);
	if (r < 0)
		return r;
	for (line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		if (strncmp(line, key, len) != 0 || line[len] != ':')
			continue;
		*ret_line = line + len + 1;
		*ret_text = steal_ptr(text);
		return 0;
	}
	return -EIO;
}

int proc_parent(pid_t pid, pid_t *ret)
{
	_cleanup_free_ char *text = NULL;
	char *line;
	const int r = status_line(pid, "PPid", &text, &line);

	if (r == 0)
		*ret = (pid_t)number_after(line, "", 10);
	return r;
}

bool proc_is_stopped(pid_t pid)
{
	_cleanup_free_ char *text = NULL;
	char *line;

	return status_line(pid, "State", &text, &line) == 0 && !strncmp(line, "\tT", 2);
}

int proc_uid(pid_t pid, uid_t *ret)
{
	_cleanup_free_ char *text = NULL;
	char *line;
	int r = status_line(pid, "Uid", &text, &line);

	if (r < 0)
		return r;
	return sscanf(line, "%u", ret) == 1 ? 0 : -EIO;
}

static int fs_id(pid_t pid, const char *key, unsigned int *ret)
{
	_cleanup_free_ char *text = NULL;
	char *line;
	int r = status_line(pid, key, &text, &line);

	if (r < 0)
		return r;
	return sscanf(line, "%*u %*u %*u %u", ret) == 1 ? 0 : -EIO;
}

int proc_fs_ids(pid_t pid, uid_t *ret_uid, gid_t *ret_gid)
{
	int r = fs_id(pid, "Uid", ret_uid);

	return r < 0 ? r : fs_id(pid, "Gid", ret_gid);
}

int proc_groups(pid_t pid, gid_t *ret, int max)
{
	_cleanup_free_ char *text = NULL;
	char *line;
	int n = 0, r = status_line(pid, "Groups", &text, &line);
	uint64_t gid;

	if (r < 0)
		return r;
	for (const char *p = line + strspn(line, "\t "); number_take(&p, 10, &gid);
	     p += *p == ' ') {
		if (n == max)
			return -E2BIG;
		ret[n++] = (gid_t)gid;
	}
	return n;
}

int proc_ns_pid(pid_t pid, pid_t *ret)
{
	_cleanup_free_ char *text = NULL;
	char *line;
	int r = status_line(pid, "NSpid", &text, &line);

	if (r < 0)
		return r;
	line = strrchr(line, '\t');
	return line && sscanf(line, "%d", ret) == 1 ? 0 : -EIO;
}

int proc_each_child(pid_t tid, int (*visit)(void *arg, pid_t child), void *arg)
{
	_cleanup_file_ FILE *children = fopen(proc_path(tid, "task/%d/children", (int)tid).s, "re");
	int child, r = 0;

	if (!children)
		return errno == ENOENT ? -ESRCH : -errno;
	while (r == 0 && fscanf(children, "%d", &child) == 1)
		r = visit(arg, child);
	return r;
}

static int take_first(void *unused, pid_t child)
{
	return child;
}

pid_t proc_first_child(pid_t tid)
{
	return proc_each_child(tid, take_first, NULL);
}

size_t proc_name_length(const char *name)
{
	const size_t len = strlen(name), mark = strlen(PROC_DELETED);

	return len > mark && strcmp(name + len - mark, PROC_DELETED) == 0 ? len - mark : len;
}

int proc_fds_open(struct proc_fds *f, pid_t pid)
{
	f->stream = opendir(proc_path(pid, "fd").s);
	if (!f->stream)
		return errno == ENOENT ? -ESRCH : -errno;
	f->dir = dirfd(f->stream);
	return 0;
}

bool proc_fds_next(struct proc_fds *f)
{
	const struct dirent *e;

	while (f->stream && (e = readdir(f->stream))) {
		if (*e->d_name == '.')
			continue;
		f->name = e->d_name;
		f->number = (int)number_after(e->d_name, "", 10);
		return true;
	}
	return false;
}

uint64_t proc_fd_number(pid_t pid, int fd, const char *label, int base)
{
	_cleanup_free_ char *info = nullptr;
	char name[32];

	snprintf(name, sizeof(name), "fdinfo/%d", fd);
	return proc_read(pid, name, &info) < 0 ? 0 : number_after(info, label, base);
}

bool proc_fds_is(const struct proc_fds *f, const char *target)
{
	char link[PATH_MAX];
	const ssize_t n = readlinkat(f->dir, f->name, link, sizeof(link));

	return n == (ssize_t)strlen(target) && memcmp(link, target, (size_t)n) == 0;
}

void proc_fds_done(struct proc_fds *f)
{
	dir_closep(&f->stream);
}

static rlim_t take_limit(const char **text)
{
	uint64_t value;

	*text += strspn(*text, " ");
	if (number_take(text, 10, &value))
		return value;
	*text += strcspn(*text, " "); /* "unlimited" */
	return RLIM_INFINITY;
}

/* The lines are in the order of the resources. */
int proc_limits(pid_t pid, struct rlimit ret[RLIM_NLIMITS])
{
	const size_t name_width = 26;
	_cleanup_free_ char *text = NULL;
	const int r = proc_read(pid, "limits", &text);
	const char *line;

	if (r < 0)
		return r;
	line = strchr(text, '\n');
	for (size_t i = 0; i < RLIM_NLIMITS; i++) {
		if (!line || strlen(++line) < name_width)
			return -EIO;
		line += name_width;
		ret[i].rlim_cur = take_limit(&line);
		ret[i].rlim_max = take_limit(&line);
		line = strchr(line, '\n');
	}
	return 0;
}
