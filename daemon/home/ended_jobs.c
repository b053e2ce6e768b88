/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the records of ended detached jobs and the requests that wait for jobs (ended_jobs.h). */
#include "daemon/home/ended_jobs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/requester.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs_priv.h"

#define KEEP_SECONDS (7 * 24 * 3600u)
#define KEEP_PER_USER 1000u
#define WAITERS_PER_USER 1000u /* root is never refused */

struct ended_job {
	Mosix__JobRecord *record;
	struct ended_job *prev, *next; /* the oldest first */
};

struct end_waiter {
	struct requester who;
	uint64_t job;
	struct end_waiter *prev, *next;
};

/* ------------------------------------------------------------------ the list */

static void ended_job_remove(struct mosixd *d, struct ended_job *x)
{
	job_store_remove(d, x->record->job);
	DL_DELETE(d->jobs->ended, x);
	msg_free(x->record);
	free(x);
}

/* Drops expired records, and the oldest record of @uid if that user is at the limit. */
static void make_room(struct mosixd *d, uint32_t uid)
{
	const uint64_t now = (uint64_t)time(NULL);
	struct ended_job *x, *next, *oldest = NULL;
	unsigned int count = 0;

	DL_FOREACH_SAFE (d->jobs->ended, x, next) {
		if (x->record->ended + KEEP_SECONDS < now) {
			ended_job_remove(d, x);
			continue;
		}
		if (x->record->uid != uid)
			continue;
		oldest = oldest ? oldest : x;
		count++;
	}
	if (count >= KEEP_PER_USER)
		ended_job_remove(d, oldest);
}

static struct ended_job *ended_job_find(const struct mosixd *d, uint64_t job)
{
	struct ended_job *x;

	DL_FOREACH (d->jobs->ended, x)
		if (x->record->job == job)
			return x;
	return NULL;
}

static int compare_end_times(const struct ended_job *a, const struct ended_job *b)
{
	if (a->record->ended != b->record->ended)
		return a->record->ended < b->record->ended ? -1 : 1;
	return a->record->job < b->record->job ? -1 : 1;
}

void ended_jobs_take(struct mosixd *d, const Mosix__JobRecord *record)
{
	struct ended_job *x = calloc(1, sizeof(*x));

	if (x)
		x->record = msg_copy(&record->base);
	if (!x || !x->record) {
		log_err("Job %s: out of memory, its exit status is lost", jobid_str(record->job).s);
		free(x);
		return;
	}
	DL_INSERT_INORDER(d->jobs->ended, x, compare_end_times);
}

bool ended_jobs_has(const struct mosixd *d, uint64_t job)
{
	return ended_job_find(d, job);
}

int ended_jobs_outcome(struct mosixd *d, uint64_t job, uint32_t uid)
{
	const struct ended_job *x = ended_job_find(d, job);

	if (!x || (uid && uid != x->record->uid))
		return -ESRCH;
	return !x->record->lost && !x->record->status;
}

static void fill_end_record(Mosix__JobRecord *m, const struct job *j)
{
	mosix__job_record__init(m);
	m->has_job = m->has_state = m->has_node = m->has_status = m->has_lost = true;
	m->has_started = m->has_start_node = m->has_moves = m->has_cpu_usec = true;
	m->has_uid = m->has_ended = true;
	m->job = j->id;
	m->state = MOSIX__JOB_STATE__JOB_ENDED;
	m->node = j->copy.node;
	m->command = (char *)j->command;
	m->status = j->status;
	m->lost = j->lost;
	m->text = (char *)j->end_reason;
	m->started = j->start_time;
	m->start_node = j->start_node;
	m->moves = j->move_count;
	m->cpu_usec = j->earlier_cpu_usec + j->cpu_usec;
	m->has_max_rss = j->max_rss != 0;
	m->max_rss = j->max_rss;
	m->uid = j->spec->uid;
	m->name = j->spec->name;
	m->ended = (uint64_t)time(NULL);
}

bool ended_jobs_add(const struct job *j)
{
	Mosix__JobRecord m;

	if (ended_job_find(j->d, j->id))
		return false;
	make_room(j->d, j->spec->uid);
	fill_end_record(&m, j);
	ended_jobs_take(j->d, &m);
	return job_store_write(j->d, j->id, &m.base) == 0;
}

/* ------------------------------------------------------------------ replies */

static void fill_row(Mosix__JobRow *row, const Mosix__JobRecord *m)
{
	mosix__job_row__init(row);
	row->has_job = row->has_pid = row->has_uid = row->has_home = row->has_node = true;
	row->has_cpu_usec = row->has_moves = row->has_started = row->has_start_node = true;
	row->has_status = row->has_ended = row->has_lost = true;
	row->job = m->job;
	row->uid = m->uid;
	row->home = jobid_home(m->job);
	row->node = m->node;
	row->state = (char *)(m->lost ? "lost" : "ended");
	row->cpu_usec = m->cpu_usec;
	row->has_max_rss = m->has_max_rss;
	row->max_rss = m->max_rss;
	row->moves = m->moves;
	row->name = m->name;
	row->command = m->command;
	row->started = m->started;
	row->start_node = m->start_node;
	row->status = m->status;
	row->ended = m->ended;
	row->lost = m->lost;
	row->problem = m->text;
}

