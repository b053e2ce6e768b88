/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl ps --cluster: asks every node for its jobs and merges the lists, preferring the row from
 * each job's home.
 */
#include "cli/ctl/rows/cluster_jobs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/daemon_client.h"
#include "cli/base/node_list.h"
#include "cli/base/waiting_jobs.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"

struct job_query {
	struct ctl *ctl;
	const Mosix__Request *q;
	Mosix__Reply jobs, guests; /* rows from a job's home; rows from other nodes */
	uint32_t *answered;        /* numbers of the nodes that replied */
	size_t answered_count;
	json_t *missing;
};

typedef bool wanted_fn(const struct job_query *x, const Mosix__JobRow *row, uint32_t node);

static bool is_at_home(const struct job_query *x, const Mosix__JobRow *row, uint32_t node)
{
	return row->home == node;
}

static bool is_any(const struct job_query *x, const Mosix__JobRow *row, uint32_t node)
{
	return true;
}

/* True if the job's home has not replied and the job is not in the result yet. */
static bool is_unknown(const struct job_query *x, const Mosix__JobRow *row, uint32_t node)
{
	for (size_t i = 0; i < x->answered_count; i++)
		if (x->answered[i] == row->home)
			return false;
	for (size_t i = 0; i < x->jobs.n_jobs; i++)
		if (x->jobs.jobs[i]->job == row->job)
			return false;
	return true;
}

/* Moves the @wanted rows of @from, the reply of @node, to @to. */
static int take_rows(const struct job_query *x, Mosix__Reply *to, Mosix__Reply *from,
		     wanted_fn *wanted, uint32_t node)
{
	size_t kept = 0;

	if (ARRAY_RESERVE(to->jobs, ARRAY_NO_CAPACITY, to->n_jobs + from->n_jobs) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < from->n_jobs; i++) {
		if (wanted(x, from->jobs[i], node))
			to->jobs[to->n_jobs++] = from->jobs[i];
		else
			from->jobs[kept++] = from->jobs[i];
	}
	from->n_jobs = kept;
	return 0;
}

void ctl_note_missing(json_t *missing, const Mosix__NodeRow *n, const char *why)
{
	json_t *o = json_object();
	char number[16];

	snprintf(number, sizeof(number), "%u", n->node);
	ctl_warn("the jobs of %s are missing: %s", n->name && *n->name ? n->name : number, why);
	json_object_set_new(o, "node", json_integer(n->node));
	json_object_set_new(o, "name", ctl_json_str(n->name));
	json_object_set_new(o, "text", ctl_json_str(why));
	json_array_append_new(missing, o);
}

int ctl_list_status(const struct ctl *ctl, const Mosix__Reply *ps, const json_t *missing)
{
	if (!ctl->all || ctl->user || ctl->argc || !ps->hides_jobs)
		return json_array_size(missing) ? CTL_FAILED : CTL_OK;
	ctl_warn("the jobs of other users are missing: only root can see them");
	return CTL_FAILED;
}

/* Adds the jobs of one node. If the node does not answer, notes it as missing and returns 0. */
static int ask_node(struct job_query *x, const Mosix__NodeRow *n, struct err *e)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request one = *x->q;
	char number[16];
	int r;

	snprintf(number, sizeof(number), "%u", n->node);
	one.node = number;
	r = waiting_jobs_ask(x->ctl->chan, &one, (size_t)ctl_max_waiting(x->ctl), &m, e);
	if (r == -ECONNRESET)
		return r;
	if (r < 0) {
		ctl_note_missing(x->missing, n, e->text);
		return 0;
	}
	x->answered[x->answered_count++] = n->node;
	x->jobs.waiting_jobs += m->waiting_jobs;
	x->jobs.hides_jobs |= m->hides_jobs;
	r = take_rows(x, &x->jobs, m, is_at_home, n->node);
	if (r == 0)
		r = take_rows(x, &x->guests, m, is_any, n->node);
	return r < 0 ? err_sys(e, r, "cannot list the jobs") : 0;
}

static int ask_all(struct job_query *x, const Mosix__Reply *nodes, struct err *e)
{
	int r = 0;

	x->answered = calloc(nodes->n_nodes + 1, sizeof(*x->answered));
	if (!x->answered)
		return err_sys(e, -ENOMEM, "cannot list the jobs");
	for (size_t i = 0; i < nodes->n_nodes && r == 0; i++)
		if (node_can_answer(nodes->nodes[i]))
			r = ask_node(x, nodes->nodes[i], e);
		else
			ctl_note_missing(x->missing, nodes->nodes[i], "it cannot be reached");
	/* Detached jobs outlive their home, so add the guests whose home did not reply. */
	if (r == 0 && take_rows(x, &x->jobs, &x->guests, is_unknown, 0) < 0)
		r = err_sys(e, -ENOMEM, "cannot list the jobs");
	return r;
}

static void free_rows(Mosix__Reply *m)
{
	for (size_t i = 0; i < m->n_jobs; i++)
		msg_free(m->jobs[i]);
	free(m->jobs);
}

int ctl_cluster_jobs(struct ctl *ctl, const Mosix__Request *q, json_t *missing, Mosix__Reply **ret)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	struct job_query x = {.ctl = ctl,
			      .q = q,
			      .missing = missing,
			      .jobs = MOSIX__REPLY__INIT,
			      .guests = MOSIX__REPLY__INIT};
	Mosix__Reply *all = NULL;
	struct err e;
	int r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);

	if (r)
		return r;
	r = ask_all(&x, nodes, &e);
	free(x.answered);
	free_rows(&x.guests);
	if (r == 0)
		all = malloc(sizeof(*all));
	if (!all) {
		free_rows(&x.jobs);
		return ctl_fail(CTL_FAILED,
				r ? &e : (err_sys(&e, -ENOMEM, "cannot list the jobs"), &e));
	}
	*all = x.jobs;
	*ret = all;
	return CTL_OK;
}
