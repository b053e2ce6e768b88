/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a process receive the description on a socket pair of its own; see adoption.h. */
#include "ckpt/locks/adoption.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/files/adopted_files.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"

#define LASTING_FLAGS (O_ACCMODE | O_SYNC | O_DIRECT | O_NOATIME | O_PATH)

static int identify(int fd, struct statx *ret)
{
	return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO | STATX_MNT_ID, ret) < 0
		       ? -errno
		       : 0;
}

static bool have_same_name(int first, int second)
{
	char a[PATH_MAX] = "", b[PATH_MAX] = "";

	return readlink(fd_link(first).s, a, sizeof(a) - 1) > 0 &&
	       readlink(fd_link(second).s, b, sizeof(b) - 1) > 0 && strcmp(a, b) == 0;
}

/* The move may still fail, so nothing may change that the server's reads and writes depend on. */
static int copy_state(int own, int description, bool is_written)
{
	const int wanted = fcntl(own, F_GETFL), flags = fcntl(description, F_GETFL);
	const off_t offset = lseek(own, 0, SEEK_CUR);

	if (wanted < 0 || flags < 0 || offset < 0)
		return -errno;
	if ((wanted ^ flags) & (LASTING_FLAGS | (is_written ? O_APPEND : 0)))
		return -EMEDIUMTYPE;
	if (fcntl(description, F_SETFL, wanted) < 0 || lseek(description, offset, SEEK_SET) < 0)
		return -errno;
	return 0;
}

/* A refused lease leaves the server as the owner, and the job could choose the signal for that. */
static int reset_signals(int own, int description)
{
	const int signal = fcntl(own, F_GETSIG);

	if (signal < 0 || fcntl(description, F_SETOWN, 0) < 0)
		return -errno;
	return fcntl(description, F_SETSIG, signal) < 0 ? -errno : 0;
}

/* criu has opened the job's own file with the user's rights, and the description gives no more. */
int adoption_prepare(const char *cgroup, pid_t pid, int number, int description, bool is_written)
{
	_cleanup_fd_ int own = tasks_copy_fd(pid, number);
	struct statx before = {0}, after = {0};
	int r = own < 0 ? own : identify(own, &before);

	if (r == 0)
		r = identify(description, &after);
	if (r < 0)
		return r;
	if (before.stx_ino != after.stx_ino || file_dev(&before) != file_dev(&after))
		return -EMEDIUMTYPE;
	r = copy_state(own, description, is_written);
	if (r == 0)
		r = reset_signals(own, description);
	if (r < 0)
		return r;
	return adopted_file_mark(
		cgroup, &after,
		(struct adopted_file){before.stx_mnt_id, have_same_name(own, description)});
}

/* The arguments of socketpair(2) and recvmsg(2), as they lie in the process. */
struct arguments {
	int pair[2];
	struct msghdr message;
	struct iovec data;
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
	char byte;
};

struct visit {
	struct injection in;
	pid_t pid;
	uint64_t at; /* of the arguments */
};

/* Runs a call with @a in the process's memory, and puts into @a what the call has left there. */
static long call_with(struct visit *v, struct arguments *a, long nr, const long args[static 4])
{
	int r = inject_swap(v->pid, v->at, a, sizeof(*a));
	long result;

	if (r < 0)
		return r;
	result = inject_call(&v->in, nr, args[0], args[1], args[2], args[3]);
	r = inject_swap(v->pid, v->at, a, sizeof(*a));
	return r < 0 ? r : result;
}

/* Returns the new descriptor in the process, or a negative errno. */
static int receive(struct visit *v, int socket)
{
	struct arguments *const there = (void *)(uintptr_t)v->at;
	struct arguments a = {.message = {.msg_iov = &there->data,
					  .msg_iovlen = 1,
					  .msg_control = there->control,
					  .msg_controllen = sizeof(a.control)},
			      .data = {&there->byte, 1}};
	const long r = call_with(v, &a, SYS_recvmsg,
				 (long[4]){socket, (long)(uintptr_t)&there->message, MSG_DONTWAIT});
	int number;

	if (r < 0)
		return (int)r;
	if (a.message.msg_flags & MSG_CTRUNC)
		return -EMFILE;
	memcpy(&number, a.control + CMSG_LEN(0), sizeof(number));
	return number;
}

/* After an error the process may have further descriptors, but the move kills it. */
static int replace(struct visit *v, int number, int description)
{
	const long fd_flags = inject_call(&v->in, SYS_fcntl, number, F_GETFD, 0, 0);
	_cleanup_fd_ int sender = -1;
	struct arguments a = {0};
	long received, r;

	if (fd_flags < 0)
		return (int)fd_flags;
	r = call_with(v, &a, SYS_socketpair, (long[4]){AF_UNIX, SOCK_STREAM, 0, (long)v->at});
	sender = inject_take_fd(&v->in, v->pid, r < 0 ? r : a.pair[1]);
	r = sender < 0 ? sender : unix_send_fd(sender, "", 1, description, MSG_DONTWAIT);
	received = r < 0 ? r : receive(v, a.pair[0]);
	if (received < 0)
		return (int)received;
	r = inject_call(&v->in, SYS_dup3, received, number, fd_flags & FD_CLOEXEC ? O_CLOEXEC : 0,
			0);
	if (r >= 0)
		r = inject_call(&v->in, SYS_close, received, 0, 0, 0);
	return (int)(r < 0 ? r : inject_call(&v->in, SYS_close, a.pair[0], 0, 0, 0));
}

static bool has_description(pid_t pid, int number, int description)
{
	return syscall(SYS_kcmp, getpid(), pid, KCMP_FILE, description, number) == 0;
}

int adoption_replace(pid_t pid, int number, int description)
{
	struct visit v = {.pid = pid};
	int r = inject_begin(&v.in, pid, pid, PTRACE_O_EXITKILL), e;

	if (r < 0)
		return r;
	v.at = inject_find_room(&v.in, pid, sizeof(struct arguments));
	r = v.at ? replace(&v, number, description) : -EFAULT;
	e = inject_end(&v.in);
	if (r < 0 || e < 0)
		return r < 0 ? r : e;
	return has_description(pid, number, description) ? 0 : -EBADF;
}