void ended_jobs_report(struct mosixd *d, const struct requester *who, bool all)
{
	_cleanup_free_ Mosix__JobRow **list = NULL;
	_cleanup_free_ Mosix__JobRow *rows = NULL;
	Mosix__Reply m = MOSIX__REPLY__INIT;
	struct ended_job *x;
	size_t max = 0;

	DL_COUNT(d->jobs->ended, x, max);
	max = max < REPORT_ROWS_MAX ? max : REPORT_ROWS_MAX;
	rows = calloc(max + 1, sizeof(*rows));
	list = calloc(max + 1, sizeof(*list));
	if (!rows || !list) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	DL_FOREACH (d->jobs->ended, x) {
		if (m.n_jobs == max || (!all && x->record->uid != who->uid))
			continue;
		fill_row(&rows[m.n_jobs], x->record);
		list[m.n_jobs] = &rows[m.n_jobs];
		m.n_jobs++;
	}
	m.jobs = list;
	request_answer(d, who, &m);
}

/* ------------------------------------------------------------------ waiting */

static void reply_ended(struct mosixd *d, const struct requester *who,
			const Mosix__JobRecord *record)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;
	Mosix__JobRow row, *list = &row;

	fill_row(&row, record);
	m.n_jobs = 1;
	m.jobs = &list;
	request_answer(d, who, &m);
}

static void waiter_free(struct mosixd *d, struct end_waiter *w)
{
	DL_DELETE(d->jobs->waiters, w);
	free(w);
}

/*
 * Returns true if @uid may add a waiter. At the limit, evicts the user's oldest waiter from another
 * node, because no node reports when such a client has gone.
 */
static bool make_room_for_waiter(struct mosixd *d, uint32_t uid)
{
	struct end_waiter *w, *oldest = NULL;
	unsigned int count = 0;

	DL_FOREACH (d->jobs->waiters, w) {
		count += w->who.uid == uid;
		if (!oldest && w->who.uid == uid && w->who.node)
			oldest = w;
	}
	if (!uid || count < WAITERS_PER_USER)
		return true;
	if (!oldest)
		return false;
	request_fail(d, &oldest->who, EAGAIN,
		     "Too many of your requests are waiting for jobs to end");
	waiter_free(d, oldest);
	return true;
}

void job_waiters_client_gone(struct mosixd *d, uint64_t client)
{
	struct end_waiter *w, *next;

	if (!d->jobs)
		return;
	DL_FOREACH_SAFE (d->jobs->waiters, w, next)
		if (w->who.client_serial == client)
			waiter_free(d, w);
}

static void wait_for_end(struct mosixd *d, const struct requester *who, uint64_t job)
{
	struct end_waiter *w = make_room_for_waiter(d, who->uid) ? calloc(1, sizeof(*w)) : NULL;
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!w) {
		request_fail(d, who, EAGAIN,
			     "Too many of your requests are waiting for jobs to end; try again");
		return;
	}
	w->who = *who;
	w->job = job;
	DL_APPEND(d->jobs->waiters, w);
	/* Confirm the wait, so that the requester may ask again if the final reply is lost. */
	m.has_more = m.more = true;
	request_answer(d, who, &m);
}

void job_wait(struct mosixd *d, const struct requester *who, uint64_t job)
{
	const struct ended_job *x = ended_job_find(d, job);
	const struct job *j = jobs_find(d, job);
	int64_t owner = -1;
	Mosix__JobRecord m;

	if (x || j)
		owner = x ? x->record->uid : j->spec->uid;
	else
		PUBLISH(d, find_waiting, d, job, &owner);
	if (owner < 0 || (who->uid && who->uid != owner)) {
		request_fail(d, who, ESRCH,
			     "There is no job %s. Exit statuses are kept only for detached jobs, "
			     "for a week",
			     jobid_str(job).s);
		return;
	}
	if (x) {
		reply_ended(d, who, x->record);
	} else if (j && j->state == MOSIX__JOB_STATE__JOB_ENDED && !j->returns) {
		/* Its deputy is still busy with the output. */
		fill_end_record(&m, j);
		reply_ended(d, who, &m);
	} else {
		wait_for_end(d, who, job);
	}
}

void job_waiters_notify(const struct job *j)
{
	struct end_waiter *w, *next;
	Mosix__JobRecord m;

	fill_end_record(&m, j);
	DL_FOREACH_SAFE (j->d->jobs->waiters, w, next) {
		if (w->job != j->id)
			continue;
		reply_ended(j->d, &w->who, &m);
		waiter_free(j->d, w);
	}
}

void job_waiters_node_down(const struct node *n)
{
	struct end_waiter *w, *next;

	DL_FOREACH_SAFE (n->d->jobs->waiters, w, next)
		if (w->who.node == n->number)
			waiter_free(n->d, w);
}

void job_waiters_mark_nodes(struct mosixd *d)
{
	struct end_waiter *w;

	DL_FOREACH (d->jobs->waiters, w)
		links_mark(d, w->who.node);
}

void ended_jobs_free(struct mosixd *d)
{
	struct ended_job *x, *x_next;
	struct end_waiter *w, *w_next;

	DL_FOREACH_SAFE (d->jobs->ended, x, x_next) {
		msg_free(x->record);
		free(x);
	}
	DL_FOREACH_SAFE (d->jobs->waiters, w, w_next)
		free(w);
}
