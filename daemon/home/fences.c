/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends all of this home's fences in each message, and stores those of others; see fences.h. */
#include "daemon/home/fences.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/watchers.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/peer.h"
#include "daemon/home/deputy/holds.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/reports.h"

#define TICK_SECONDS 0.1
#define ANSWER_MS 500 /* for a link that is just being made */
/* A node gives up a killed copy after 30 s (daemon/copies/end.c). No caller waits much longer. */
#define OVERDUE_MS 40000
#define RELEASE_MS 45000
#define FENCES_MAX 50000 /* fit into one message */

struct dying_job {
	uint64_t job;
	uint64_t held; /* whose deputy waits for it: the job itself, or its leader */
	uint64_t root; /* whose end waits for it, or 0 */
	int64_t since_ms;
	bool is_fenced;
	struct dying_job *prev, *next;
};

static struct {
	struct dying_job *jobs;
	struct ev_timer tick;
	uint64_t serial;   /* of our latest list */
	uint32_t *awaited; /* the nodes that have yet to confirm it */
	size_t awaited_count, awaited_capacity;
} fences;

static bool is_silent(const struct node *n)
{
	return !n || (!n->self && (!n->peer || peer_is_silent(n->peer)));
}

struct fence_list {
	Mosix__Fence *items;
	size_t count, capacity;
};

static void list_fence(void *arg, uint32_t node, uint64_t job)
{
	struct fence_list *l = arg;
	Mosix__Fence f = MOSIX__FENCE__INIT;

	f.has_node = f.has_seq = true;
	f.node = node;
	f.seq = jobid_seq(job);
	if (l->count < FENCES_MAX)
		(void)ARRAY_APPEND(l->items, l->capacity, l->count, f);
}

/* Sends the list to @only, or to each linked node if that is NULL. */
static void send_list(struct mosixd *d, const struct node *only)
{
	Mosix__Fences m = MOSIX__FENCES__INIT;
	struct fence_list l = {0};

	lost_copies_each_fence(d->config.self, list_fence, &l);
	m.has_serial = true;
	m.serial = fences.serial;
	m.fences = (Mosix__Fence **)calloc(l.count + 1, sizeof(*m.fences));
	for (; m.fences && m.n_fences < l.count; m.n_fences++)
		m.fences[m.n_fences] = &l.items[m.n_fences];
	for (const struct node *n = only ? only : nodes_first(d); m.fences && n;
	     n = only ? NULL : n->hh.next)
		if (n->peer)
			(void)node_send(d, n->number, MOSIX__MSG_TYPE__MSG_FENCES, &m.base);
	free((void *)m.fences);
	free(l.items);
}

static void announce(struct mosixd *d)
{
	fences.serial++;
	fences.awaited_count = 0;
	for (const struct node *n = nodes_first(d); n; n = n->hh.next)
		if (n->peer)
			(void)ARRAY_APPEND(fences.awaited, fences.awaited_capacity,
					   fences.awaited_count, n->number);
	send_list(d, NULL);
}

static bool is_confirmed(struct mosixd *d)
{
	for (size_t i = 0; i < fences.awaited_count; i++)
		if (!is_silent(nodes_find(d, fences.awaited[i])))
			return false;
	return true;
}

static void fence(const struct job *j)
{
	const uint32_t node = j->copy.node;
	int r;

	if (!node || node == j->d->config.self)
		return;
	r = lost_copy_add(node, jobid_seq(j->id));
	if (r == 0)
		r = lost_copy_fence(node, j->id);
	if (r < 0)
		log_warn("Job %s may change its files again if %s returns: %s", jobid_str(j->id).s,
			 node_title(j->d, node), strerror(-r));
	else
		log_warn("Job %s may still run on %s, which is silent, but it can change no files",
			 jobid_str(j->id).s, node_title(j->d, node));
}

static size_t count_parts(const struct job *j)
{
	return j->spec->queue ? j->spec->queue->n_parts : 0;
}

/* Returns NULL if the part is gone. */
static struct job *find_part(const struct job *j, size_t i)
{
	struct job *part = jobs_find(j->d, j->spec->queue->parts[i]);

	return part && part->spec->queue && part->spec->queue->leader == j->id ? part : NULL;
}

/* They would otherwise run on until their job has ended. */
static void kill_parts(const struct job *j)
{
	for (size_t i = 0; i < count_parts(j); i++) {
		struct job *part = find_part(j, i);

		if (part)
			job_kill(part, "its job's deputy has died");
	}
}

