/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watches any number of children until they end (reaper.h). */
#include "daemon/base/reaper.h"

#include <stdlib.h>

#include "daemon/base/watchers.h"

struct awaited_child {
	struct process process;
	struct ev_io ended;
};

static void on_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct awaited_child *c = w->data;

	ev_io_stop(loop, w);
	process_reap(&c->process);
	process_close(&c->process);
	free(c);
}

bool reaper_take(struct ev_loop *loop, struct process *p)
{
	struct awaited_child *c = p->pidfd < 0 ? NULL : malloc(sizeof(*c));

	if (!c)
		return false;
	c->process = *p;
	p->pidfd = -1;
	reader_start(loop, &c->ended, on_ended, c, c->process.pidfd);
	return true;
}
