/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Polls mosixd for nodes and jobs; see live_data.h. */
#include "cli/ctl/screen/live_data.h"

#include <unistd.h>

#include "cli/base/human.h"
#include "cli/base/waiting_jobs.h"
#include "cli/ctl/rows/job_tree.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/net/message.h"

void live_init(struct live *l, int interval_ms)
{
	*l = (struct live){.interval_ms = interval_ms};
}

void live_done(struct live *l)
{
	async_client_done(&l->nodes_client);
	async_client_done(&l->jobs_client);
	async_client_done(&l->action);
	msg_free(steal_ptr(l->nodes));
	msg_free(steal_ptr(l->jobs));
	msg_free(steal_ptr(l->next_jobs));
}

void live_refresh_now(struct live *l)
{
	l->next_ms = 0;
}

/*
 * Retries at once after the first failure, and reports only a repeated one: the daemon may just
 * have closed an idle connection.
 */
static void note_failure(struct live *l, const struct err *e)
{
	if (l->failures++)
		l->problem = *e;
	else
		live_refresh_now(l);
}

static void request_list(struct live *l, struct async_client *a, Mosix__RequestOp op)
{
	Mosix__Request q = client_request(op);
	struct err e = {0};

	q.has_all = true;
	q.all = l->all;
	q.has_tree = q.tree = l->tree;
	if (op == MOSIX__REQUEST_OP__OP_PS && l->next_jobs) {
		q.has_waiting_from = true;
		q.waiting_from = l->next_jobs->waiting_from;
	}
	if (!a->busy && async_client_send(a, &q, &e) < 0)
		note_failure(l, &e);
}

static void refresh_if_due(struct live *l)
{
	int64_t now = clock_ms();

	if (now < l->next_ms)
		return;
	l->next_ms = now + l->interval_ms;
	request_list(l, &l->nodes_client, MOSIX__REQUEST_OP__OP_NODES);
	if (l->wants_jobs)
		request_list(l, &l->jobs_client, MOSIX__REQUEST_OP__OP_PS);
}

static void take_reply(struct live *l, struct async_client *a, Mosix__Reply **keep)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	struct err e = {0};
	int r = async_client_receive(a, &m, &e);

	if (r == 0)
		return;
	if (r > 0)
		r = client_error(m, &e);
	if (r < 0) {
		note_failure(l, &e);
		return;
	}
	l->failures = 0;
	l->problem.text[0] = '\0';
	msg_free(*keep);
	*keep = steal_ptr(m);
}

/* Takes the list of jobs or, after that, the first page of the waiting ones. */
static void take_jobs(struct live *l)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;

	take_reply(l, &l->jobs_client, &m);
	if (m && !l->next_jobs) {
		l->next_jobs = steal_ptr(m);
		if (l->next_jobs->has_waiting_from)
			request_list(l, &l->jobs_client, MOSIX__REQUEST_OP__OP_PS);
	} else if (m) {
		/* If this fails, the heading still counts them. */
		(void)waiting_jobs_merge(l->next_jobs, m, LIVE_WAITING_MAX);
	}
	if (!l->next_jobs || l->jobs_client.busy)
		return;
	msg_free(l->jobs);
	l->jobs = steal_ptr(l->next_jobs);
	job_tree_fold(l->jobs, l->tree);
}

/* Returns a new reply with the error @r and @text (msg_free()), or NULL when out of memory. */
static Mosix__Reply *make_error_reply(int r, const char *text)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;
	uint8_t packed[ERR_MAX + 64];
	size_t len;

	m.has_error = true;
	m.error = (uint32_t)-r;
	m.text = (char *)text;
	len = mosix__reply__get_packed_size(&m);
	if (len > sizeof(packed))
		return NULL;
	mosix__reply__pack(&m, packed);
	return msg_unpack(&mosix__reply__descriptor, packed, len);
}

void live_wait(struct live *l, int fd, Mosix__Reply **ret_answer)
{
	struct pollfd p[4];
	struct err e = {0};
	int64_t left;
	int r;

	*ret_answer = NULL;
	refresh_if_due(l);
	p[0] = client_pollfd(l->nodes_client.chan);
	p[1] = client_pollfd(l->jobs_client.chan);
	p[2] = client_pollfd(l->action.chan);
	p[3] = (struct pollfd){.fd = fd, .events = POLLIN};
	left = l->next_ms - clock_ms();
	/* A signal also ends the wait: the terminal was resized, or the program must stop. */
	poll(p, 4, left > 0 ? (int)left : 0);
	take_reply(l, &l->nodes_client, &l->nodes);
	take_jobs(l);
	r = async_client_receive(&l->action, ret_answer, &e);
	if (r < 0)
		*ret_answer = make_error_reply(r, e.text);
}

struct human live_queue_text(const Mosix__Reply *jobs)
{
	struct human h = {""};
	unsigned int parked = 0;
	int len = 0;

	for (size_t i = 0; i < jobs->n_jobs; i++)
		parked += job_is_parked(jobs->jobs[i]);
	if (jobs->waiting_jobs)
		len = snprintf(h.s, sizeof(h.s), ", %u waiting", jobs->waiting_jobs);
	if (parked)
		snprintf(h.s + len, sizeof(h.s) - (size_t)len, ", %u parked", parked);
	return h;
}
