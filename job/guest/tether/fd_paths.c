/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a path with the usual names of /proc/PID/fd; see fd_paths.h. */
#include "job/guest/tether/fd_paths.h"

#include "common/number.h"

static bool skip(const char **text, const char *start)
{
	const bool is_there = strncmp(*text, start, strlen(start)) == 0;

	if (is_there)
		*text += strlen(start);
	return is_there;
}

bool fd_path_take(pid_t tid, const char **path, struct proc_path *ret_link)
{
	const char *p = *path;
	const bool is_own = skip(&p, "/dev/fd/") || skip(&p, "/proc/self/fd/") ||
			    skip(&p, "/proc/thread-self/fd/");
	uint64_t pid = 0, fd;

	if (!is_own && !(skip(&p, "/proc/") && number_take(&p, 10, &pid) && skip(&p, "/fd/")))
		return false;
	if (!number_take(&p, 10, &fd) || (*p && *p != '/'))
		return false;
	*ret_link = is_own ? proc_path(tid, "fd/%d", (int)fd)
			   : proc_path(tid, "root/proc/%d/fd/%d", (int)pid, (int)fd);
	*path = p;
	return true;
}
