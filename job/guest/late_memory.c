/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Supplies the pages that a restored job still lacks when it resumes (ckpt/memory/late_pages.h). If
 * the guest died before the last page, the job would read zeros, so a keeper (keeper.h) holds the
 * userfaultfds as well.
 */
#include <string.h>
#include <sys/socket.h>

#include "ckpt/memory/late_pages.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "job/guest/guest.h"

#define STEP_BYTES (1u << 20) /* bytes to supply before other events get a turn */
#define KEEPER_BYTES (64 << 20)

static int start_keeper(struct guest *g)
{
	int r = keeper_start(&g->late.keeper, g->cgroup);

	/* The buffer must hold one message per process, because the keeper never reads. */
	if (r == 0)
		setsockopt(g->late.keeper.socket, SOL_SOCKET, SO_SNDBUFFORCE, &(int){KEEPER_BYTES},
			   sizeof(int));
	return r;
}

static int send_fd_to_keeper(void *arg, int fd)
{
	const struct guest *g = arg;
	const ssize_t n = unix_send_fd(g->late.keeper.socket, "", 1, fd, MSG_DONTWAIT);

	return n < 0 ? (int)n : 0;
}

void guest_late_end(struct guest *g)
{
	struct guest_late *l = &g->late;

	ev_io_stop(g->loop, &l->io);
	ev_idle_stop(g->loop, &l->idle);
	keeper_stop(&l->keeper);
	l->pages = late_pages_free(l->pages);
}

static void supply_pages(struct guest *g)
{
	int r = late_pages_step(g->late.pages, STEP_BYTES);

	if (r == 0)
		return;
	if (r < 0) {
		log_err("Job %s: killing it, because its memory cannot be restored: %s",
			jobid_str(g->job).s, strerror(-r));
		cgroup_kill(g->cgroup, JOB_KILL_MS);
	}
	guest_late_end(g);
}

static void on_page_fault(struct ev_loop *loop, ev_io *w, int revents)
{
	supply_pages(w->data);
}

static void on_idle(struct ev_loop *loop, ev_idle *w, int revents)
{
	supply_pages(w->data);
}

int guest_late_begin(struct guest *g)
{
	struct guest_late *l = &g->late;
	int r;

	if (!engine_has_late(g->move.engine))
		return 0;
	r = start_keeper(g);
	if (r == 0)
		r = late_pages_new(&l->pages, send_fd_to_keeper, g);
	if (r == 0)
		r = engine_take_late(g->move.engine, l->pages);
	if (r < 0) {
		cgroup_kill(g->cgroup, JOB_KILL_MS);
		guest_late_end(g);
		return r;
	}
	guest_io(g, &l->io, late_pages_fd(l->pages), EV_READ);
	ev_idle_start(g->loop, &l->idle);
	return 0;
}

bool guest_late_is_pending(const struct guest *g)
{
	return g->late.pages;
}

void guest_late_init(struct guest *g)
{
	ev_io_init(&g->late.io, on_page_fault, -1, 0);
	ev_idle_init(&g->late.idle, on_idle);
	g->late.io.data = g->late.idle.data = g;
}
