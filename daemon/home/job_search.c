/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches for detached jobs after a reboot of this node, their home. The journal in /run is gone,
 * and a job's record on disk may be older than its last move. Each node lists its copies when its
 * link comes up, and policy/reconcile.h decides which copy is the job. Until then home sends no
 * orders to any copy of that job.
 */
#include "daemon/home/job_search.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copy_state.h"
#include "daemon/home/ended/survivors.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/reconcile.h"
#include "daemon/home/record.h"
#include "daemon/home/start/start_order.h"
#include "policy/reconcile.h"

/* Time for the nodes that have copies of our jobs to notice that we are back and dial us. */
#define DIAL_MS TEST_NUMBER("recall/dial-ms", 30000)
#define COPIES_MAX 16u

struct reported_copy {
	uint32_t node;
	Mosix__GuestHello *hello;
};

struct job_search {
	struct handover_job record; /* as on disk */
	struct reported_copy copies[COPIES_MAX];
	unsigned int count;
};

/* A node that has listed its copies, and the epoch of the link over which it did. */
struct reported_node {
	uint32_t number;
	uint64_t epoch;
	UT_hash_handle hh;
};

/* ------------------------------------------------------------------ reports of nodes */

/*
 * Returns true if no report from @n is outstanding. A node that has left the cluster had no guests,
 * but one that is merely unreachable may come back with the job.
 */
static bool has_reported(struct mosixd *d, const struct node *n)
{
	struct reported_node *t;

	if (n->self || gossip_io_state(n, NULL) == GOSSIP_LEFT || node_is_lost_for_good(n))
		return true;
	HASH_FIND(hh, d->jobs->reported_nodes, &n->number, sizeof(n->number), t);
	return t && n->peer && t->epoch == n->link_epoch;
}

static int note_reported(struct mosixd *d, const struct node *n)
{
	struct reported_node *t;

	HASH_FIND(hh, d->jobs->reported_nodes, &n->number, sizeof(n->number), t);
	if (!t) {
		t = calloc(1, sizeof(*t));
		if (!t)
			return -ENOMEM;
		t->number = n->number;
		HASH_ADD(hh, d->jobs->reported_nodes, number, sizeof(t->number), t);
	}
	t->epoch = n->link_epoch;
	return 0;
}

/* Like has_reported(), by number. Adds a node that is not yet known, so that it gets a link. */
static bool check_reported(struct mosixd *d, uint32_t number)
{
	const struct node *n = nodes_get(d, number);

	return n && has_reported(d, n);
}

/* Returns true if @n has had time to dial us and has not, and so has none of our jobs. */
static bool has_no_copies(const struct node *n)
{
	return !n->peer && n->alive_since_ms && clock_ms() - n->alive_since_ms >= DIAL_MS;
}

/*
 * Returns true if all nodes have reported. @but_dead ignores nodes whose other jobs are given up.
 */
static bool have_all_reported(struct mosixd *d, bool but_dead)
{
	if (clock_usec() - d->started_usec < (int64_t)DIAL_MS * 1000)
		return false;
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (!has_reported(d, n) && !has_no_copies(n) && !(but_dead && n->reported_lost))
			return false;
	return true;
}

/* ------------------------------------------------------------------ copies */

static void forget_copies(struct job_search *r, uint32_t node)
{
	unsigned int kept = 0;

	for (unsigned int i = 0; i < r->count; i++) {
		if (r->copies[i].node == node)
			msg_free(r->copies[i].hello);
		else
			r->copies[kept++] = r->copies[i];
	}
	r->count = kept;
}

static int add_copy(struct job_search *r, uint32_t node, const Mosix__GuestHello *h)
{
	Mosix__GuestHello *copy = r->count < COPIES_MAX ? msg_copy(&h->base) : NULL;

	if (!copy)
		return -ENOMEM;
	r->copies[r->count++] = (struct reported_copy){node, copy};
	return 0;
}

