/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a pipe buffer by buffer, unless its pieces are obvious; see pipe_pieces.h. */
#include "job/container/pipe_pieces.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

/* Returns the two ends of a pipe that holds one buffer and is empty, or NULL. */
static const int *narrow_pipe(void)
{
	static int ends[2] = {-1, -1};

	if (ends[0] < 0 && pipe2(ends, O_CLOEXEC | O_NONBLOCK) == 0)
		(void)fcntl(ends[0], F_SETPIPE_SZ, PIPE_BUF);
	return ends[0] < 0 ? NULL : ends;
}

static ssize_t read_one_buffer(int fd, void *buf, size_t len)
{
	const int *narrow = narrow_pipe();
	ssize_t n;

	if (!narrow)
		return read(fd, buf, len);
	n = splice(fd, NULL, narrow[1], NULL, len, SPLICE_F_NONBLOCK);
	return n <= 0 ? n : read(narrow[0], buf, (size_t)n);
}

ssize_t pipe_read_piece(int fd, void *buf, size_t len, bool *ret_more)
{
	int waiting = 0;
	ssize_t n;

	(void)ioctl(fd, FIONREAD, &waiting);
	if (waiting > 0 && waiting <= PIPE_BUF)
		n = read(fd, buf, (size_t)waiting);
	else if (waiting > 0 && waiting == fcntl(fd, F_GETPIPE_SZ)) /* each buffer is full */
		n = read(fd, buf, MIN((size_t)waiting, len - len % PIPE_BUF));
	else
		n = read_one_buffer(fd, buf, len);
	*ret_more = n > 0 && n < waiting;
	if (n < 0)
		return errno == EINTR ? -EAGAIN : -errno;
	return n;
}
