/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Accepts connections in the job's /run and passes them on; see family_socket.h. */
#include "job/guest/family/family_socket.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "job/guest/event_loop.h"

struct family_socket {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	int listener;
	ev_io io;
};

/* Without a daemon the client finds its connection closed, as if the daemon had just ended. */
static bool pass_client(const struct family_socket *f)
{
	_cleanup_fd_ int fd = accept4(f->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct chan *daemon = daemon_chan(f->daemon);

	if (fd >= 0 && daemon &&
	    chan_send(daemon, MOSIX__MSG_TYPE__MSG_FAMILY_CLIENT, NULL, 0, fd) == 0)
		chan_write(daemon);
	return fd >= 0;
}

static void on_client(struct ev_loop *loop, ev_io *w, int revents)
{
	(void)pass_client(w->data);
}

void family_socket_pass_all(const struct family_socket *f)
{
	for (int i = 0; i < SOMAXCONN && pass_client(f); i++)
		;
}

/* Clients wait in the kernel while the daemon is behind. */
void family_socket_before_wait(struct family_socket *f)
{
	const struct chan *daemon = daemon_chan(f->daemon);

	if (f->listener >= 0)
		watch_io(&f->io, f->listener, daemon && chan_queued(daemon) ? 0 : EV_READ);
}

int family_socket_listen(struct family_socket *f, struct err *e)
{
	const struct job_copy *c = f->copy;
	char dir[PATH_MAX], path[PATH_MAX];
	int r;

	if (c->spec->automatic && !job_copy_is_at_home(c))
		return 0;
	snprintf(dir, sizeof(dir), "%s/ext" CONF_RUN, c->container.dir);
	snprintf(path, sizeof(path), "%s/ext" CONF_CONTROL_SOCK, c->container.dir);
	r = mkdir_p(dir, 0755);
	if (r >= 0)
		r = f->listener = unix_listen(path, 0666);
	if (r >= 0)
		r = fd_set_nonblock(f->listener, true);
	return r < 0 ? err_sys(e, r, "cannot listen for the job's requests at %s", path) : 0;
}

struct family_socket *family_socket_new(const struct job_copy *copy,
					struct daemon_connection *daemon)
{
	struct family_socket *f = malloc(sizeof(*f));

	if (!f)
		return NULL;
	*f = (struct family_socket){.copy = copy, .daemon = daemon, .listener = -1};
	ev_io_init(&f->io, on_client, -1, 0);
	f->io.data = f;
	return f;
}
