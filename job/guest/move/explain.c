/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the requests of mosixctl explain; see explain.h. */
#include "job/guest/move/explain.h"

#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "job/guest/move/obstacles.h"

#define NOT_RUNNING "the job is not running here at the moment"

struct explain {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	const struct stdio *stdio;
	struct inspector inspector;
	uint64_t *requests;
	size_t count, size;
	size_t served; /* the first requests, which the current search serves */
};

static void send_result(struct explain *x, uint64_t req, char **reasons, size_t count, bool movable)
{
	Mosix__GuestCheckResult a = MOSIX__GUEST_CHECK_RESULT__INIT;

	a.has_req = a.has_job = a.has_gen = a.has_movable = true;
	a.req = req;
	a.job = x->copy->job;
	a.gen = x->copy->gen;
	a.reasons = reasons;
	a.n_reasons = count;
	a.movable = movable;
	daemon_send(x->daemon, MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT, &a.base);
}

static void refuse_all(struct explain *x, const char *why)
{
	for (size_t i = 0; i < x->count; i++)
		send_result(x, x->requests[i], &(char *){(char *)why}, 1, false);
	x->count = 0;
}

static void on_found(void *arg, void *answer);

static void search_if_asked(struct explain *x)
{
	if (!x->count || inspector_is_busy(&x->inspector))
		return;
	if (job_copy_state(x->copy) != MOSIX__GUEST_STATE__GUEST_RUNNING || !x->copy->init) {
		refuse_all(x, NOT_RUNNING);
		return;
	}
	x->served = x->count;
	obstacles_search(&x->inspector, x->stdio, SEARCH_TO_EXPLAIN, on_found);
}

static void on_found(void *arg, void *answer)
{
	struct explain *x = arg;
	struct obstacles *o = obstacles_from(answer);
	char *reasons[MOVABLE_REASONS_MAX + 2];
	size_t count;
	bool movable;

	inspector_stop(&x->inspector);
	if (!o) {
		refuse_all(x, OBSTACLES_UNKNOWN);
		return;
	}
	for (count = 0; count < o->count; count++)
		reasons[count] = o->reasons[count];
	if (!count && o->moment.kind != MOMENT_GOOD && o->moment.kind != MOMENT_VFORK)
		reasons[count++] = o->moment.why.text;
	movable = !count;
	if (movable && o->harm.text[0])
		reasons[count++] = o->harm.text;
	if (o->stays_away.text[0])
		reasons[count++] = o->stays_away.text;
	for (size_t i = 0; i < x->served; i++)
		send_result(x, x->requests[i], reasons, count, movable);
	x->count -= x->served;
	memmove(x->requests, x->requests + x->served, x->count * sizeof(*x->requests));
	search_if_asked(x);
}

void explain_request(struct explain *x, const Mosix__GuestCheckRequest *m)
{
	const int r = ARRAY_APPEND(x->requests, x->size, x->count, m->req);

	if (r < 0) {
		send_result(x, m->req, &(char *){(char *)OBSTACLES_UNKNOWN}, 1, false);
		return;
	}
	search_if_asked(x);
}

bool explain_is_busy(const struct explain *x)
{
	return inspector_is_busy(&x->inspector);
}

void explain_stop(struct explain *x)
{
	inspector_stop(&x->inspector);
	refuse_all(x, NOT_RUNNING);
}

struct explain *explain_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    const struct stdio *stdio)
{
	struct explain *x = malloc(sizeof(*x));

	if (!x)
		return NULL;
	*x = (struct explain){.copy = copy, .daemon = daemon, .stdio = stdio};
	x->inspector = (struct inspector){.copy = copy, .arg = x};
	return x;
}
