/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: receives the job's pipes and terminal. criu can only
 * inherit them, but they do not exist until the job is frozen, and starting criu that late would
 * add milliseconds to the downtime. So criu_give_fd() sends each ahead of the request.
 */
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/restore/inherited_areas.h"
#include "common/fd.h"
#include "common/system/child.h"

/* Returns false if the next message is one for criu itself. */
static bool take_descriptor(int sk)
{
	int number, fd;
	const ssize_t len = unix_receive_fd(sk, &number, sizeof(number), &fd, MSG_PEEK);

	if (fd < 0)
		return false;
	/* If that number is taken, the job would get one of criu's own descriptors. */
	if (len != sizeof(number) || fcntl(fd, F_DUPFD, number) != number ||
	    read(sk, &number, sizeof(number)) != len)
		_exit(CHILD_FAILED);
	close(fd);
	return true;
}

/* Only for the worker's messages does criu ask for the length first. */
ssize_t recv(int fd, void *buf, size_t n, int flags)
{
	while (!n && flags == (MSG_PEEK | MSG_TRUNC) &&
	       (inherited_areas_serve(fd) || take_descriptor(fd)))
		;
	return syscall(SYS_recvfrom, fd, buf, n, flags, NULL, NULL);
}
