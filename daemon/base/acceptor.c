/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens listening sockets and accepts their connections from the event loop (acceptor.h). */
#include "daemon/base/acceptor.h"

#include <errno.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/launch.h"
#include "daemon/base/watchers.h"

#define ACCEPT_AT_ONCE 16
#define ACCEPT_PAUSE 0.1 /* seconds */

static void acceptor_on_io(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct acceptor *a = io->data;
	int fd = 0;

	for (int i = 0; i < ACCEPT_AT_ONCE && fd >= 0 && ev_is_active(io); i++) {
		struct sockaddr_in from = {0};
		socklen_t len = sizeof(from);

		fd = accept4(io->fd, (struct sockaddr *)&from, &len, SOCK_CLOEXEC | SOCK_NONBLOCK);
		if (fd >= 0)
			a->accepted(a->arg, fd, from.sin_addr);
	}
	if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)) {
		ev_io_stop(loop, io);
		timer_restart(loop, &a->pause, ACCEPT_PAUSE, 0.0);
	}
}

static void acceptor_on_pause(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct acceptor *a = t->data;

	ev_io_start(loop, &a->io);
}

void acceptor_start(struct acceptor *a, struct ev_loop *loop, int fd,
		    void (*accepted)(void *arg, int fd, struct in_addr from), void *arg)
{
	a->accepted = accepted;
	a->arg = arg;
	timer_init(&a->pause, acceptor_on_pause, a);
	reader_start(loop, &a->io, acceptor_on_io, a, fd);
}

void acceptor_enable(struct acceptor *a, struct ev_loop *loop, bool on)
{
	ev_timer_stop(loop, &a->pause);
	if (on)
		ev_io_start(loop, &a->io);
	else
		ev_io_stop(loop, &a->io);
}

void acceptor_close(struct acceptor *a, struct ev_loop *loop)
{
	ev_io_stop(loop, &a->io);
	ev_timer_stop(loop, &a->pause);
	launch_await_closes(); /* somebody may want the port next */
	fd_close(a->io.fd);
}

int tcp_listen(struct sockaddr_in *at, int backlog)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	socklen_t len = sizeof(*at);
	int on = 1;

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
	    bind(fd, (struct sockaddr *)at, len) < 0 || listen(fd, backlog) < 0 ||
	    getsockname(fd, (struct sockaddr *)at, &len) < 0)
		return -errno;
	return steal_fd(&fd);
}
