/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares a node's list of copies (GuestList) with the journal and carries out the verdicts of
 * policy/reconcile.h. Also ends the jobs of dead nodes.
 */
#include "daemon/home/reconcile.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copy_state.h"
#include "daemon/home/ended/end_waiters.h"
#include "daemon/home/job_search.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/reports.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/start/start_order.h"
#include "job/container/job_spec.h"
#include "policy/reconcile.h"

/* Returns the job's true copy according to the journal; generation 0 if there is none. */
static struct handover_job recorded_copy(const struct job *j, uint64_t id)
{
	if (!j || job_has_ended(j))
		return (struct handover_job){.job = id};
	return j->copy;
}

static void send_decision(struct mosixd *d, uint32_t node, const Mosix__GuestHello *h, bool commit)
{
	Mosix__MoveDecision m = MOSIX__MOVE_DECISION__INIT;
	bool source = h->state == MOSIX__GUEST_STATE__GUEST_DUMPING ||
		      h->state == MOSIX__GUEST_STATE__GUEST_DUMPED;

	m.has_move = m.has_job = m.has_gen = m.has_commit = m.has_source = true;
	m.move = h->move;
	m.job = h->job;
	m.gen = source ? h->gen + 1 : h->gen;
	m.commit = commit;
	m.source = source;
	(void)node_send(d, node, MOSIX__MSG_TYPE__MSG_MOVE_DECISION, &m.base);
}

/* Sends the job's true copy the orders that it missed while the link was down. */
static void resume_job(struct job *j, uint32_t node, const Mosix__GuestHello *h)
{
	if (j->copy.node != node || j->copy.gen != h->gen || job_is_moving(j))
		return;
	if (h->state == MOSIX__GUEST_STATE__GUEST_RUNNING) {
		JOB_STEP(j, RUNS);
		former_job_note_running(j);
	}
	JOB_STEP(j, CONTACT);
}

static struct reconcile_copy row_of(const Mosix__GuestHello *h)
{
	return (struct reconcile_copy){
		.job = h->job,
		.gen = h->gen,
		.move = h->move,
		.state = copy_state(h->state),
	};
}

int job_reconcile_copy(struct mosixd *d, uint32_t from, Mosix__GuestHello *h)
{
	struct job *j = jobs_find(d, h->job);
	struct handover_job recorded = recorded_copy(j, h->job);
	const struct reconcile_copy row = row_of(h);
	bool impossible = false;
	enum reconcile_verdict v;

	if (j && job_is_sought(j))
		return 0;
	v = reconcile_copy(&recorded, j ? j->move.number : 0, from, &row, &impossible);
	if (impossible)
		log_err("%s has copy %s.%u, which should not exist; was the journal lost?",
			node_title(d, from), jobid_str(h->job).s, h->gen);
	switch (v) {
	case RECONCILE_KEEP:
		if (j && !j->life.is_killed && !job_awaits_recovery(j))
			lost_copy_remove(from, jobid_seq(h->job));
		if (j)
			resume_job(j, from, h);
		return 0;
	case RECONCILE_ENDED:
		return h->exited ? jobs_on_exited(d, from, h->exited) : -EPROTO;
	case RECONCILE_ACK:
		/* The job has ended, but that may not be recorded yet. */
		if (j)
			job_acknowledge_end(j, from, h->gen);
		else
			jobs_send_ack(d, from, h->job, h->gen);
		return 0;
	case RECONCILE_KILL:
		jobs_send_kill(d, from, h->job, h->gen);
		return 0;
	case RECONCILE_COMMIT:
	case RECONCILE_ABORT:
		send_decision(d, from, h, v == RECONCILE_COMMIT);
		return 0;
	}
	return 0;
}

static void end_missing_jobs(struct mosixd *d, const struct node *n,
			     const struct reconcile_copy *rows, size_t count)
{
	struct job *j, *tmp;
	char text[ERR_MAX];

	snprintf(text, sizeof(text), "It is no longer on %s; was that node restarted?",
		 node_title(d, n->number));
	HASH_ITER (hh, d->jobs->table, j, tmp) {
		struct handover_job recorded = recorded_copy(j, j->id);

		if (!reconcile_is_missing(&recorded, n->number, rows, count) ||
		    job_judge_start(j, n) == RECONCILE_START_UNDER_WAY)
			continue;
		job_note_missing(j, job_judge_start(j, n));
		if (j->move.arbiter)
			PUBLISH(j->d, moving_copy_gone, j, n->number, j->copy.gen, NULL);
		else if (!job_start_again(j))
			job_end(j, NULL,
				j->end.never_ran ? "Its start was lost with the link" : text);
	}
}

static int read_rows(struct mosixd *d, const Mosix__GuestList *m, struct reconcile_copy *rows)
{
	for (size_t i = 0; i < m->n_guests; i++) {
		const Mosix__GuestHello *h = m->guests[i];

		if (jobid_home(h->job) != d->config.self || !h->gen || (int)h->state < 0 ||
		    h->state > MOSIX__GUEST_STATE__GUEST_ENDED)
			return -EPROTO;
		rows[i] = row_of(h);
	}
	return 0;
}

int jobs_on_list(struct mosixd *d, uint32_t from, Mosix__GuestList *m)
{
	_cleanup_free_ struct reconcile_copy *rows = NULL;
	struct node *n = nodes_find(d, from);
	int r;

	rows = calloc(m->n_guests ? m->n_guests : 1, sizeof(*rows));
	if (!rows)
		return -ENOMEM;
	r = read_rows(d, m, rows);
	if (r == 0)
		r = jobs_search_on_list(d, from, m);
	for (size_t i = 0; i < m->n_guests && r == 0; i++)
		r = job_reconcile_copy(d, from, m->guests[i]);
	if (r == 0 && n)
		end_missing_jobs(d, n, rows, m->n_guests);
	return r;
}

bool job_waits_for_node(const struct job *j)
{
	const struct job *root = j->spec->parent ? jobs_find(j->d, j->spec->parent) : j;

	if (!j->spec->detach || job_spec_has_retries(j->spec))
		return false;
	return !j->spec->recover || (root && !recovery_has_checkpoint(root));
}

void jobs_node_dead(struct node *n, bool detached)
{
	struct job *j, *tmp;
	char text[ERR_MAX];

	snprintf(text, sizeof(text), "%s, where it ran, is dead", node_title(n->d, n->number));
	HASH_ITER (hh, n->d->jobs->table, j, tmp)
		if (j->copy.node == n->number && !j->move.arbiter &&
		    job_waits_for_node(j) == detached && !job_has_ended(j))
			job_end(j, NULL, text);
}

void jobs_mark_links(struct mosixd *d)
{
	if (!d->jobs) /* the daemon is starting */
		return;
	for (const struct job *j = jobs_first(d); j; j = j->hh.next) {
		links_mark(d, j->copy.node);
		former_job_mark_links(j);
		if (j->move.arbiter)
			links_mark(d, j->move.destination);
	}
	job_waiters_mark_nodes(d);
}
