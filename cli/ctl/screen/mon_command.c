/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl mon: the main loop, which connects the model (mon.h) to the terminal and to mosixd. */
#include "cli/ctl/screen/mon.h"

#include <unistd.h>

#include "cli/base/human.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/screen/commands.h"
#include "cli/ctl/screen/live_data.h"
#include "cli/ctl/screen/screen.h"
#include "common/cleanup.h"
#include "common/net/message.h"

struct monitor {
	struct live live;
	struct mon mon;
	struct grid grid;
	struct mon_action in_flight; /* the action in flight while live.action is busy */
};

static void start_action(struct monitor *x, const struct mon_action *a)
{
	Mosix__Request q = client_request(a->op);
	struct err e = {0};
	char text[128];

	q.has_job = a->job != 0;
	q.job = a->job;
	q.has_signal = a->signal != 0;
	q.signal = a->signal;
	q.node = a->node[0] ? (char *)a->node : NULL;
	mon_action_text(&x->in_flight, text, sizeof(text));
	if (x->live.action.busy) {
		mon_say(&x->mon, true, "%s is still in progress: wait until it has finished", text);
		return;
	}
	x->in_flight = *a;
	mon_action_text(a, text, sizeof(text));
	if (async_client_send(&x->live.action, &q, &e) < 0)
		mon_say(&x->mon, true, "%s", e.text);
	else
		mon_say(&x->mon, false, "%s ...", text);
}

static void take_answer(struct monitor *x, const Mosix__Reply *m)
{
	struct err e = {0};
	char text[128];

	mon_action_text(&x->in_flight, text, sizeof(text));
	live_refresh_now(&x->live);
	if (client_error(m, &e) < 0) {
		mon_say(&x->mon, true, "%s: %s", text, e.text);
	} else if (m->has_left) {
		mon_say(&x->mon, false, "%s: %u %s to leave", text, m->left,
			m->left == 1 ? "job has" : "jobs have");
		/* Do not wait for the drain: the display shows its progress. */
		async_client_abandon(&x->live.action);
	} else if (m->more) {
		mon_say(&x->mon, false, "%s: %s", text, m->text ? m->text : "...");
	} else if (m->text && *m->text) {
		mon_say(&x->mon, false, "%s: %s", text, m->text);
	} else if (m->has_total_usec) {
		mon_say(&x->mon, false, "%s: done, in %s", text, human_usec(m->total_usec).s);
	} else {
		mon_say(&x->mon, false, "%s: done", text);
	}
}

static void take_keys(struct monitor *x)
{
	struct mon_action a;
	int key;

	while (!x->mon.quit && (key = screen_key()) != SCREEN_NONE) {
		bool jobs = x->mon.view == MON_JOBS;

		if (mon_key(&x->mon, key, &a))
			start_action(x, &a);
		/* Fetch the jobs only while they are visible. */
		x->live.wants_jobs = x->mon.view == MON_JOBS;
		if (x->live.wants_jobs && !jobs)
			live_refresh_now(&x->live);
	}
}

static int monitor_draw(struct monitor *x)
{
	int r = screen_reset(&x->grid);

	x->mon.nodes = x->live.nodes;
	x->mon.jobs = x->live.jobs;
	x->mon.problem = x->live.problem.text;
	if (r == 0)
		r = mon_draw(&x->mon, &x->grid);
	if (r == 0)
		screen_show(&x->grid);
	return r;
}

static int monitor_loop(struct monitor *x)
{
	int r = 0;

	while (!x->mon.quit && !screen_stopped() && r == 0) {
		_cleanup_(msg_freep) Mosix__Reply *answer = NULL;

		live_wait(&x->live, STDIN_FILENO, &answer);
		if (answer)
			take_answer(x, answer);
		/* Keys must act on the current replies; live_wait() may have freed the old ones. */
		x->mon.nodes = x->live.nodes;
		x->mon.jobs = x->live.jobs;
		take_keys(x);
		r = monitor_draw(x);
	}
	return r;
}

int ctl_mon(struct ctl *ctl)
{
	struct monitor x = {0};
	struct err e = {0};
	int ms = 1000, r;

	if (ctl->argc)
		return ctl_usage("mon takes no argument");
	r = ctl_parse_seconds(ctl->delay, &ms);
	/* Connect first, so that an error is printed before the screen is taken over. */
	if (!r)
		r = ctl_connect(ctl);
	if (r)
		return r;
	live_init(&x.live, ms);
	x.live.all = geteuid() == 0;
	x.live.tree = true; /* of a family, the user can move only the children */
	mon_init(&x.mon);
	r = screen_start(ctl->ascii, &e);
	if (r < 0)
		return ctl_fail(CTL_FAILED, &e);
	r = monitor_loop(&x);
	screen_stop();
	live_done(&x.live);
	grid_done(&x.grid);
	if (r < 0)
		return ctl_fail(CTL_FAILED, (err_sys(&e, r, "cannot draw the screen"), &e));
	return CTL_OK;
}
