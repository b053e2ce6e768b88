/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guest's one event loop, and helpers for its watchers of descriptors. */
#ifndef MOSIX_JOB_GUEST_EVENT_LOOP_H
#define MOSIX_JOB_GUEST_EVENT_LOOP_H

#include <ev.h>

extern struct ev_loop *event_loop; /* main() creates it */

/* Starts, changes or stops (@events 0) a watcher. */
void watch_io(ev_io *io, int fd, int events);
/* Like watch_io(), but takes POLLIN and POLLOUT. */
void watch_poll(ev_io *io, int fd, short events);
/* Stops the watcher, then closes its descriptor. */
void watch_close(ev_io *io, int *fd);

#endif
