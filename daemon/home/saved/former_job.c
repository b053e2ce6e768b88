/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends and serves OP_ABANDON, which has no answer; see former_job.h. */
#include "daemon/home/saved/former_job.h"

#include "common/job_id.h"
#include "daemon/cluster/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"

/* A home that was installed anew repeats the job numbers of the former one. */
static uint32_t start_stamp(const struct job *j)
{
	return (uint32_t)j->spec->first_start_usec;
}

static void send_abandon(const struct job *j, const struct node *n)
{
	Mosix__Request request = MOSIX__REQUEST__INIT;
	Mosix__Forward m = MOSIX__FORWARD__INIT;

	request.has_op = request.has_job = m.has_uid = true;
	request.op = MOSIX__REQUEST_OP__OP_ABANDON;
	request.job = j->spec->former_job;
	request.has_value = !j->spec->parent; /* a child ends with its root */
	request.value = start_stamp(j);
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
			send_abandon(j, n);
	if (j->spec->parent)
		return;
	err_set(&e, 0,
		"if %s is only cut off, job %s may still run there and write the same files; it is "
		"killed if that node returns while this job runs and can be reached",
		node_title(j->d, jobid_home(j->spec->former_job)),
		jobid_str(j->spec->former_job).s);
	deputy_send_notice(j, e.text);
}

/* While @j is missing, being recovered or resuming, the former job may be all that is left. */
static bool is_alive(const struct job *j)
{
	if (j->state != MOSIX__JOB_STATE__JOB_RUNNING || j->killed || j->search ||
	    j->checkpoints.awaits_recovery)
		return false;
	if (job_is_parked(j))
		return !j->copy.node;
	return j->checkpoints.is_seen_running && node_is_linked(nodes_find(j->d, j->copy.node));
}

void former_job_catch_up(const struct job *j)
{
	const struct node *home = nodes_find(j->d, jobid_home(j->spec->former_job));

	if (node_is_linked(home) && is_alive(j))
		send_abandon(j, home);
}

void former_job_note_running(struct job *j)
{
	if (j->checkpoints.is_seen_running)
		return;
	j->checkpoints.is_seen_running = true;
	former_job_catch_up(j);
}

/* The link to a node may last a few seconds beyond its death. */
static bool is_on_dead_node(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && gossip_io_state(n, NULL) == GOSSIP_DEAD;
}

void former_job_on_link_ready(struct node *n)
{
	for (struct job *j = jobs_first(n->d); j; j = j->hh.next) {
		if (jobid_home(j->spec->former_job) != n->number)
			continue;
		if (is_on_dead_node(j))
			j->checkpoints.is_seen_running = false;
		former_job_catch_up(j);
	}
}

void former_job_on_abandon(struct mosixd *d, const Mosix__Request *m, uint32_t uid)
{
	static const char why[] = "its user has restored it on another node, with --new-home";
	struct job *j;
	struct err e;

	copies_abandon(d, m->job, uid);
	j = jobs_find(d, m->job);
	if (!j || j->killed || j->spec->uid != uid || !m->has_value || m->value != start_stamp(j))
		return;
	err_set(&e, 0, "job %s is killed: %s", jobid_str(j->id).s, why);
	deputy_send_notice(j, e.text);
	job_kill(j, why);
}
