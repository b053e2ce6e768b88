/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends and checks OP_ABANDON, which has no answer; see former_job.h. */
#include "daemon/home/saved/former_job.h"

#include <errno.h>

#include "common/array.h"
#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/orders.h"

static size_t count_replaced(const Mosix__JobSpec *spec)
{
	return spec->former_job ? spec->n_earlier_jobs + 1 : 0;
}

static uint64_t replaced_job(const Mosix__JobSpec *spec, size_t index)
{
	return index < spec->n_earlier_jobs ? spec->earlier_jobs[index] : spec->former_job;
}

int former_job_set(Mosix__JobSpec *spec, const Mosix__JobSpec *saved)
{
	spec->has_former_job = true;
	spec->former_job = saved->job;
	for (size_t i = 0; i < count_replaced(saved); i++)
		if (ARRAY_APPEND(spec->earlier_jobs, ARRAY_NO_CAPACITY, spec->n_earlier_jobs,
				 replaced_job(saved, i)) < 0)
			return -ENOMEM;
	return 0;
}

void former_job_mark_links(const struct job *j)
{
	for (size_t i = 0; i < count_replaced(j->spec); i++)
		links_mark(j->d, jobid_home(replaced_job(j->spec, i)));
}

/* A home that was installed anew repeats the job numbers of the former one. */
static uint32_t start_stamp(const struct job *j)
{
	return (uint32_t)j->spec->first_start_usec;
}

static void send_abandon(const struct job *j, uint64_t replaced, const struct node *n)
{
	Mosix__Request request = MOSIX__REQUEST__INIT;
	Mosix__Forward m = MOSIX__FORWARD__INIT;

	request.has_op = request.has_job = m.has_uid = true;
	request.op = MOSIX__REQUEST_OP__OP_ABANDON;
	request.job = replaced;
	request.has_value = !j->spec->parent; /* a child ends with its root */
	request.value = start_stamp(j);
	request.has_after_ms = request.has_value;
	request.after_ms = j->spec->first_start_usec / 1000;
	m.uid = j->spec->uid;
	m.request = &request;
	(void)node_send(j->d, n->number, MOSIX__MSG_TYPE__MSG_FORWARD, &m.base);
}

void former_job_abandon(struct job *j)
{
	struct err e;

	if (!j->spec->former_job)
		return;
	j->checkpoints.is_seen_running = true;
	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next)
		if (node_is_reachable(n))
			send_abandon(j, j->spec->former_job, n);
	if (j->spec->parent)
		return;
	err_set(&e, 0,
		"if %s is only cut off, job %s may still run there and write the same files; it is "
		"killed if that node returns while this job runs and can be reached",
		node_title(j->d, jobid_home(j->spec->former_job)),
		jobid_str(j->spec->former_job).s);
	deputy_send_notice(j, e.text);
	for (size_t i = 0; i < j->spec->n_earlier_jobs; i++) {
		err_set(&e, 0, "this job also replaces job %s, which is killed if it still runs",
			jobid_str(j->spec->earlier_jobs[i]).s);
		deputy_send_notice(j, e.text);
	}
	former_job_catch_up(j);
}

/* While @j is missing, being recovered or resuming, the former job may be all that is left. */
static bool is_alive(const struct job *j)
{
	if (j->life.is_killed)
		return false;
	if (job_is_parked(j))
		return !j->copy.node;
	return job_runs(j) && j->checkpoints.is_seen_running &&
	       node_is_linked(nodes_find(j->d, j->copy.node));
}

void former_job_catch_up(const struct job *j)
{
	for (size_t i = 0; i < count_replaced(j->spec); i++) {
		const uint64_t replaced = replaced_job(j->spec, i);
		const struct node *home = nodes_find(j->d, jobid_home(replaced));

		if (node_is_linked(home) && is_alive(j))
			send_abandon(j, replaced, home);
	}
}

void former_job_note_running(struct job *j)
{
	if (j->checkpoints.is_seen_running)
		return;
	j->checkpoints.is_seen_running = true;
	former_job_catch_up(j);
}

static bool comes_from(const Mosix__JobSpec *spec, uint32_t home)
{
	for (size_t i = 0; i < count_replaced(spec); i++)
		if (jobid_home(replaced_job(spec, i)) == home)
			return true;
	return false;
}

void former_job_on_link_ready(struct node *n)
{
	for (struct job *j = jobs_first(n->d); j; j = j->hh.next) {
		if (!comes_from(j->spec, n->number))
			continue;
		/* The job's node may have died unnoticed, so only a new report counts. */
		j->checkpoints.is_seen_running = false;
		if (!job_is_sought(j) && !job_is_parked(j))
			job_send_settings(j);
		former_job_catch_up(j);
	}
}

/*
 * At a home that was installed anew, a job can get the number of one that it replaces. An order
 * from one of its earlier homes is then meant for the replaced job.
 */
static bool is_namesake_meant(const struct job *j, uint32_t from)
{
	for (size_t i = 0; i < count_replaced(j->spec); i++)
		if (replaced_job(j->spec, i) == j->id)
			return comes_from(j->spec, from);
	return false;
}

/* Each try has its own start. No other job had this number while this one was in the queue. */
static bool is_earlier_try_meant(const struct job *j, const Mosix__Request *m)
{
	return j->spec->queue && m->has_after_ms && m->after_ms >= j->spec->queue->submitted_ms &&
	       m->after_ms < j->spec->first_start_usec / 1000;
}

struct job *former_job_find_meant(struct mosixd *d, uint32_t from, const Mosix__Request *m,
				  uint32_t uid)
{
	struct job *j = jobs_find(d, m->job);

	if (!j || j->life.is_killed || j->spec->uid != uid || !m->has_value ||
	    (m->value != start_stamp(j) && !is_earlier_try_meant(j, m)) ||
	    is_namesake_meant(j, from))
		return NULL;
	return j;
}
