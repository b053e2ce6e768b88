/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells mosixctl explain why the job cannot move. One search runs at a time. It serves the requests
 * that came before it began, so no answer is older than its request.
 */
#include <string.h>

#include "common/array.h"
#include "job/guest/guest.h"
#include "job/guest/obstacles.h"

#define NOT_RUNNING "the job is not running here at the moment"

static struct inspector inspector;
static struct {
	uint64_t *list;
	size_t count, size;
	size_t served; /* the first ones, which the current search serves */
} requests;

static void send_result(struct guest *g, uint64_t req, char **reasons, size_t count)
{
	Mosix__GuestCheckResult a = MOSIX__GUEST_CHECK_RESULT__INIT;

	a.has_req = a.has_job = a.has_gen = a.has_movable = true;
	a.req = req;
	a.job = g->job;
	a.gen = g->gen;
	a.reasons = reasons;
	a.n_reasons = count;
	a.movable = !count;
	guest_send(g, MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT, &a.base);
}

static void refuse_all(struct guest *g, const char *why)
{
	for (size_t i = 0; i < requests.count; i++)
		send_result(g, requests.list[i], &(char *){(char *)why}, 1);
	requests.count = 0;
}

static void on_found(struct guest *g, void *answer);

static void search_if_asked(struct guest *g)
{
	if (!requests.count || inspector_is_busy(&inspector))
		return;
	if (g->state != MOSIX__GUEST_STATE__GUEST_RUNNING || !g->init) {
		refuse_all(g, NOT_RUNNING);
		return;
	}
	requests.served = requests.count;
	obstacles_search(&inspector, g, SEARCH_TO_EXPLAIN, on_found);
}

static void on_found(struct guest *g, void *answer)
{
	struct obstacles *o = obstacles_from(answer);
	char *reasons[MOVABLE_REASONS_MAX];
	size_t count;

	inspector_stop(&inspector);
	if (!o) {
		refuse_all(g, OBSTACLES_UNKNOWN);
		return;
	}
	for (count = 0; count < o->count; count++)
		reasons[count] = o->reasons[count];
	if (!count && o->moment.kind != MOMENT_GOOD && o->moment.kind != MOMENT_VFORK)
		reasons[count++] = o->moment.why.text;
	for (size_t i = 0; i < requests.served; i++)
		send_result(g, requests.list[i], reasons, count);
	requests.count -= requests.served;
	memmove(requests.list, requests.list + requests.served,
		requests.count * sizeof(*requests.list));
	search_if_asked(g);
}

void guest_explain_request(struct guest *g, const Mosix__GuestCheckRequest *m)
{
	if (ARRAY_RESERVE(requests.list, requests.size, requests.count + 1) < 0) {
		send_result(g, m->req, &(char *){(char *)OBSTACLES_UNKNOWN}, 1);
		return;
	}
	requests.list[requests.count++] = m->req;
	search_if_asked(g);
}

bool guest_explain_is_busy(void)
{
	return inspector_is_busy(&inspector);
}

void guest_explain_stop(struct guest *g)
{
	inspector_stop(&inspector);
	refuse_all(g, NOT_RUNNING);
}
