/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watches the lease of the stand-ins; see device_opens.h. */
#include "job/guest/tether/device_opens.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/container/device_stand_ins.h"
#include "job/guest/event_loop.h"

#define TICK_SECONDS 1.0
#define ASKS_MAX 22
#define RESTART_MS 5000

static struct {
	const struct pulls *pulls;
	int lease;   /* -1 if the job has no stand-ins */
	pid_t owner; /* who gets the lease's signal; a standby may take our place */
	enum { GUARDS, ASKS, HIDES } state;
	unsigned int asks;
	ev_timer tick;
} opens = {.lease = -1};

static int add_stand_ins(struct err *e)
{
	const struct job_copy *c = opens.pulls->copy;

	opens.lease = fd_close(opens.lease);
	opens.state = GUARDS;
	opens.owner = 0;
	return device_stand_ins_add(&c->container, c->spec, job_copy_is_at_home(c), &opens.lease,
				    e);
}

static int restart_open(void *result, pid_t pid, pid_t tid)
{
	_cleanup_free_ char *function = nullptr;
	struct thread_stop stop;

	if (proc_read(tid, "wchan", &function) < 0 || strcmp(function, "__break_lease") != 0)
		return 0;
	*(int *)result = -EBUSY;
	if (thread_stop(&stop, tid) == 0)
		(void)thread_release(&stop);
	return 0;
}

static int restart_each_open(void *cgroup)
{
	int result = 0;
	const int r = tasks_each_thread(cgroup, restart_open, &result);

	return r < 0 ? r : result;
}

/* Returns false if no thread has waited for a lease. */
static bool restart_opens(void)
{
	return child_call("mosix-reopen", restart_each_open, opens.pulls->copy->cgroup,
			  RESTART_MS) < 0;
}

void device_opens_fail(void)
{
	const struct job_copy *c = opens.lease < 0 ? nullptr : opens.pulls->copy;

	if (!c || opens.state == HIDES)
		return;
	opens.state = HIDES;
	device_stand_ins_hide(&c->container, c->spec, opens.lease);
	(void)restart_opens();
	ev_now_update(event_loop);
	ev_timer_again(event_loop, &opens.tick);
}

static void on_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	if (opens.state == HIDES) {
		/* The end of the old lease would give a waiting thread the empty file. */
		if (restart_opens())
			return;
		ev_timer_stop(loop, w);
		(void)add_stand_ins(nullptr);
	} else if (opens.asks++ < ASKS_MAX) {
		pulls_ask_for(opens.pulls,
			      &(struct verdict){.cause = PULL_DEVICE, .text = "it opens a device"},
			      0);
	} else {
		daemon_tell_user(
			opens.pulls->daemon,
			"the job cannot open a device, because its move home takes too long; "
			"start it with mosix-run -h");
		device_opens_fail();
	}
}

void device_opens_before_wait(void)
{
	if (opens.lease < 0 || opens.state != GUARDS)
		return;
	if (opens.owner != getpid() && fcntl(opens.lease, F_SETOWN, getpid()) == 0)
		opens.owner = getpid();
	if (fcntl(opens.lease, F_GETLEASE) == F_WRLCK)
		return;
	opens.state = ASKS;
	opens.asks = 0;
	ev_timer_again(event_loop, &opens.tick);
	on_tick(event_loop, &opens.tick, 0);
}

int device_opens_begin(const struct pulls *p, struct err *e)
{
	opens.pulls = p;
	ev_timer_init(&opens.tick, on_tick, 0, TICK_SECONDS);
	return add_stand_ins(e);
}
