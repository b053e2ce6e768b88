/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The child sends its descriptor over a socket pair; see child_open.h. */
#include "common/system/child_open.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

int child_open(int (*fn)(void *arg), void *arg)
{
	_cleanup_fd_ int mine = -1;
	int sk[2], fd = -1, status;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	mine = sk[0];
	pid = child_fork(&(struct child_setup){0}, NULL);
	if (pid == 0) {
		fd = fn(arg);
		if (fd < 0)
			_exit(-fd);
		_exit(unix_send_fd(sk[1], "", 1, fd, 0) == 1 ? 0 : EIO);
	}
	close(sk[1]);
	status = pid < 0 ? pid : child_wait(pid);
	if (status < 0)
		return status;
	if (status)
		return WIFEXITED(status) ? -WEXITSTATUS(status) : -ECHILD;
	(void)unix_receive_fd(mine, &(char){0}, 1, &fd, MSG_DONTWAIT);
	return fd < 0 ? -EIO : fd;
}
