/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the requests that wait for jobs to move: drain, expel and bring. The requester gets progress
 * replies until no job is left, or until all remaining jobs are stuck. For drain and expel the
 * balancer moves the copies; for bring this file starts the moves. The work goes on if the
 * requester disconnects.
 */
#include "daemon/balance/admin_priv.h"

#define XXH_INLINE_ALL
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>
#include <xxhash.h>

#include "common/job_id.h"
#include "daemon/balance/balancer_priv.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/jobs.h"
#include "daemon/moves/move.h"
#include "daemon/sample/sample.h"
#include "job/container/job_spec.h"

#define TICK_SECONDS 0.5
/* A job counts as stuck after this many failed moves. */
#define TRIES_MAX 3u
#define WAITING_MAX 256u
#define WAITING_PER_USER 16u /* root is never refused */
#define STAYS_MAX 32u
#define REASON_LOOKUPS_MAX 64u /* copies examined for a reason to stay, per count */
/* With more than LARGE_CLUSTER_NODES nodes, count the jobs only once in this many ticks. */
#define LARGE_CLUSTER_TICKS 4u
#define LARGE_CLUSTER_NODES 64u

/* A job that is not leaving, and the reason. */
struct staying_job {
	uint64_t job;
	bool held;
	char why[ERR_MAX];
};

struct evacuation {
	struct requester who;
	Mosix__RequestOp op;
	bool all_users;                      /* bring: the jobs of all users */
	uint32_t initial_count;              /* jobs at the start */
	uint32_t left, reported_left, stuck; /* jobs left now, in the last reply, and stuck */
	struct staying_job stays[STAYS_MAX];
	unsigned int stay_count, ticks;
	uint64_t reported_stays_hash; /* hash of the stays in the last reply */
	struct evacuation *next;
};

/* ------------------------------------------------------------------ counting */

static bool must_leave(const struct evacuation *w, const struct copy *c)
{
	if (c->state == MOSIX__GUEST_STATE__GUEST_ENDED || c->discarded)
		return false;
	/* A copy that is still arriving does not count yet. */
	if (c->state == MOSIX__GUEST_STATE__GUEST_RESTORING ||
	    c->state == MOSIX__GUEST_STATE__GUEST_READY)
		return false;
	return w->op == MOSIX__REQUEST_OP__OP_DRAIN || jobid_home(c->key.job) != c->d->config.self;
}

static void add_staying_job(struct evacuation *w, uint64_t job, bool held, const char *why)
{
	struct staying_job *s = &w->stays[w->stay_count];

	if (w->stay_count == STAYS_MAX)
		return;
	s->job = job;
	s->held = held;
	snprintf(s->why, sizeof(s->why), "%s", why);
	w->stay_count++;
}

static void count_copies(struct mosixd *d, struct evacuation *w)
{
	unsigned int lookups = 0;
	char why[ERR_MAX];

	for (struct copy *c = copies_first(d); c; c = c->hh.next) {
		bool stuck;

		if (!must_leave(w, c))
			continue;
		w->left++;
		if (c->settings.resident) {
			add_staying_job(w, c->key.job, false,
					"it " JOB_IS_RESIDENT ", and stays until it ends");
			continue;
		}
		stuck = balancer_is_stuck(c, TRIES_MAX, why);
		w->stuck += stuck;
		/* Limit the look-ups, because each one examines every node. */
		if (w->stay_count < STAYS_MAX &&
		    (stuck || (lookups++ < REASON_LOOKUPS_MAX && balancer_is_waiting(c, why))))
			add_staying_job(w, c->key.job, stuck, why);
	}
}

static bool is_away(const struct evacuation *w, const struct job *j)
{
	return job_is_under_way(j) && !j->life.is_killed && j->copy.node &&
	       j->copy.node != j->d->config.self && (w->all_users || j->spec->uid == w->who.uid);
}

static void count_jobs(struct mosixd *d, struct evacuation *w)
{
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!is_away(w, j))
			continue;
		w->left++;
		if (j->move.bring_tries < TRIES_MAX || job_is_moving(j) || j->move.queued)
			continue;
		w->stuck++;
		add_staying_job(w, j->id, true, j->move.bring_problem);
	}
}

static void count_remaining(struct mosixd *d, struct evacuation *w)
{
	w->left = w->stuck = w->stay_count = 0;
	if (w->op == MOSIX__REQUEST_OP__OP_BRING)
		count_jobs(d, w);
	else
		count_copies(d, w);
}

/* ------------------------------------------------------------------ replies */

static void fill_reply(Mosix__Reply *m, struct evacuation *w, Mosix__JobStays rows[STAYS_MAX],
		       Mosix__JobStays *list[STAYS_MAX])
{
	m->has_left = m->has_done = true;
	m->left = w->left;
	m->done = w->initial_count > w->left ? w->initial_count - w->left : 0;
	for (unsigned int i = 0; i < w->stay_count; i++) {
		mosix__job_stays__init(&rows[i]);
		rows[i].has_job = rows[i].has_held = true;
		rows[i].job = w->stays[i].job;
		rows[i].held = w->stays[i].held;
		rows[i].text = w->stays[i].why;
		list[i] = &rows[i];
	}
	m->n_stays = w->stay_count;
	m->stays = list;
}

