/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A timer for the daemon's once-a-second work. All such timers fire together, so that an idle node
 * wakes up as seldom as possible. They are aligned to the wall clock, so that the periodic messages
 * of nodes with synchronised clocks also arrive together; correctness does not depend on that.
 *
 * Gossip and balancing decisions do not use it: nodes that act at the same moment cannot see each
 * other's actions.
 */
#ifndef MOSIX_DAEMON_BASE_SECOND_TICK_H
#define MOSIX_DAEMON_BASE_SECOND_TICK_H

#include <ev.h>

#define SECOND_TICK_INTERVAL 1.0

typedef void (*second_tick_fn)(struct ev_loop *loop, struct ev_periodic *w, int revents);

/* Calls @fn every second, with @data in w->data. Stop it with ev_periodic_stop(). */
static inline void second_tick_start(struct ev_loop *loop, struct ev_periodic *w, second_tick_fn fn,
				     void *data)
{
	ev_periodic_init(w, fn, 0.0, SECOND_TICK_INTERVAL, NULL);
	w->data = data;
	ev_periodic_start(loop, w);
}

#endif
