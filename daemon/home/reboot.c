/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finding detached jobs again after this node, their home, was rebooted. The journal in /run is
 * gone then; on disk there is a record of each job, which may be older than its last move. The
 * nodes say which copies they have, as at each beginning of a link, and policy/reconcile.h says
 * which of them is the job. Until then nobody is told to do anything with a copy.
 */
#include "daemon/home/jobs_priv.h"

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "policy/reconcile.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/guests/copy_state.h"

/* Nodes that have copies of our jobs dial us. They need some seconds to notice that we are back. */
#define DIAL_MS TEST_NUMBER("recall/dial-ms", 30000)
#define COPIES_MAX 16u

struct recall_copy {
	uint32_t node;
	Mosix__GuestHello *hello;
};

struct recall {
	struct handover_job record; /* as on disk */
	struct recall_copy copies[COPIES_MAX];
	unsigned int count;
};

/* A node that has said what it has, over the link with this number. */
struct recall_node {
	uint32_t number;
	uint64_t epoch;
	UT_hash_handle hh;
};

/* ------------------------------------------------------------------ who has told */

/* One that has left had no guests any more. What is away may come back with the job. */
static bool has_told(struct mosixd *d, const struct node *n)
{
	struct recall_node *t;

	if (n->self || gossip_io_state(n, NULL) == GOSSIP_LEFT || dead_nodes_is_for_good(n))
		return true;
	HASH_FIND(hh, d->jobs->told, &n->number, sizeof(n->number), t);
	return t && n->peer && t->epoch == n->epoch;
}

static int note_told(struct mosixd *d, const struct node *n)
{
	struct recall_node *t;

	HASH_FIND(hh, d->jobs->told, &n->number, sizeof(n->number), t);
	if (!t) {
		t = calloc(1, sizeof(*t));
		if (!t)
			return -ENOMEM;
		t->number = n->number;
		HASH_ADD(hh, d->jobs->told, number, sizeof(t->number), t);
	}
	t->epoch = n->epoch;
	return 0;
}

/* After a boot the table may not have it yet: then it gets it, and with it a link. */
static bool number_told(struct mosixd *d, uint32_t number)
{
	const struct node *n = nodes_get(d, number);

	return n && has_told(d, n);
}

/* Without a link to us it has none of our jobs, if it had the time to notice that we are back. */
static bool has_none(const struct node *n)
{
	return !n->peer && n->found_ms && clock_usec() / 1000 - n->found_ms >= DIAL_MS;
}

/* @but_dead: leave out those whose other jobs are given up. */
static bool all_told(struct mosixd *d, bool but_dead)
{
	if (clock_usec() - d->started_usec < (int64_t)DIAL_MS * 1000)
		return false;
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (!has_told(d, n) && !has_none(n) && !(but_dead && n->reported_lost))
			return false;
	return true;
}

/* ------------------------------------------------------------------ copies */

static void forget_copies(struct recall *r, uint32_t node)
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

static int add_copy(struct recall *r, uint32_t node, const Mosix__GuestHello *h)
{
	Mosix__GuestHello *copy = r->count < COPIES_MAX ? msg_copy(&h->base) : NULL;

	if (!copy)
		return -ENOMEM;
	r->copies[r->count++] = (struct recall_copy){node, copy};
	return 0;
}

void job_recall_done(struct job *j)
{
	struct recall *r = j->recall;

	if (!r)
		return;
	for (unsigned int i = 0; i < r->count; i++)
		msg_free(r->copies[i].hello);
	free(r);
	j->recall = NULL;
	j->d->jobs->recalled--;
}

/* ------------------------------------------------------------------ finding one */

static int choose(struct job *j, bool all)
{
	struct reconcile_found found[COPIES_MAX];
	struct recall *r = j->recall;

	for (unsigned int i = 0; i < r->count; i++) {
		const Mosix__GuestHello *h = r->copies[i].hello;

		found[i] = (struct reconcile_found){
			.guest = {.job = h->job,
				  .gen = h->gen,
				  .move = h->move,
				  .state = copy_state(h->state)},
			.node = r->copies[i].node,
			.exited = h->exited && !h->exited->lost,
			.committed = h->committed,
			.other_told = h->other && number_told(j->d, h->other),
		};
	}
	return reconcile_find_true_copy(&r->record, found, r->count, all);
}

/* True if every node that can have the job has reported, and none has it. */
static bool is_gone(struct job *j)
{
	const struct recall *r = j->recall;

	if (!number_told(j->d, j->copy.node))
		return false;
	for (unsigned int i = 0; i < r->count; i++) {
		const Mosix__GuestHello *h = r->copies[i].hello;

		if (h->other && !number_told(j->d, h->other))
			return false;
	}
	return choose(j, true) < 0;
}

/* The copy is in a move that this node has decided or would have: it is recovered. */
static void take_move(struct job *j, uint32_t node, const Mosix__GuestHello *h)
{
	if (!h->move || !h->other)
		return;
	j->phase = h->source ? HANDOVER_PHASE_PREPARING : HANDOVER_PHASE_COMMIT;
	j->ref = (struct handover_ref){
		.move = h->move,
		.job = j->id,
		.gen = h->source ? h->gen + 1 : h->gen,
	};
	j->source = h->source ? node : h->other;
	j->destination = h->source ? h->other : node;
	if (!h->source)
		j->copy.move = h->move;
}

