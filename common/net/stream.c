/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements plain streams, descriptor passing and the calls that plain and TLS streams share; see
 * stream.h.
 */
#include "common/net/stream.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/net/stream_ops.h"

/* The most descriptors that the kernel passes in one message (SCM_MAX_FD). */
#define SCM_FDS 253

int stream_new(struct stream **ret, int fd, const struct stream_ops *ops)
{
	_cleanup_fd_ int owned = fd;
	struct stream *s;
	const int domain = socket_get_int(fd, SOL_SOCKET, SO_DOMAIN);
	int r;

	if (domain < 0)
		return -errno;
	r = fd_set_nonblock(fd, true);
	if (r < 0)
		return r;
	s = calloc(1, sizeof(*s));
	if (!s)
		return -ENOMEM;
	s->ops = ops;
	s->fd = steal_fd(&owned);
	s->wait_fd = -1;
	s->local = domain == AF_UNIX;
	*ret = s;
	return 0;
}

struct stream *stream_free(struct stream *s)
{
	if (!s)
		return NULL;
	s->ops->done(s);
	for (unsigned int i = 0; i < s->fd_count; i++)
		stream_close_passed(s, s->fds[i]);
	if (s->guard)
		s->guard->close_socket(s->fd, s->peer);
	else
		fd_close(s->fd);
	free(s);
	return NULL;
}

void stream_freep(struct stream **s)
{
	*s = stream_free(*s);
}

int stream_fd(const struct stream *s)
{
	return s->fd;
}

int stream_wait_fd(const struct stream *s)
{
	return s->wait_fd < 0 ? s->fd : s->wait_fd;
}

bool stream_is_tls(const struct stream *s)
{
	return s->tls != NULL;
}

bool stream_passes_fds(const struct stream *s)
{
	return s->local && !s->tls;
}

int stream_handshake(struct stream *s)
{
	return s->ops->handshake(s);
}

ssize_t stream_read(struct stream *s, void *buf, size_t len)
{
	return s->ops->read(s, buf, len);
}

ssize_t stream_write(struct stream *s, const void *buf, size_t len)
{
	return s->ops->write(s, buf, len);
}

size_t stream_pending(const struct stream *s)
{
	return s->ops->pending(s);
}

/* ------------------------------------------------------------------ descriptors */

void stream_set_guard(struct stream *s, const struct stream_guard *guard, uid_t peer)
{
	s->guard = guard;
	s->peer = peer;
	/* Otherwise a read would drop an urgent byte, and close the descriptors that it has. */
	if (s->local)
		(void)setsockopt(s->fd, SOL_SOCKET, SO_OOBINLINE, &(int){1}, sizeof(int));
}

int stream_close_passed(const struct stream *s, int fd)
{
	if (!s->guard)
		return fd_close(fd);
	s->guard->close_passed(fd, s->peer);
	return -1;
}

/* A child of a guarded stream's owner would inherit a file, and could hang in closing it. */
static void keep_fd(struct stream *s, int fd)
{
	if (s->fd_count == STREAM_FDS_MAX ||
	    (s->guard && socket_get_int(fd, SOL_SOCKET, SO_DOMAIN) != AF_UNIX))
		stream_close_passed(s, fd);
	else
		s->fds[s->fd_count++] = fd;
}

static void collect_fds(struct stream *s, struct msghdr *mh)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(mh); c; c = CMSG_NXTHDR(mh, c)) {
		size_t n;

		if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_RIGHTS)
			continue;
		n = (c->cmsg_len - CMSG_LEN(0)) / sizeof(int);
		for (size_t i = 0; i < n; i++) {
			int fd;

			memcpy(&fd, CMSG_DATA(c) + i * sizeof(int), sizeof(fd));
			keep_fd(s, fd);
		}
	}
}

int stream_take_fd(struct stream *s)
{
	int fd;

	if (s->fd_count == 0)
		return -1;
	fd = s->fds[0];
	s->fd_count--;
	memmove(s->fds, s->fds + 1, s->fd_count * sizeof(s->fds[0]));
	return fd;
}

unsigned int stream_fd_count(const struct stream *s)
{
	return s->fd_count;
}

ssize_t stream_write_fd(struct stream *s, const void *buf, size_t len, int fd)
{
	return stream_passes_fds(s) && len ? unix_send_fd(s->fd, buf, len, fd, 0) : -EINVAL;
}

/* ------------------------------------------------------------------ plain streams */

static int plain_handshake(struct stream *s)
{
	return 0;
}

static ssize_t plain_read(struct stream *s, void *buf, size_t len)
{
	union {
		struct cmsghdr align;
		char buf[CMSG_SPACE(SCM_FDS * sizeof(int))];
	} control;
	struct iovec iov = {.iov_base = buf, .iov_len = len};
	struct msghdr mh = {.msg_iov = &iov, .msg_iovlen = 1};
	ssize_t n;

	if (s->guard && !s->guard->may_read(s->peer))
		return -EMFILE;
	do {
		if (s->local) {
			mh.msg_control = control.buf;
			mh.msg_controllen = sizeof(control.buf);
		}
		n = recvmsg(s->fd, &mh, MSG_CMSG_CLOEXEC);
	} while (n < 0 && errno == EINTR);
	if (n < 0)
		return -errno;
	if (s->local)
		collect_fds(s, &mh);
	return n;
}

static ssize_t plain_write(struct stream *s, const void *buf, size_t len)
{
	const ssize_t n = TEMP_FAILURE_RETRY(send(s->fd, buf, len, MSG_NOSIGNAL));

	return n < 0 ? -errno : n;
}

static size_t plain_pending(const struct stream *s)
{
	return 0;
}

static void plain_done(struct stream *s)
{
}

static const struct stream_ops plain_ops = {
	.handshake = plain_handshake,
	.read = plain_read,
	.write = plain_write,
	.pending = plain_pending,
	.done = plain_done,
};

int stream_new_plain(struct stream **ret, int fd)
{
	return stream_new(ret, fd, &plain_ops);
}

/* ------------------------------------------------------------------ blocking calls */

int stream_handshake_full(struct stream *s, int timeout_ms)
{
	int64_t end = clock_ms() + timeout_ms, left = timeout_ms;

	for (;;) {
		int r = stream_handshake(s);

		if (r <= 0)
			return r;
		if (timeout_ms >= 0) {
			left = end - clock_ms();
			if (left <= 0)
				return -ETIMEDOUT;
		}
		r = fd_wait(stream_wait_fd(s), r == STREAM_E_WANT_WRITE ? POLLOUT : POLLIN,
			    (int)left);
		if (r < 0)
			return r;
	}
}

int stream_read_full(struct stream *s, void *buf, size_t len, int timeout_ms)
{
	char *p = buf;

	while (len) {
		ssize_t n = stream_read(s, p, len);

		if (n == -EAGAIN) {
			int r = fd_wait(s->fd, POLLIN, timeout_ms);

			if (r < 0)
				return r;
			continue;
		}
		if (n <= 0)
			return n < 0 ? (int)n : -ECONNRESET;
		p += n;
		len -= (size_t)n;
	}
	return 0;
}

int stream_write_full(struct stream *s, const void *buf, size_t len, int timeout_ms)
{
	const char *p = buf;

	while (len) {
		ssize_t n = stream_write(s, p, len);

		if (n == -EAGAIN) {
			int r = fd_wait(s->fd, POLLOUT, timeout_ms);

			if (r < 0)
				return r;
			continue;
		}
		if (n < 0)
			return (int)n;
		p += n;
		len -= (size_t)n;
	}
	return 0;
}
