/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Listens on AF_UNIX sockets, and wraps accepted sockets in connections (local_socket.h). */
#include "daemon/base/local_socket.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "common/fd.h"
#include "daemon/base/acceptor.h"
#include "daemon/base/closer.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"

struct local_socket {
	struct mosixd *d;
	struct acceptor acceptor;
	void (*accepted)(struct mosixd *d, int fd);
};

static void local_socket_on_accepted(void *arg, int fd, struct in_addr from)
{
	struct local_socket *ls = arg;

	ls->accepted(ls->d, fd);
}

int local_socket_new(struct local_socket **ret, struct mosixd *d, const char *path, mode_t mode,
		     void (*accepted)(struct mosixd *d, int fd), struct err *e)
{
	struct local_socket *ls;
	int fd;

	fd = unix_listen(path, mode);
	if (fd < 0)
		return err_sys(e, fd, "Cannot listen on %s", path);
	fd_set_nonblock(fd, true);
	ls = calloc(1, sizeof(*ls));
	if (!ls) {
		fd_close(fd);
		return err_sys(e, -ENOMEM, "Cannot listen on %s", path);
	}
	ls->d = d;
	ls->accepted = accepted;
	acceptor_start(&ls->acceptor, d->loop, fd, local_socket_on_accepted, ls);
	*ret = ls;
	return 0;
}

struct local_socket *local_socket_free(struct local_socket *ls)
{
	if (!ls)
		return NULL;
	acceptor_close(&ls->acceptor, ls->d->loop);
	free(ls);
	return NULL;
}

int local_conn_new(struct conn **ret, struct mosixd *d, int fd, size_t max_queue,
		   const struct conn_ops *ops, void *owner)
{
	struct ucred peer = {0};
	socklen_t len = sizeof(peer);
	struct stream *s;
	struct chan *c;
	int r;

	r = stream_new_plain(&s, fd);
	if (r < 0)
		return r;
	(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len);
	stream_set_guard(s, &closer_guard, peer.uid);
	r = chan_new(&c, s, CHAN_FRAME_MAX, max_queue);
	if (r < 0)
		return r;
	return conn_new(ret, d->loop, c, ops, owner);
}