static void take_copy(struct job *j, uint32_t node, const Mosix__GuestHello *h)
{
	j->copy = (struct handover_job){.job = j->id, .gen = h->gen, .node = node};
	take_move(j, node, h);
	j->state = MOSIX__JOB_STATE__JOB_RUNNING;
	/* A starting copy may be a recovery, during which the job counts as running. */
	if (h->state == MOSIX__GUEST_STATE__GUEST_STARTING && !j->spec->recover) {
		j->state = MOSIX__JOB_STATE__JOB_STARTING;
		job_limit_start(j);
	}
	log_info("Job %s was found on %s after this node's restart", jobid_str(j->id).s,
		 node_title(j->d, node));
}

/* @from: the node whose copies the caller deals with; 0 = none. @j may be gone afterwards. */
static void find(struct job *j, uint32_t from)
{
	struct recall r = *j->recall;
	struct mosixd *d = j->d;
	int i = choose(j, all_told(d, false));

	if (i < 0)
		return;
	j->recall->count = 0; /* they are in r now */
	job_recall_done(j);
	take_copy(j, r.copies[i].node, r.copies[i].hello);
	if (job_save(j) < 0)
		log_err("Job %s: cannot write its record", jobid_str(j->id).s);
	if (j->phase != HANDOVER_PHASE_NONE)
		PUBLISH(j->d, moving_job_recovered, j);
	for (unsigned int k = 0; k < r.count; k++) {
		if (r.copies[k].node != from)
			(void)job_list_row(d, r.copies[k].node, r.copies[k].hello);
		msg_free(r.copies[k].hello);
	}
}

static void give_up(struct job *j)
{
	const uint32_t node = j->copy.node;
	char text[ERR_MAX];

	if (node == j->d->config.self)
		snprintf(text, sizeof(text), "It ran on %s when that node was restarted",
			 node_title(j->d, node));
	else
		snprintf(text, sizeof(text), "It was no longer on %s when %s had been restarted",
			 node_title(j->d, node), node_title(j->d, j->d->config.self));
	job_end(j, NULL, text);
}

/* ------------------------------------------------------------------ what happens */

void job_recall(struct job *j)
{
	struct recall *r = calloc(1, sizeof(*r));

	if (!r) {
		log_err("Out of memory");
		abort();
	}
	r->record = j->copy;
	j->copy.gen = 0;
	j->copy.move = 0;
	j->phase = HANDOVER_PHASE_NONE;
	j->recall = r;
	j->d->jobs->recalled++;
	log_info("Job %s was on %s before this node's restart", jobid_str(j->id).s,
		 node_title(j->d, j->copy.node));
}

const struct handover_job *job_recall_record(const struct job *j)
{
	return &j->recall->record;
}

static int take_rows(struct job *j, uint32_t from, const Mosix__GuestList *list)
{
	int r = 0;

	forget_copies(j->recall, from);
	for (size_t i = 0; i < list->n_guests && r == 0; i++)
		if (list->guests[i]->job == j->id)
			r = add_copy(j->recall, from, list->guests[i]);
	return r;
}

int jobs_recall_list(struct mosixd *d, uint32_t from, const Mosix__GuestList *list)
{
	struct node *n = nodes_find(d, from);
	struct job *j, *tmp;
	int r;

	if (!d->jobs->recalled || !n)
		return 0;
	r = note_told(d, n);
	HASH_ITER (hh, d->jobs->table, j, tmp)
		if (j->recall && r == 0)
			r = take_rows(j, from, list);
	HASH_ITER (hh, d->jobs->table, j, tmp)
		if (j->recall && r == 0)
			find(j, from);
	return r;
}

bool job_recall_exited(struct job *j, uint32_t from, const Mosix__GuestExited *m)
{
	struct recall *r = j->recall;

	for (unsigned int i = 0; r && i < r->count; i++) {
		Mosix__GuestHello *h = r->copies[i].hello;

		if (r->copies[i].node != from || h->gen != m->gen)
			continue;
		msg_free(h->exited);
		h->exited = msg_copy(&m->base);
		h->state = MOSIX__GUEST_STATE__GUEST_ENDED;
		find(j, from);
		return j->recall;
	}
	return r;
}

void jobs_recall_tick(struct mosixd *d)
{
	struct job *j, *tmp;

	if (!d->jobs->recalled)
		return;
	HASH_ITER (hh, d->jobs->table, j, tmp)
		if (j->recall)
			find(j, 0);
	if (!all_told(d, true))
		return;
	HASH_ITER (hh, d->jobs->table, j, tmp)
		if (j->recall && is_gone(j))
			give_up(j);
}

void jobs_recall_node_down(const struct node *n)
{
	struct job *j, *tmp;

	HASH_ITER (hh, n->d->jobs->table, j, tmp)
		if (j->recall)
			forget_copies(j->recall, n->number);
}

void jobs_recall_free(struct mosixd *d)
{
	struct recall_node *t, *tmp;

	HASH_ITER (hh, d->jobs->told, t, tmp) {
		HASH_DEL(d->jobs->told, t);
		free(t);
	}
}
