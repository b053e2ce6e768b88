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
#include "common/mfs/job_marks.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/closes.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/mfs_notices.h"
#include "daemon/copies/scratch.h"

#define SWEEP_SECONDS 0.02
/* Time to reconnect. A guest that is known to be alive gets longer: the machine may be busy. */
#define RECONNECT_SECONDS_ALIVE 15.0
#define RECONNECT_SECONDS 5.0
/* Time for a guest to exit by itself before the daemon kills it. */
#define KILL_SECONDS 5.0
/* Time for a killed copy to end in good order. Freeing a terabyte of memory takes about as long. */
#define OVERDUE_SECONDS TEST_NUMBER("guests/kill-seconds", 30)

static void copy_arm(struct copy *c, double seconds)
{
	timer_restart(c->d->loop, &c->timer, seconds, 0.0);
}

void copy_await_guest(struct copy *c)
{
	copy_arm(c, c->process.pidfd >= 0 ? RECONNECT_SECONDS_ALIVE : RECONNECT_SECONDS);
}

void copy_report_exited(struct copy *c)
{
	const uint32_t home = jobid_home(c->key.job);
	Mosix__Load load = MOSIX__LOAD__INIT;

	mfs_notices_send(c->d);
	advertised_load_fill(c->d, home, &load);
	msg_free(steal_ptr(c->exit_report->load)); /* never trust a load from a guest */
	c->exit_report->load = &load;
	/* If the link is down, the next GuestList carries the report. */
	(void)node_send(c->d, home, MOSIX__MSG_TYPE__MSG_GUEST_EXITED, &c->exit_report->base);
	c->exit_report->load = NULL;
}

void copy_ended(struct copy *c, Mosix__GuestExited *exited)
{
	if (c->ends_with_node && !exited->parking) {
		free(exited->text);
		exited->text = strdup("Its node has shut down");
		exited->has_lost = exited->lost = true;
	}
	msg_free(c->exit_report);
	c->exit_report = exited;
	copy_set_state(c, MOSIX__GUEST_STATE__GUEST_ENDED);
	copy_report_exited(c);
}

static Mosix__GuestExited *make_lost_report(struct copy *c)
{
	Mosix__GuestExited *x = malloc(sizeof(*x));
	const char *why = "The job's guest process ended unexpectedly";

	if (!x)
		return NULL;
	mosix__guest_exited__init(x);
	x->has_job = x->has_gen = x->has_lost = x->has_cpu_usec = true;
	x->job = c->key.job;
	x->gen = (uint32_t)c->key.gen;
	x->lost = true;
	x->has_never_ran = x->never_ran = !c->may_have_run;
	x->cpu_usec = c->cpu_usec;
	if (c->inherited && x->never_ran)
		why = "mosixd was restarted on its node before the job began";
	else if (c->killed)
		why = "The job was killed";
	x->text = strdup(why);
	if (!x->text) {
		free(x);
		return NULL;
	}
	return x;
}

/* Finishes the end of a copy once its guest has exited and its cgroup is gone. */
static void copy_swept(struct copy *c)
{
	Mosix__GuestExited *x;

	PUBLISH(c->d, guest_died, c);
	scratch_discard(c);
	if (c->discarded) {
		log_debug("Copy %s has left", copy_title(c));
		copy_free(c);
		return;
	}
	if (c->exit_report)
		return;
	log_warn("Copy %s: %s", copy_title(c),
		 c->killed ? "killed" : "its guest process ended unexpectedly");
	x = make_lost_report(c);
	if (x)
		copy_ended(c, x);
	else
		copy_arm(c, 1.0);
	copies_check_all_known(c->d);
}

static void start_kill_clock(struct copy *c)
{
	if (!c->overdue_ms)
		c->overdue_ms = clock_ms() + OVERDUE_SECONDS * INT64_C(1000);
}

