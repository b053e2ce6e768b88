/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets up libev's watchers in one call. The callback finds @data in the member of that name. */
#ifndef MOSIX_DAEMON_BASE_WATCHERS_H
#define MOSIX_DAEMON_BASE_WATCHERS_H

#include <ev.h>

typedef void timer_fn(struct ev_loop *loop, struct ev_timer *w, int revents);
typedef void io_fn(struct ev_loop *loop, struct ev_io *w, int revents);

/* Prepares a timer that timer_restart() starts later. */
static inline void timer_init(struct ev_timer *w, timer_fn *fn, void *data)
{
	ev_timer_init(w, fn, 0.0, 0.0);
	w->data = data;
}

/* Lets a timer expire in @seconds, whether it runs or not, and then every @repeat unless 0. */
static inline void timer_restart(struct ev_loop *loop, struct ev_timer *w, double seconds,
				 double repeat)
{
	ev_timer_stop(loop, w);
	ev_timer_set(w, seconds, repeat);
	ev_timer_start(loop, w);
}

/* Lets a timer expire in the loop's next turn, once for any number of calls. */
static inline void timer_soon(struct ev_loop *loop, struct ev_timer *w)
{
	if (!ev_is_active(w) && !ev_is_pending(w))
		timer_restart(loop, w, 0.0, 0.0);
}

/* Does timer_init() and timer_restart(), for a timer that does not run. */
static inline void timer_start(struct ev_loop *loop, struct ev_timer *w, timer_fn *fn, void *data,
			       double seconds, double repeat)
{
	timer_init(w, fn, data);
	timer_restart(loop, w, seconds, repeat);
}

/* Calls @fn whenever @fd is readable. @w must not be active. */
static inline void reader_start(struct ev_loop *loop, struct ev_io *w, io_fn *fn, void *data,
				int fd)
{
	ev_io_init(w, fn, fd, EV_READ);
	w->data = data;
	ev_io_start(loop, w);
}

#endif