/* The last of a job and its parts ends the hold. */
static void stop_watching(struct mosixd *d, struct dying_job *x)
{
	const struct dying_job *other;
	const uint64_t held = x->held, root = x->root;

	DL_DELETE(fences.jobs, x);
	free(x);
	DL_SEARCH_SCALAR(fences.jobs, other, held, held);
	if (!other)
		hold_end(held);
	job_retry_end(jobs_find(d, root));
}

static void on_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mosixd *d = w->data;
	const bool may_release = is_confirmed(d);
	struct dying_job *x, *next;
	bool has_news = false;

	DL_FOREACH_SAFE (fences.jobs, x, next) {
		struct job *j = jobs_find(d, x->job);
		const int64_t age_ms = clock_ms() - x->since_ms;

		if (!j || job_has_ended(j) ||
		    (x->is_fenced && (may_release || age_ms >= RELEASE_MS))) {
			stop_watching(d, x);
		} else if (!x->is_fenced &&
			   (age_ms >= OVERDUE_MS || (age_ms >= ANSWER_MS && j->copy.node &&
						     is_silent(nodes_find(d, j->copy.node))))) {
			fence(j);
			kill_parts(j);
			x->is_fenced = has_news = true;
		}
	}
	if (has_news)
		announce(d);
	if (!fences.jobs)
		ev_timer_stop(loop, w);
}

static bool watch(const struct job *held, uint64_t job)
{
	struct mosixd *d = held->d;
	struct dying_job *x = malloc(sizeof(*x));

	if (!x)
		return false;
	*x = (struct dying_job){.job = job, .held = held->id, .since_ms = clock_ms()};
	x->root = held->spec->parent;
	if (!fences.jobs)
		timer_start(d->loop, &fences.tick, on_tick, d, TICK_SECONDS, TICK_SECONDS);
	DL_APPEND(fences.jobs, x);
	return true;
}

void fences_watch(struct job *j)
{
	if (!watch(j, j->id)) {
		hold_release(j);
		return;
	}
	for (size_t i = 0; i < count_parts(j); i++) {
		const struct job *part = find_part(j, i);

		if (part && watch(j, part->id))
			hold_keep(j);
	}
}

bool fences_delay_end(const struct job *root)
{
	if (!root->spec->spread)
		return false;
	for (struct job *j = jobs_first(root->d); j; j = j->hh.next)
		if (j->spec->parent == root->id && j->deputy.pidfd >= 0 &&
		    process_has_ended(&j->deputy))
			job_note_dead_deputy(j);
	for (const struct dying_job *x = fences.jobs; x; x = x->next) {
		const struct job *j = x->root == root->id ? jobs_find(root->d, x->job) : NULL;

		if (j && !job_has_ended(j))
			return true;
	}
	return false;
}

void fences_on_link_up(struct node *n)
{
	if (n->peer)
		send_list(n->d, n);
}

/* A home that has been set up anew uses its job numbers again. */
static void lift_unless_listed(void *arg, uint32_t node, uint64_t job)
{
	const Mosix__Fences *m = arg;

	for (size_t i = 0; i < m->n_fences; i++)
		if (m->fences[i]->node == node && m->fences[i]->seq == jobid_seq(job))
			return;
	lost_copy_lift_fence(node, job);
}

int fences_on_list(struct mosixd *d, uint32_t from, const Mosix__Fences *m)
{
	Mosix__Fences ack = MOSIX__FENCES__INIT;
	int r = 0;

	if (m->n_fences > FENCES_MAX)
		return -EPROTO;
	for (size_t i = 0; i < m->n_fences; i++)
		if (m->fences[i]->node > UINT16_MAX)
			return -EPROTO;
	lost_copies_each_fence(from, lift_unless_listed, (void *)m);
	for (size_t i = 0; i < m->n_fences && r == 0; i++)
		r = lost_copy_fence(m->fences[i]->node, jobid_make(from, m->fences[i]->seq));
	if (r < 0)
		log_warn("A killed job of %s may still change this node's files: %s",
			 node_title(d, from), strerror(-r));
	ack.has_serial = true;
	ack.serial = m->serial;
	if (m->serial)
		(void)node_send(d, from, MOSIX__MSG_TYPE__MSG_FENCES_ACK, &ack.base);
	return 0;
}

int fences_on_ack(struct mosixd *d, uint32_t from, const Mosix__Fences *m)
{
	for (size_t i = 0; m->serial == fences.serial && i < fences.awaited_count; i++)
		if (fences.awaited[i] == from)
			fences.awaited[i] = fences.awaited[--fences.awaited_count];
	return 0;
}
