/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens the deputy's descriptors through /proc, with the user's rights; see deputy_fds.h. */
#include "job/guest/carried/deputy_fds.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/lent_file.h"
#include "common/rights/file_user.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"

#define SEEK_MS 5000

static struct {
	const struct job_copy *copy;
	pid_t pid;
	int pidfd;
} deputy = {.pidfd = -1};

void deputy_fds_note(const struct job_copy *c, pid_t pid)
{
	deputy.copy = c;
	if (pid > 0 && job_copy_is_at_home(c))
		deputy.pidfd = pidfd_open(pid, 0);
	deputy.pid = deputy.pidfd < 0 ? 0 : pid;
}

pid_t deputy_fds_pid(void)
{
	return deputy.pid;
}

/* Returns a descriptor, or -1. */
static int open_as_user(const char *path, int flags)
{
	const struct file_user user = job_spec_user(deputy.copy->spec);
	struct capabilities all, none;
	int fd = -1;

	if (capabilities_call(SYS_capget, &all) < 0)
		return -1;
	none = all;
	/* Root's deputy has capabilities, so root needs its own to look at it. */
	if (user.uid)
		none.sets[0].effective = none.sets[1].effective = 0;
	/* Nobody reaches into a job's user namespace without it. The modes in /proc still apply. */
	if (tasks_namespace(deputy.pid, "user") != tasks_namespace(getpid(), "user"))
		none.sets[0].effective |= all.sets[0].effective & 1u << CAP_SYS_PTRACE;
	if (file_user_become(&user) == 0 && capabilities_call(SYS_capset, &none) == 0)
		fd = open(path, flags | O_CLOEXEC);
	(void)capabilities_call(SYS_capset, &all);
	file_user_become_root();
	return fd;
}

static int find_place(uint32_t number)
{
	_cleanup_fd_ int place = open_as_user(proc_path(deputy.pid, "fd/%u", number).s, O_PATH);

	return !deputy.pid || fd_poll(deputy.pidfd, POLLIN, 0) ? -1 : steal_fd(&place);
}

/* An anonymous pipe cannot block in open(). */
void deputy_fds_open_pipe(uint32_t number, int access, struct deputy_pipe *ret)
{
	*ret = (struct deputy_pipe){.place = find_place(number), .fd = -1};
	if (ret->place >= 0 && readlink(fd_link(ret->place).s, ret->key, STDIO_KEY_MAX - 1) > 0 &&
	    strncmp(ret->key, "pipe:[", strlen("pipe:[")) == 0)
		ret->fd = open_as_user(fd_link(ret->place).s, access);
}

void deputy_pipe_done(struct deputy_pipe *p)
{
	fd_close(p->place);
	fd_close(p->fd);
}

static bool identify(int fd, struct statx *ret)
{
	return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO | STATX_TYPE, ret) == 0;
}

/*
 * Only for a socket does the inode prove that this is the open file that the user could see. Other
 * files come only from a deputy inside a job, where no program gains rights.
 */
int deputy_fds_copy(int number)
{
	_cleanup_fd_ int place = find_place((uint32_t)number);
	_cleanup_fd_ int fd = place < 0 ? -1 : pidfd_getfd(deputy.pidfd, number, 0);
	struct statx seen, got;

	if (fd < 0 || !identify(place, &seen) || !identify(fd, &got))
		return -EBADF;
	if (seen.stx_ino != got.stx_ino || file_dev(&seen) != file_dev(&got) ||
	    (!S_ISSOCK(got.stx_mode) && !deputy.copy->spec->automatic))
		return -EPERM;
	return steal_fd(&fd);
}

static bool is_named(int fd)
{
	char first = '\0';

	return readlink(fd_link(fd).s, &first, 1) > 0 && first == '/';
}

/*
 * The deputy may execute a privileged program at any moment. But if it has the open file both
 * before and after a look by the user, that is a file of the user's own process.
 */
int deputy_fds_copy_file(int number, mode_t type, struct statx *ret)
{
	_cleanup_fd_ int before = find_place((uint32_t)number), fd = -1, after = -1;

	if (before < 0 || !lent_file_stat(before, ret) || (ret->stx_mode & S_IFMT) != type ||
	    (type == S_IFIFO && !is_named(before)))
		return -EBADF;
	fd = pidfd_getfd(deputy.pidfd, number, 0);
	after = find_place((uint32_t)number);
	if (fd < 0 || after < 0 ||
	    syscall(SYS_kcmp, getpid(), deputy.pid, KCMP_FILE, fd, number) != 0 ||
	    !lent_file_stat(fd, ret) || (ret->stx_mode & S_IFMT) != type ||
	    (type == S_IFIFO && (fcntl(fd, F_GETFL) & O_ACCMODE) != O_WRONLY))
		return -EPERM;
	return steal_fd(&fd);
}

static int seek_end(void *number)
{
	const struct file_user user = job_spec_user(deputy.copy->spec);
	int fd, r;

	deputy.pidfd = pidfd_open(deputy.pid, 0);
	fd = deputy_fds_copy_file(*(int *)number, S_IFREG, &(struct statx){});
	r = fd < 0 ? fd : file_user_become(&user);
	if (r < 0)
		return r;
	return lseek(fd, 0, SEEK_END) < 0 ? -errno : 0;
}

/* The file's server may not answer, so a child makes the call. */
int deputy_fds_seek_end(int number)
{
	if (fd_poll(deputy.pidfd, POLLIN, 0))
		return -ESRCH;
	return child_call("mosix-seek", seek_end, &number, SEEK_MS);
}
