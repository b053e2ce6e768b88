/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements close_later() for mosix-mfsd: a thread closes the descriptors whose numbers other
 * threads write to a pipe.
 */
#include "mfsfuse/server/base/closer.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/fail_point.h"
#include "common/fd.h"
#include "mfsfuse/wire/start_thread.h"

static int pipe_out = -1, pipe_in = -1;

static void *close_thread(void *arg)
{
	ssize_t n;
	int fd;

	while ((n = read(pipe_out, &fd, sizeof(fd))) == sizeof(fd) || (n < 0 && errno == EINTR)) {
		if (n < 0)
			continue;
		FAIL_POINT("mfs/close");
		fd_close(fd);
	}
	return NULL;
}

int closer_start(void)
{
	int fds[2];

	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	pipe_out = fds[0];
	pipe_in = fds[1];
	/* If the pipe is full, the caller of close_later() closes the descriptor itself. */
	if (fcntl(pipe_in, F_SETFL, O_NONBLOCK) < 0)
		return -errno;
	return thread_start(close_thread, NULL, 0);
}

void close_later(int fd)
{
	if (fd >= 0 && write(pipe_in, &fd, sizeof(fd)) != sizeof(fd))
		fd_close(fd);
}
