/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends copies on this node and reports that to their homes. No process of a copy may still run when
 * home learns of its end, so the daemon first kills the cgroup and waits until it can remove it.
 *
 * A killed copy ends even if its guest hangs, or if a process cannot die because of a debugger or a
 * file server. Such a process has SIGKILL pending, so it runs no more.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/nodes.h"
#include "daemon/guests/guests_priv.h"

#define SWEEP_SECONDS 0.02
/* Time to reconnect. A guest that is known to be alive gets longer: the machine may be busy. */
#define RECONNECT_SECONDS_ALIVE 15.0
#define RECONNECT_SECONDS 5.0
/* Time for a guest to exit by itself before the daemon kills it. */
#define KILL_SECONDS 5.0
/* Time for a killed copy to end in good order. Freeing a terabyte of memory takes about as long. */
#define OVERDUE_SECONDS TEST_NUMBER("guests/kill-seconds", 30)

static void guest_arm(struct guest *g, double seconds)
{
	ev_timer_stop(g->d->loop, &g->timer);
	ev_timer_set(&g->timer, seconds, 0.0);
	ev_timer_start(g->d->loop, &g->timer);
}

void guest_await_reconnect(struct guest *g)
{
	guest_arm(g, g->process.pidfd >= 0 ? RECONNECT_SECONDS_ALIVE : RECONNECT_SECONDS);
}

void guest_report_exited(struct guest *g)
{
	const uint32_t home = jobid_home(g->key.job);
	Mosix__Load load = MOSIX__LOAD__INIT;

	advertised_load_fill(g->d, home, &load);
	msg_free(steal_ptr(g->exit_report->load)); /* never trust a load from a guest */
	g->exit_report->load = &load;
	/* If the link is down, the next GuestList carries the report. */
	(void)node_send(g->d, home, MOSIX__MSG_TYPE__MSG_GUEST_EXITED, &g->exit_report->base);
	g->exit_report->load = NULL;
}

void guest_ended(struct guest *g, Mosix__GuestExited *exited)
{
	msg_free(g->exit_report);
	g->exit_report = exited;
	g->state = MOSIX__GUEST_STATE__GUEST_ENDED;
	guest_report_exited(g);
}

static Mosix__GuestExited *make_lost_report(struct guest *g)
{
	Mosix__GuestExited *x = malloc(sizeof(*x));

	if (!x)
		return NULL;
	mosix__guest_exited__init(x);
	x->has_job = x->has_gen = x->has_lost = x->has_cpu_usec = true;
	x->job = g->key.job;
	x->gen = (uint32_t)g->key.gen;
	x->lost = true;
	x->cpu_usec = g->cpu_usec;
	x->text = strdup(g->killed ? "The job was killed"
				   : "The job's guest process ended unexpectedly");
	if (!x->text) {
		free(x);
		return NULL;
	}
	return x;
}

/* Finishes the end of a copy once its guest has exited and its cgroup is gone. */
static void guest_swept(struct guest *g)
{
	Mosix__GuestExited *x;

	PUBLISH(g->d, guest_died, g);
	if (g->discarded) {
		log_debug("Copy %s has left", guest_title(g));
		guest_free(g);
		return;
	}
	if (g->exit_report)
		return;
	log_warn("Copy %s: %s", guest_title(g),
		 g->killed ? "killed" : "its guest process ended unexpectedly");
	x = make_lost_report(g);
	if (x)
		guest_ended(g, x);
	else
		guest_arm(g, 1.0);
	guests_check_all_known(g->d);
}

static void start_kill_clock(struct guest *g)
{
	if (!g->overdue_ms)
		g->overdue_ms = clock_ms() + OVERDUE_SECONDS * INT64_C(1000);
}

static bool is_overdue(const struct guest *g)
{
	return g->overdue_ms && clock_ms() >= g->overdue_ms;
}

static void guest_sweep(struct guest *g)
{
	char group[CGROUP_PATH_MAX + 64];
	bool give_up;
	int r;

	guest_cgroup(g, group, sizeof(group));
	r = cgroup_kill(group, 0);
	/* The sweep goes on when home has acknowledged the report. */
	give_up = r == -ETIMEDOUT && is_overdue(g) && !g->discarded && !g->exit_report;
	if (r < 0 && r != -ETIMEDOUT && r != -ENOENT)
		log_warn("Cannot kill the remaining processes of copy %s: %s", guest_title(g),
			 strerror(-r));
	r = cgroup_remove(group);
	if (r == 0 || give_up)
		guest_swept(g);
	else
		guest_arm(g, is_overdue(g) ? 1.0 : SWEEP_SECONDS);
}

static void mark_gone(struct guest *g)
{
	g->process_ended = true;
	g->state_known = true;
	g->has_token = false;
}

/* Defers the sweep to the loop: it may free the copy or step its move, which callers still use. */
void guest_gone(struct guest *g)
{
	mark_gone(g);
	guest_arm(g, 0.0);
}

void guest_kill(struct guest *g)
{
	g->killed = true;
	start_kill_clock(g);
	if (g->process_ended || g->process.pidfd < 0) {
		guest_gone(g);
		return;
	}
	/* Let the guest clean up after itself if it is still connected. */
	if (guest_send_ref(g, MOSIX__MSG_TYPE__MSG_GUEST_KILL) < 0)
		process_kill(&g->process);
	else
		guest_arm(g, KILL_SECONDS);
}

void guest_on_sigkill(struct guest *g)
{
	start_kill_clock(g);
	if (!is_overdue(g) || g->killed || g->discarded || g->exit_report)
		return;
	log_warn("Copy %s has not ended after SIGKILL; killing its guest process", guest_title(g));
	g->killed = true;
	process_kill(&g->process);
}

void guest_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct guest *g = w->data;

	if (g->process_ended || g->process.pidfd < 0) {
		mark_gone(g);
		guest_sweep(g);
	} else if (g->killed || g->discarded) {
		process_kill(&g->process);
	} else if (!g->conn) {
		log_warn("Copy %s: its guest process %d did not reconnect; killing it",
			 guest_title(g), (int)g->process.pid);
		process_kill(&g->process);
	}
}

void guest_leave(struct guest *g)
{
	g->discarded = true;
	/* If still connected, wait for end of file, so that the last frame is read. */
	if (g->process_ended && !g->conn)
		guest_gone(g);
	else
		guest_arm(g, KILL_SECONDS);
}