/* Hashes the staying jobs, to detect changes since the last reply. */
static uint64_t stays_hash(const struct evacuation *w)
{
	uint64_t h = 1; /* differs from the initial reported_stays_hash */

	for (unsigned int i = 0; i < w->stay_count; i++)
		h = XXH64(w->stays[i].why, strlen(w->stays[i].why), h ^ w->stays[i].job);
	return h;
}

static void reply_progress(struct mosixd *d, struct evacuation *w)
{
	Mosix__JobStays rows[STAYS_MAX], *list[STAYS_MAX];
	Mosix__Reply m = MOSIX__REPLY__INIT;
	uint64_t hash = stays_hash(w);

	if (w->reported_left == w->left && w->reported_stays_hash == hash)
		return;
	w->reported_left = w->left;
	w->reported_stays_hash = hash;
	fill_reply(&m, w, rows, list);
	m.has_more = m.more = true;
	request_answer(d, &w->who, &m);
}

/* The jobs that would end if this node were shut down, because their deputies run here. */
struct ending_jobs {
	Mosix__JobStays rows[STAYS_MAX], *list[STAYS_MAX];
	char texts[STAYS_MAX][96];
};

static void add_ending(Mosix__Reply *m, struct ending_jobs *x, const struct job *j)
{
	const size_t i = m->n_ending;

	m->ending_count++;
	if (i == STAYS_MAX)
		return;
	snprintf(x->texts[i], sizeof(x->texts[i]), "its mosix-run (process %d) runs there",
		 (int)j->deputy.pid);
	mosix__job_stays__init(&x->rows[i]);
	x->rows[i].has_job = true;
	x->rows[i].job = j->id;
	x->rows[i].text = x->texts[i];
	x->list[i] = &x->rows[i];
	m->n_ending++;
}

/* Adds to @m which of this home's jobs would end, or wait, if the node were shut down. */
static void fill_ending(Mosix__Reply *m, struct mosixd *d, struct ending_jobs *x)
{
	m->ending = x->list;
	m->has_ending_count = m->has_waiting_count = true;
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (job_has_ended(j))
			continue;
		if (j->spec->detach)
			m->waiting_count += j->copy.node != d->config.self;
		else
			add_ending(m, x, j);
	}
}

static void reply_done(struct mosixd *d, struct evacuation *w)
{
	Mosix__JobStays rows[STAYS_MAX], *list[STAYS_MAX];
	Mosix__Reply m = MOSIX__REPLY__INIT;
	struct ending_jobs ending;
	char text[64];

	fill_reply(&m, w, rows, list);
	if (w->op == MOSIX__REQUEST_OP__OP_DRAIN)
		fill_ending(&m, d, &ending);
	if (w->left) {
		snprintf(text, sizeof(text), "%u of the jobs cannot leave where they are", w->left);
		m.text = text;
	}
	request_answer(d, &w->who, &m);
}

static void evacuation_free(struct mosixd *d, struct evacuation *w)
{
	LL_DELETE(d->evacuations->list, w);
	free(w);
	if (!d->evacuations->list)
		ev_timer_stop(d->loop, &d->evacuations->timer);
	admin_publish_flags(d);
}

static bool is_requester_gone(struct mosixd *d, const struct evacuation *w)
{
	return w->who.client_serial ? !clients_find(d, w->who.client_serial) : !w->who.node;
}

/* ------------------------------------------------------------------ bringing home */

static void bring_one(struct job *j)
{
	const struct requester who = {.by_daemon = true, .brings_home = true};
	struct err e;

	j->move.bring_tries++;
	if (move_start(j, nodes_find(j->d, j->d->config.self), &who, &e) >= 0)
		return;
	snprintf(j->move.bring_problem, sizeof(j->move.bring_problem), "%.150s", e.text);
}

static bool can_overlap(const struct job *j, unsigned int count, uint64_t bytes)
{
	const struct balance *policy = j->d->balancer->policy;
	struct node_facts source;

	return balance_can_overlap(policy, sample_facts(j->d), count, mib(bytes)) &&
	       (!balancer_node_facts(nodes_find(j->d, j->copy.node), &source) ||
		balance_can_overlap(policy, &source, count, mib(bytes)));
}

static void bring_next_jobs(struct mosixd *d, struct evacuation *w)
{
	unsigned int moving = 0;
	uint64_t bytes = 0;

	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!(job_is_moving(j) || j->move.queued) || !is_away(w, j))
			continue;
		moving++;
		bytes += j->usage.rss;
	}
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!is_away(w, j) || job_is_moving(j) || j->move.arbiter || j->move.queued ||
		    j->move.bring_tries >= TRIES_MAX)
			continue;
		bytes += j->usage.rss;
		if (++moving > 1 && !can_overlap(j, moving, bytes))
			return;
		bring_one(j);
	}
}

