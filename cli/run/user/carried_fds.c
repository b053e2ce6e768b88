/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the kind of a descriptor, and at who else has it; see carried_fds.h. */
#include "cli/run/user/carried_fds.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/run/user/open_file.h"
#include "cli/run/user/user_io.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define NOT_CARRIED ((enum carried_mode)0)
#define NUMBER_END 1024
#define PARENT_TURNS 50
#define TURN_MS 2

/* A parent closes its copy of the child's end as soon as it gets a CPU. */
static bool is_shared_socket(int fd)
{
	static unsigned int turns;
	struct proc_stat parent;

	for (;;) {
		const bool is_busy = proc_stat(getppid(), &parent) == 0 && parent.state != 'S';

		if (open_file_sharers(fd) == SHARERS_NONE)
			return false;
		if (!is_busy || ++turns > PARENT_TURNS)
			return true;
		(void)poll(NULL, 0, TURN_MS);
	}
}

/* The tether would miss a question about input on the number of an output (job/carried/traps.h). */
static bool is_input_or_output(int fd)
{
	return (open_file_is_same(fd, STDOUT_FILENO) || open_file_is_same(fd, STDERR_FILENO)) !=
	       open_file_is_same(fd, STDIN_FILENO);
}

static enum carried_mode judge_socket(int fd)
{
	struct socket_facts f;
	const bool is_known = socket_facts_read(fd, &f);
	const bool is_connection = is_known && f.state == SOCKET_CONNECTED;

	if (is_shared_socket(fd)) {
		if (is_connection && f.family == AF_UNIX && is_input_or_output(fd))
			return CARRIED_SHARED;
		return fd > STDERR_FILENO ? CARRIED_KEPT : NOT_CARRIED;
	}
	if (is_connection)
		return socket_facts_is_local(&f) ? CARRIED_OWN : NOT_CARRIED;
	/* A server at a unix socket often forks workers, which leave best from the parent job. */
	return is_known && f.family != AF_UNIX &&
			       (f.state == SOCKET_BOUND || f.state == SOCKET_LISTENS)
		       ? CARRIED_OWN
		       : NOT_CARRIED;
}

/* Such a lock belongs to this process, and could not follow the file to the job. */
static bool has_own_lock(int fd)
{
	_cleanup_free_ char *info = NULL;
	char name[32];

	snprintf(name, sizeof(name), "fdinfo/%d", fd);
	return proc_read(getpid(), name, &info) < 0 || strstr(info, " POSIX ") ||
	       strstr(info, " LEASE ");
}

/* A file that nobody else has was opened for this very program, which will use it. */
static bool is_only_inherited(int fd, const struct stat *st)
{
	const int flags = fcntl(fd, F_GETFL), access = flags & O_ACCMODE;
	_cleanup_free_ char *path = NULL;
	char first = '/';

	(void)!readlink(fd_link(fd).s, &first, 1);
	if (flags & O_PATH || (flags & O_ASYNC && !S_ISREG(st->st_mode)) || S_ISDIR(st->st_mode) ||
	    user_io_is_null(st) || isatty(fd) ||
	    (S_ISFIFO(st->st_mode) && (first != '/' || access == O_WRONLY)) || has_own_lock(fd))
		return false;
	if (access == O_RDONLY && !open_file_is_locked(fd))
		path = open_file_path(fd);
	return path ? open_file_sharers(fd) == SHARERS_ACTIVE
		    : open_file_sharers(fd) != SHARERS_NONE;
}

static bool is_input_file(int fd, const struct stat *st)
{
	return fd == STDIN_FILENO && S_ISREG(st->st_mode) &&
	       (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY;
}

static enum carried_mode judge(int fd)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return NOT_CARRIED;
	if (S_ISSOCK(st.st_mode))
		return judge_socket(fd);
	if (fd <= STDERR_FILENO && !is_input_file(fd, &st))
		return NOT_CARRIED;
	return is_only_inherited(fd, &st) ? CARRIED_KEPT : NOT_CARRIED;
}

/* All descriptors of one open file go the same way. */
enum carried_mode carried_fd_mode(int fd)
{
	static struct {
		bool is_known;
		uint8_t mode;
	} answers[NUMBER_END];

	if (fd >= NUMBER_END)
		return NOT_CARRIED;
	for (int other = 0; other < fd && !answers[fd].is_known; other++)
		if (answers[other].is_known && (answers[other].mode || fd > STDERR_FILENO) &&
		    open_file_is_same(other, fd))
			answers[fd] = answers[other];
	if (!answers[fd].is_known)
		answers[fd].mode = (uint8_t)judge(fd);
	answers[fd].is_known = true;
	return (enum carried_mode)answers[fd].mode;
}
