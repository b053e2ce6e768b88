/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reaps killed mosix-mfs processes that cannot exit yet (stuck_client.h). There can be any number
 * of them, because the next may get stuck before the first has exited.
 */
#include "daemon/mfs/stuck_client.h"

#include <stdlib.h>

#include "common/system/proc.h"

struct stuck_client {
	struct process process;
	struct ev_io ended;
};

static void stuck_on_exited(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct stuck_client *s = w->data;

	(void)revents;
	ev_io_stop(loop, w);
	process_reap(&s->process);
	process_close(&s->process);
	free(s);
}

bool stuck_client_take(struct ev_loop *loop, struct process *p)
{
	struct proc_stat st;
	struct stuck_client *s;

	if (p->pidfd < 0 || proc_stat(p->pid, &st) < 0 || st.state != 'Z')
		return false;
	s = malloc(sizeof(*s));
	if (!s)
		return false;
	s->process = *p;
	p->pidfd = -1;
	ev_io_init(&s->ended, stuck_on_exited, s->process.pidfd, EV_READ);
	s->ended.data = s;
	ev_io_start(loop, &s->ended);
	return true;
}
