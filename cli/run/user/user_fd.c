/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and writes the user's descriptors without blocking and without setting O_NONBLOCK on them;
 * see user_fd.h.
 */
#include "cli/run/user/user_fd.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <termios.h>
#include <unistd.h>

#include "common/fd.h"

/* A terminal with room for one byte may block on a whole line. */
#define SMALL_WRITE 512

/*
 * Reopens @u to get a private open file description, whose flags affect nobody else. Fails for
 * another user's terminal (su) and for a FIFO without a reader.
 */
static bool open_own(struct ufd *u)
{
	const int fd = fd_reopen(u->fd, (u->write ? O_WRONLY : O_RDONLY) | O_NONBLOCK | O_NOCTTY);

	if (fd < 0)
		return false;
	u->io_fd = fd;
	u->way = UFD_OWN;
	return true;
}

void ufd_init(struct ufd *ret, int fd, bool write)
{
	struct ufd u = {.fd = fd, .io_fd = fd, .way = UFD_SMALL, .write = write};
	struct stat st;

	if (fstat(fd, &st) < 0) {
		*ret = UFD_NULL;
		return;
	}
	if (S_ISREG(st.st_mode)) {
		u.way = UFD_PLAIN;
		u.start_offset = lseek(fd, 0, SEEK_CUR);
		u.seekable = u.start_offset >= 0;
	} else if (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)) {
		u.way = UFD_NOWAIT;
		u.is_pipe = S_ISFIFO(st.st_mode);
	} else if (S_ISCHR(st.st_mode) && isatty(fd)) {
		/* Reopen only terminals: opening another device may have side effects. */
		open_own(&u);
		u.is_terminal = true;
	}
	*ret = u;
}

void ufd_close(struct ufd *u)
{
	int null;

	if (u->io_fd != u->fd)
		fd_close(u->io_fd);
	if (u->fd >= 0) {
		null = open("/dev/null", O_RDWR | O_CLOEXEC);
		if (null < 0 || dup2(null, u->fd) < 0)
			close(u->fd);
		fd_close(null);
	}
	*u = UFD_NULL;
}

void ufd_release(int fd)
{
	if (fd > STDERR_FILENO)
		close(fd);
	else
		ufd_close(&(struct ufd){.fd = fd, .io_fd = fd});
}

static ssize_t transfer(struct ufd *u, void *buf, size_t len)
{
	struct iovec v = {.iov_base = buf, .iov_len = len};
	ssize_t n;

	if (u->way == UFD_NOWAIT) {
		n = u->write ? pwritev2(u->io_fd, &v, 1, -1, RWF_NOWAIT)
			     : preadv2(u->io_fd, &v, 1, -1, RWF_NOWAIT);
		if (n >= 0 || (errno != EOPNOTSUPP && errno != EINVAL))
			return n;
		/* This FIFO does not support RWF_NOWAIT. */
		if (!open_own(u))
			u->way = UFD_SMALL;
		/* Report EAGAIN: the new method may block unless poll() comes first. */
		errno = EAGAIN;
		return -1;
	}
	if (u->way == UFD_SMALL && u->write)
		len = MIN(len, u->is_pipe ? PIPE_BUF : SMALL_WRITE);
	return u->write ? write(u->io_fd, buf, len) : read(u->io_fd, buf, len);
}

/* Returns the signal with which the terminal would stop us for a transfer now, or 0. */
static int find_stop(const struct ufd *u)
{
	const pid_t foreground = u->is_terminal ? tcgetpgrp(u->io_fd) : 0;
	struct termios m;

	if (foreground <= 0 || foreground == getpgrp())
		return 0;
	if (!u->write)
		return SIGTTIN;
	return tcgetattr(u->io_fd, &m) == 0 && m.c_lflag & TOSTOP ? SIGTTOU : 0;
}

/* The deputy blocks all signals, which would exempt it from job control. */
static ssize_t transfer_or_stop(struct ufd *u, void *buf, size_t len)
{
	const int stop = find_stop(u);
	sigset_t one, before;
	ssize_t n;

	if (stop) {
		sigemptyset(&one);
		sigaddset(&one, stop);
		sigprocmask(SIG_UNBLOCK, &one, &before);
	}
	n = transfer(u, buf, len);
	if (n < 0)
		n = -errno;
	if (stop)
		sigprocmask(SIG_SETMASK, &before, NULL);
	/* A shell has put us in the background between the two calls. */
	if (n == -EIO && !stop && find_stop(u))
		return -EAGAIN;
	return n == -EINTR ? -EAGAIN : n;
}

ssize_t ufd_read(struct ufd *u, void *buf, size_t len)
{
	return transfer_or_stop(u, buf, len);
}

ssize_t ufd_write(struct ufd *u, const void *buf, size_t len)
{
	return transfer_or_stop(u, (void *)buf, len);
}

void ufd_give_back(const struct ufd *u, off_t got, off_t used)
{
	if (!u->seekable || used > got)
		return;
	if (lseek(u->fd, 0, SEEK_CUR) == u->start_offset + got)
		lseek(u->fd, u->start_offset + used, SEEK_SET);
}
