/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds a job's next move at its home until the move can start: until the job's previous move has
 * been cleaned up, or until the link to the source or destination is up.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/moves/move_priv.h"

#define QUEUE_TIMEOUT_SECONDS 15.0

struct queued_move {
	struct job *job;
	uint32_t target;
	uint32_t awaited_node; /* node whose link it waits for; 0 = waits for the previous move */
	struct requester who;
	struct ev_timer timer;
};

static void queued_move_free(struct queued_move *w)
{
	w->job->move.queued = NULL;
	ev_timer_stop(w->job->d->loop, &w->timer);
	free(w);
}

static void report_failure(struct job *j, const struct requester *who, int error,
			   const struct err *why)
{
	if (who->by_daemon)
		automatic_move_refused(j, who, error, why);
	else
		request_fail(j->d, who, error, "%s", why->text);
}

void move_queue_fail(struct job *j, int error, enum cause cause, const char *fmt, ...)
{
	struct requester who = j->move.queued->who;
	struct err why = {.cause = cause};
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why.text, sizeof(why.text), fmt, ap);
	va_end(ap);
	queued_move_free(j->move.queued);
	report_failure(j, &who, error, &why);
}

void move_queue_on_job_dropped(struct job *j)
{
	if (j->move.queued)
		move_queue_fail(j, ESRCH, CAUSE_OTHER, "Job %s has ended", jobid_str(j->id).s);
}

bool move_queue_is_automatic(const struct job *j)
{
	return j->move.queued->who.by_daemon;
}

static void fail_for_missing_link(struct job *j, const struct node *n)
{
	move_queue_fail(j, EHOSTUNREACH, CAUSE_OTHER,
			"There is no link to %s%s%.300s (mosixctl nodes shows what can be reached)",
			node_title(j->d, n->number), n->link_problem[0] ? ": " : "",
			n->link_problem);
}

static void move_queue_on_timeout(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct queued_move *w = t->data;
	struct job *j = w->job;
	const struct node *n = nodes_find(j->d, w->awaited_node);

	if (n)
		fail_for_missing_link(j, n);
	else
		move_queue_fail(
			j, EBUSY, CAUSE_OTHER,
			"The previous move of job %s is not over: %s has not confirmed that "
			"its copy is gone",
			jobid_str(j->id).s,
			node_title(j->d, j->move.arbiter ? j->move.arbiter->machine.source : 0));
}

int move_queue_add(struct job *j, const struct node *target, const struct requester *who,
		   struct node *link, struct err *e)
{
	struct queued_move *w = calloc(1, sizeof(*w));

	if (!w)
		return err_sys(e, -ENOMEM, "Cannot start the move");
	w->job = j;
	w->target = target->number;
	w->awaited_node = link ? link->number : 0;
	w->who = *who;
	timer_start(j->d->loop, &w->timer, move_queue_on_timeout, w, QUEUE_TIMEOUT_SECONDS, 0.0);
	j->move.queued = w;
	if (link)
		link_make(link);
	return 0;
}

static void report_already_there(struct job *j, const struct requester *who)
{
	static const struct err why = {.text = "It is there already"};

	if (who->by_daemon)
		automatic_move_refused(j, who, ESTALE, &why);
	else
		request_done(j->d, who, why.text);
}

void move_queue_start(struct job *j)
{
	struct requester who;
	struct node *target;
	struct err e;
	int r;

	if (!j->move.queued)
		return;
	who = j->move.queued->who;
	target = nodes_find(j->d, j->move.queued->target);
	queued_move_free(j->move.queued);
	if (target && target->number == j->copy.node && !j->move.arbiter) {
		report_already_there(j, &who);
		return;
	}
	r = target ? move_start(j, target, &who, &e)
		   : err_set(&e, -ENOENT, "The target node is no longer in the cluster");
	if (r < 0)
		report_failure(j, &who, -r, &e);
}

static bool is_waiting_for_link(const struct job *j, const struct node *n)
{
	return j->move.queued && j->move.queued->awaited_node == n->number;
}

void move_queue_on_link_ready(struct node *n)
{
	struct job *j, *next;

	for (j = jobs_first(n->d); j; j = next) {
		next = j->hh.next;
		if (is_waiting_for_link(j, n))
			move_queue_start(j);
	}
}

void move_queue_on_link_failed(struct node *n)
{
	struct job *j, *next;

	for (j = jobs_first(n->d); j; j = next) {
		next = j->hh.next;
		if (is_waiting_for_link(j, n))
			fail_for_missing_link(j, n);
	}
}
