/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and stops the guest's watchers; see event_loop.h. */
#include "job/guest/event_loop.h"

#include <poll.h>

#include "common/fd.h"

struct ev_loop *event_loop;

void watch_io(ev_io *io, int fd, int events)
{
	bool wanted = fd >= 0 && events;

	if (ev_is_active(io) && wanted && io->fd == fd &&
	    (io->events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(event_loop, io);
	if (!wanted)
		return;
	ev_io_set(io, fd, events);
	ev_io_start(event_loop, io);
}

void watch_poll(ev_io *io, int fd, short events)
{
	watch_io(io, fd, (events & POLLIN ? EV_READ : 0) | (events & POLLOUT ? EV_WRITE : 0));
}

void watch_close(ev_io *io, int *fd)
{
	ev_io_stop(event_loop, io);
	*fd = fd_close(*fd);
}
