/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Supplies late pages; see late_memory.h. */
#include "job/guest/move/late_memory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "ckpt/memory/late_pages.h"
#include "ckpt/process/tasks.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "job/guest/event_loop.h"
#include "job/guest/keeper.h"

#define STEP_BYTES (256u << 10) /* bytes to supply while a page fault or the commit may wait */
#define KEEPER_BYTES (64 << 20)

struct late_memory {
	const struct job_copy *copy;
	struct late_pages *pages; /* pages that the job still lacks; NULL: none */
	ev_io io;
	ev_idle idle;
	struct keeper keeper; /* also holds their userfaultfds */
};

static int start_keeper(struct late_memory *l)
{
	int r = keeper_start(&l->keeper, l->copy->cgroup);

	/* The buffer must hold one message per process, because the keeper never reads. */
	if (r == 0)
		setsockopt(l->keeper.socket, SOL_SOCKET, SO_SNDBUFFORCE, &(int){KEEPER_BYTES},
			   sizeof(int));
	return r;
}

static int send_fd_to_keeper(void *arg, int fd)
{
	const struct late_memory *l = arg;
	const ssize_t n = unix_send_fd(l->keeper.socket, "", 1, fd, MSG_DONTWAIT);

	return n < 0 ? (int)n : 0;
}

/* A child of clone(CLONE_VM) counts too. */
static int is_further_thread(void *arg, pid_t pid, pid_t tid)
{
	struct proc_stat st;

	return pid != tid || (proc_stat(pid, &st) == 0 && tasks_is_memory_shared(pid, st.parent));
}

static bool has_threads(void *arg)
{
	const struct late_memory *l = arg;

	return tasks_each_thread(l->copy->cgroup, is_further_thread, NULL) != 0;
}

void late_memory_end(struct late_memory *l)
{
	ev_io_stop(event_loop, &l->io);
	ev_idle_stop(event_loop, &l->idle);
	keeper_stop(&l->keeper);
	l->pages = late_pages_free(l->pages);
}

static void supply_pages(struct late_memory *l)
{
	int r = late_pages_step(l->pages, STEP_BYTES);

	if (r == 0)
		return;
	if (r < 0) {
		log_err("Job %s: killing it, because its memory cannot be restored: %s",
			jobid_str(l->copy->job).s, strerror(-r));
		cgroup_kill(l->copy->cgroup, JOB_KILL_MS);
	}
	late_memory_end(l);
}

static void on_page_fault(struct ev_loop *loop, ev_io *w, int revents)
{
	supply_pages(w->data);
}

static void on_idle(struct ev_loop *loop, ev_idle *w, int revents)
{
	supply_pages(w->data);
}

int late_memory_begin(struct late_memory *l, struct engine *engine)
{
	int r;

	if (!engine_has_late(engine))
		return 0;
	r = start_keeper(l);
	if (r == 0)
		r = late_pages_new(&l->pages, send_fd_to_keeper, l);
	if (r == 0)
		r = engine_take_late(engine, l->pages);
	if (r < 0) {
		cgroup_kill(l->copy->cgroup, JOB_KILL_MS);
		late_memory_end(l);
		return r;
	}
	late_pages_ask_about_threads(l->pages, has_threads);
	watch_io(&l->io, late_pages_fd(l->pages), EV_READ);
	ev_idle_start(event_loop, &l->idle);
	return 0;
}

bool late_memory_is_pending(const struct late_memory *l)
{
	return l->pages;
}

struct late_memory *late_memory_new(const struct job_copy *copy)
{
	struct late_memory *l = malloc(sizeof(*l));

	if (!l)
		return NULL;
	*l = (struct late_memory){.copy = copy};
	ev_io_init(&l->io, on_page_fault, -1, 0);
	ev_idle_init(&l->idle, on_idle);
	l->io.data = l->idle.data = l;
	return l;
}