static bool is_overdue(const struct copy *c)
{
	return c->overdue_ms && clock_ms() >= c->overdue_ms;
}

/* A guest that is told to end removes @group itself, perhaps under an earlier daemon. */
static bool has_never_run(const struct copy *c, const char *group)
{
	uint64_t usec = 0;
	int r;

	if (c->state != MOSIX__GUEST_STATE__GUEST_STARTING || c->killed)
		return false;
	if (c->inherited)
		return job_mark_is_set(c->key.job, JOB_MARK_UNSTARTED);
	r = cgroup_cpu_usec(group, &usec);
	return r == -ENOENT || (r == 0 && !usec);
}

/* Our report must follow the job's closes, as that of a guest does. */
static bool awaits_last_closes(struct copy *c)
{
	const bool must_ask = !c->has_last_barrier && !c->awaits_closes;

	if (c->discarded || c->exit_report)
		return false;
	c->has_last_barrier |= must_ask;
	return copy_closes_must_wait(c, must_ask);
}

static void copy_sweep(struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64];
	bool give_up;
	int r;

	copy_cgroup(c, group, sizeof(group));
	r = cgroup_kill(group, 0);
	c->may_have_run |= (r < 0 && r != -ENOENT) || !has_never_run(c, group);
	/* The sweep goes on when home has acknowledged the report. */
	give_up = r == -ETIMEDOUT && is_overdue(c) && !c->discarded && !c->exit_report;
	if (r < 0 && r != -ETIMEDOUT && r != -ENOENT)
		log_warn("Cannot kill the remaining processes of copy %s: %s", copy_title(c),
			 strerror(-r));
	r = cgroup_remove(group);
	if ((r == 0 && !awaits_last_closes(c)) || give_up)
		copy_swept(c);
	else
		copy_arm(c, is_overdue(c) ? 1.0 : SWEEP_SECONDS);
}

static void mark_gone(struct copy *c)
{
	c->process_ended = true;
	c->state_known = true;
	c->has_token = false;
}

/* Defers the sweep to the loop: it may free the copy or step its move, which callers still use. */
void copy_on_guest_gone(struct copy *c)
{
	mark_gone(c);
	copy_arm(c, 0.0);
}

/* A standby that hangs would keep the connection open, so the timer must start the sweep. */
static void kill_guest(struct copy *c)
{
	process_kill(&c->process);
	copy_arm(c, KILL_SECONDS);
}

void copy_kill(struct copy *c)
{
	c->killed = true;
	start_kill_clock(c);
	if (c->process_ended || c->process.pidfd < 0) {
		copy_on_guest_gone(c);
		return;
	}
	/* Let the guest clean up after itself if it is still connected. */
	if (copy_send_ref(c, MOSIX__MSG_TYPE__MSG_GUEST_KILL) < 0)
		kill_guest(c);
	else
		copy_arm(c, KILL_SECONDS);
}

void copy_on_sigkill(struct copy *c)
{
	start_kill_clock(c);
	if (!is_overdue(c) || c->killed || c->discarded || c->exit_report)
		return;
	log_warn("Copy %s has not ended after SIGKILL; killing its guest process", copy_title(c));
	c->killed = true;
	kill_guest(c);
}

void copy_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct copy *c = w->data;

	if (c->process_ended || c->process.pidfd < 0) {
		mark_gone(c);
		copy_sweep(c);
	} else if (c->killed || c->discarded) {
		kill_guest(c);
	} else if (!c->conn) {
		log_warn("Copy %s: its guest process %d did not reconnect; killing it",
			 copy_title(c), (int)c->process.pid);
		process_kill(&c->process);
	}
}

void copy_leave(struct copy *c)
{
	c->discarded = true;
	/* If still connected, wait for end of file, so that the last frame is read. */
	if (c->process_ended && !c->conn)
		copy_on_guest_gone(c);
	else
		copy_arm(c, KILL_SECONDS);
}