void job_search_end(struct job *j)
{
	struct job_search *r = j->search;

	if (!r)
		return;
	for (unsigned int i = 0; i < r->count; i++)
		msg_free(r->copies[i].hello);
	free(r);
	j->search = NULL;
	j->reboot.loses_nothing = false;
	j->d->jobs->search_count--;
}

/* ------------------------------------------------------------------ finding a job */

static int choose_true_copy(struct job *j, bool all)
{
	struct reconcile_found found[COPIES_MAX];
	struct job_search *r = j->search;

	for (unsigned int i = 0; i < r->count; i++) {
		const Mosix__GuestHello *h = r->copies[i].hello;

		found[i] = (struct reconcile_found){
			.copy = {.job = h->job,
				 .gen = h->gen,
				 .move = h->move,
				 .state = copy_state(h->state)},
			.node = r->copies[i].node,
			.exited = h->exited && (!h->exited->lost || h->exited->parking),
			.committed = h->committed,
			.other_told = h->other && check_reported(j->d, h->other),
		};
	}
	return reconcile_find_true_copy(&r->record, found, r->count, all);
}

/* mosixd gives a dead node up only once, and a job in LIFE_SOUGHT_PARKED ignores that event. */
static bool is_given_up_with_node(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && n->reported_lost && !job_waits_for_node(j);
}

/* Returns true if every node that can have the job has reported, and none has it. */
static bool is_gone(struct job *j)
{
	const struct job_search *r = j->search;

	if (!check_reported(j->d, j->copy.node))
		return is_given_up_with_node(j);
	for (unsigned int i = 0; i < r->count; i++) {
		const Mosix__GuestHello *h = r->copies[i].hello;

		if (h->other && !check_reported(j->d, h->other))
			return false;
	}
	return choose_true_copy(j, true) < 0;
}

/* Reconstructs the journal state of the move that the copy is in, so that it can be recovered. */
static void adopt_move(struct job *j, uint32_t node, const Mosix__GuestHello *h)
{
	if (!h->move || !h->other)
		return;
	j->move.phase = h->source ? HANDOVER_PHASE_PREPARING : HANDOVER_PHASE_COMMIT;
	j->move.ref = (struct handover_ref){
		.move = h->move,
		.job = j->id,
		.gen = h->source ? h->gen + 1 : h->gen,
	};
	j->move.source = h->source ? node : h->other;
	j->move.destination = h->source ? h->other : node;
	if (!h->source)
		j->copy.move = h->move;
}

static void adopt_copy(struct job *j, uint32_t node, const Mosix__GuestHello *h)
{
	j->copy = (struct handover_job){.job = j->id, .gen = h->gen, .node = node};
	adopt_move(j, node, h);
	log_info("Job %s was found on %s after this node's restart", jobid_str(j->id).s,
		 node_title(j->d, node));
	if (h->state == MOSIX__GUEST_STATE__GUEST_STARTING)
		JOB_STEP(j, FOUND, .facts = LIFE_IF_COPY_STARTS);
	else if (h->state == MOSIX__GUEST_STATE__GUEST_ENDED)
		JOB_STEP(j, FOUND, .facts = LIFE_IF_COPY_HAS_ENDED);
	else
		JOB_STEP(j, FOUND);
}

/* A restore checks the files of a saved job. */
static bool has_run_on(const Mosix__GuestHello *h)
{
	return h->state != MOSIX__GUEST_STATE__GUEST_STARTING &&
	       !(h->exited && (h->exited->parking || h->exited->lost));
}

/*
 * Ends the search if the reports identify the job's true copy, and reconciles the reported copies.
 * Skips those on @from (0 = none), which the caller handles.
 */
static void try_finish_search(struct job *j, uint32_t from)
{
	struct job_search r = *j->search;
	struct mosixd *d = j->d;
	int i = choose_true_copy(j, have_all_reported(d, false));

	if (i < 0)
		return;
	if (has_run_on(r.copies[i].hello))
		survivor_found(j);
	j->search->count = 0; /* @r owns the copies now */
	job_search_end(j);
	adopt_copy(j, r.copies[i].node, r.copies[i].hello);
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot write its record", jobid_str(j->id).s);
	if (j->move.phase != HANDOVER_PHASE_NONE)
		PUBLISH(j->d, moving_job_recovered, j);
	for (unsigned int k = 0; k < r.count; k++) {
		if (r.copies[k].node != from)
			(void)job_reconcile_copy(d, r.copies[k].node, r.copies[k].hello);
		msg_free(r.copies[k].hello);
	}
}