/* ------------------------------------------------------------------ waiting */

static void evacuation_step(struct mosixd *d, struct evacuation *w)
{
	if (w->op == MOSIX__REQUEST_OP__OP_BRING)
		bring_next_jobs(d, w);
	if (nodes_count(d) > LARGE_CLUSTER_NODES && w->ticks++ % LARGE_CLUSTER_TICKS)
		return;
	count_remaining(d, w);
	if (w->left == 0 || w->left == w->stuck) {
		reply_done(d, w);
		evacuation_free(d, w);
	} else {
		reply_progress(d, w);
		/* A drain goes on without this entry. Expel and bring need it to continue. */
		if (w->op == MOSIX__REQUEST_OP__OP_DRAIN && is_requester_gone(d, w))
			evacuation_free(d, w);
	}
}

void evacuation_update_soon(struct mosixd *d)
{
	const struct evacuation *w = d->evacuations->list;

	/* A count visits every copy, so a drain that is far from its end waits for the tick. */
	while (w && w->op != MOSIX__REQUEST_OP__OP_BRING && w->left - w->stuck > REASON_LOOKUPS_MAX)
		w = w->next;
	if (w)
		timer_restart(d->loop, &d->evacuations->timer, 0.0, TICK_SECONDS);
}

static void evacuation_on_timer(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct mosixd *d = t->data;
	struct evacuation *w, *next;

	LL_FOREACH_SAFE (d->evacuations->list, w, next)
		evacuation_step(d, w);
}

static bool has_too_many_waiters(const struct mosixd *d, uid_t uid)
{
	unsigned int all = 0, own = 0;
	const struct evacuation *w;

	LL_FOREACH (d->evacuations->list, w) {
		all++;
		own += w->who.uid == uid;
	}
	return uid != 0 && (all >= WAITING_MAX || own >= WAITING_PER_USER);
}

static struct evacuation *evacuation_new(struct mosixd *d, const struct requester *who,
					 const Mosix__Request *m)
{
	struct evacuation *w = has_too_many_waiters(d, who->uid) ? NULL : calloc(1, sizeof(*w));

	if (!w) {
		request_fail(d, who, EAGAIN,
			     "Too many requests are waiting for jobs to move; try again");
		return NULL;
	}
	w->who = *who;
	w->op = m->op;
	w->all_users = m->all && who->uid == 0;
	if (!d->evacuations->list)
		timer_start(d->loop, &d->evacuations->timer, evacuation_on_timer, d, TICK_SECONDS,
			    TICK_SECONDS);
	LL_APPEND(d->evacuations->list, w);
	return w;
}

void evacuation_start(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	struct evacuation *w = evacuation_new(d, who, m);

	if (!w)
		return;
	for (struct job *j = jobs_first(d); j; j = j->hh.next)
		if (m->op == MOSIX__REQUEST_OP__OP_BRING && is_away(w, j))
			j->move.bring_tries = 0;
	if (m->op != MOSIX__REQUEST_OP__OP_BRING)
		balancer_clear_pauses(d);
	count_remaining(d, w);
	w->initial_count = w->left;
	w->reported_left = w->left + 1;
	admin_publish_flags(d);
	balancer_decide_soon(d);
	evacuation_step(d, w);
}

bool evacuation_is_expelling(const struct mosixd *d)
{
	struct evacuation *w;

	LL_SEARCH_SCALAR(d->evacuations->list, w, op, MOSIX__REQUEST_OP__OP_EXPEL);
	return w != NULL;
}

bool evacuation_is_bringing(const struct job *j)
{
	struct evacuation *w;

	LL_FOREACH (j->d->evacuations->list, w)
		if (w->op == MOSIX__REQUEST_OP__OP_BRING &&
		    (w->all_users || j->spec->uid == w->who.uid))
			return true;
	return false;
}

void evacuation_cancel(struct mosixd *d, Mosix__RequestOp op, const char *why)
{
	struct evacuation *w, *next;

	LL_FOREACH_SAFE (d->evacuations->list, w, next) {
		if (w->op != op)
			continue;
		request_fail(d, &w->who, ECANCELED, "%s", why);
		evacuation_free(d, w);
	}
}

void evacuation_on_link_down(struct node *n)
{
	struct evacuation *w;

	LL_FOREACH (n->d->evacuations->list, w)
		if (w->who.node == n->number)
			w->who = (struct requester){.uid = w->who.uid};
}

void evacuation_mark_links(struct mosixd *d)
{
	struct evacuation *w;

	if (!d->evacuations) /* the daemon is starting */
		return;
	LL_FOREACH (d->evacuations->list, w)
		links_mark(d, w->who.node);
}

void evacuation_free_all(struct mosixd *d)
{
	struct evacuation *w, *next;

	ev_timer_stop(d->loop, &d->evacuations->timer);
	LL_FOREACH_SAFE (d->evacuations->list, w, next)
		free(w);
	d->evacuations->list = NULL;
}