static void give_up_search(struct job *j)
{
	const uint32_t node = j->copy.node;
	char text[ERR_MAX];

	if (node == j->d->config.self)
		snprintf(text, sizeof(text), "It ran on %s when that node was restarted",
			 node_title(j->d, node));
	else
		snprintf(text, sizeof(text), "It was no longer on %s after the restart of %s",
			 node_title(j->d, node), node_title(j->d, j->d->config.self));
	job_note_missing(j, job_judge_start(j, nodes_find(j->d, node)));
	job_end(j, NULL, text);
}

/* ------------------------------------------------------------------ events */

void job_search_begin(struct job *j)
{
	struct job_search *r = calloc(1, sizeof(*r));

	if (!r) {
		log_err("Out of memory");
		abort();
	}
	r->record = j->copy;
	j->copy.gen = 0;
	j->copy.move = 0;
	j->move.phase = HANDOVER_PHASE_NONE;
	j->search = r;
	j->d->jobs->search_count++;
	log_info("Job %s was on %s before this node's restart", jobid_str(j->id).s,
		 node_title(j->d, j->copy.node));
}

void job_search_trust_record(struct job *j)
{
	j->copy = j->search->record;
	job_search_end(j);
	JOB_STEP(j, FOUND);
}

const struct handover_job *job_search_record(const struct job *j)
{
	return &j->search->record;
}

void job_search_describe(const struct job *j, Mosix__JobRecord *record)
{
	if (!j->search)
		return;
	record->gen = j->search->record.gen;
	record->node = j->search->record.node;
	record->made_by = j->search->record.move;
}

int jobs_search_on_list(struct mosixd *d, uint32_t from, const Mosix__GuestList *list)
{
	struct node *n = nodes_find(d, from);
	struct job *j, *tmp;
	int r;

	if (!d->jobs->search_count || !n)
		return 0;
	r = note_reported(d, n);
	jobs_search_node_down(n);
	for (size_t i = 0; i < list->n_guests && r == 0; i++) {
		j = jobs_find(d, list->guests[i]->job);
		if (j && j->search)
			r = add_copy(j->search, from, list->guests[i]);
	}
	HASH_ITER (hh, d->jobs->table, j, tmp)
		if (j->search && r == 0)
			try_finish_search(j, from);
	return r;
}

void job_search_on_exited(struct job *j, uint32_t from, const Mosix__GuestExited *m)
{
	struct job_search *r = j->search;

	for (unsigned int i = 0; i < r->count; i++) {
		Mosix__GuestHello *h = r->copies[i].hello;

		if (r->copies[i].node != from || h->gen != m->gen)
			continue;
		msg_free(h->exited);
		h->exited = msg_copy(&m->base);
		h->state = MOSIX__GUEST_STATE__GUEST_ENDED;
		try_finish_search(j, from);
		return;
	}
}

void jobs_search_tick(struct mosixd *d)
{
	struct job *j, *tmp;

	if (!d->jobs->search_count)
		return;
	HASH_ITER (hh, d->jobs->table, j, tmp)
		if (j->search)
			try_finish_search(j, 0);
	if (!have_all_reported(d, true))
		return;
	HASH_ITER (hh, d->jobs->table, j, tmp)
		if (j->search && is_gone(j))
			give_up_search(j);
}

void jobs_search_node_down(const struct node *n)
{
	for (struct job *j = n->d->jobs->table; j; j = j->hh.next)
		if (j->search)
			forget_copies(j->search, n->number);
}

void jobs_search_free(struct mosixd *d)
{
	struct reported_node *t, *tmp;

	HASH_ITER (hh, d->jobs->reported_nodes, t, tmp) {
		HASH_DEL(d->jobs->reported_nodes, t);
		free(t);
	}
}
