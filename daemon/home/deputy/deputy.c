/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Attaches a deputy's connection to its job, and builds the messages of deputy.h. */
#include "daemon/home/deputy/deputy.h"

#include <errno.h>

#include "daemon/base/clients.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/holds.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"

void deputy_attach(struct job *j, struct client *c)
{
	struct client *old = j->client;

	if (old && old != c) {
		old->job = NULL;
		conn_fail(old->conn, -ECONNRESET);
	}
	job_link_down(j);
	j->client = c;
	c->job = j;
	hold_take(j, c);
}

void deputy_detach(struct job *j, struct client *c)
{
	c->job = NULL;
	if (j->client != c)
		return;
	j->client = NULL;
	job_link_down(j);
	if (j->d->stopping)
		hold_release(j);
	else if (hold_check(j, true))
		job_note_dead_deputy(j);
	else if (job_awaits_deputy(j) && j->deputy.pidfd < 0)
		job_release(j, NULL);
}

static void send_result(struct client *c, uint64_t serial, Mosix__JobStartResult m)
{
	m.has_serial = serial != 0;
	m.serial = serial;
	if (c)
		conn_send(c->conn, MOSIX__MSG_TYPE__MSG_JOB_START_RESULT, &m.base, -1);
}

static Mosix__JobStartResult make_refusal(const char *text)
{
	Mosix__JobStartResult m = MOSIX__JOB_START_RESULT__INIT;

	m.has_error = m.has_never_ran = m.never_ran = true;
	m.error = EXIT_FAILED;
	m.text = (char *)text;
	return m;
}

void deputy_refuse(struct client *c, uint64_t serial, const char *text)
{
	send_result(c, serial, make_refusal(text));
}

void deputy_send_waits(struct client *c, uint64_t job, uint64_t serial, bool has_turn)
{
	Mosix__JobStartResult m = MOSIX__JOB_START_RESULT__INIT;

	m.has_job = m.has_waits = m.waits = true;
	m.has_has_turn = m.has_turn = has_turn;
	m.job = job;
	send_result(c, serial, m);
}

void deputy_send_moved(struct job *j)
{
	Mosix__JobMoved m = MOSIX__JOB_MOVED__INIT;

	if (!j->client)
		return;
	m.has_job = m.has_gen = m.has_node = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.node = j->copy.node;
	conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_MOVED, &m.base, -1);
}

void deputy_send_parked(const struct job *j, const char *text)
{
	Mosix__JobNotice m = MOSIX__JOB_NOTICE__INIT;

	m.text = (char *)text;
	m.parking = j->checkpoints.parked;
	if (j->client)
		conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_NOTICE, &m.base, -1);
}

void deputy_send_notice(struct job *j, const char *text)
{
	const uint64_t leader = j->spec->queue ? j->spec->queue->leader : 0;
	const uint64_t id = leader ? leader : j->id;
	struct mosixd *d = j->d;
	Mosix__JobNotice m = MOSIX__JOB_NOTICE__INIT;

	if (leader) {
		/* The report of a part's end repeats its last notices. */
		if (!notices_keep(j, text))
			return;
		j = jobs_find(d, leader);
	}
	if (!ended_jobs_add_notice(d, id, text) && j)
		notices_keep(j, text);
	m.text = (char *)text;
	if (j && j->client)
		conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_NOTICE, &m.base, -1);
}

void deputy_refuse_hello(struct client *c, uint64_t job)
{
	Mosix__JobEnded m = MOSIX__JOB_ENDED__INIT;

	/* A recorded job would have been found: it was never recorded, or its start failed. */
	if (!job) {
		Mosix__JobStartResult refusal =
			make_refusal("mosixd was restarted before it started the job");

		refusal.has_has_turn = refusal.has_turn = true;
		send_result(c, 0, refusal);
		return;
	}
	m.has_job = m.has_lost = true;
	m.job = job;
	m.lost = true;
	m.text = (char *)"mosixd does not know the job; was this node restarted?";
	conn_send(c->conn, MOSIX__MSG_TYPE__MSG_JOB_ENDED, &m.base, -1);
}

void job_send_start_result(struct job *j, uint32_t status, const char *text)
{
	Mosix__JobStartResult m = MOSIX__JOB_START_RESULT__INIT;

	m.has_job = m.has_error = m.has_node = true;
	m.job = j->id;
	m.error = status;
	m.text = (char *)text;
	m.node = j->copy.node;
	m.has_signal = status && WIFSIGNALED(j->end.status);
	m.signal = WTERMSIG(j->end.status);
	m.has_never_ran = true;
	m.never_ran = j->end.never_ran != MAY_HAVE_RUN;
	if (j->start.lacked_memory)
		m.warning = (char *)"the job starts although the memory that it declares is not "
				    "free, so it may be frozen or parked; with -q it would wait";
	notices_keep(j, m.warning);
	if (j->client)
		conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_START_RESULT, &m.base, -1);
}

void job_send_ended(struct job *j)
{
	Mosix__JobEnded m = MOSIX__JOB_ENDED__INIT;

	if (!j->client)
		return;
	m.has_job = m.has_gen = m.has_status = m.has_lost = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.status = j->end.status;
	/* Otherwise the deputy would wait for the rest of a parked job's output. */
	m.has_parked = m.parked = !j->copy.node && !j->end.lost;
	m.lost = j->end.lost || m.parked;
	m.has_cpu_usec = m.has_max_rss = true;
	m.cpu_usec = j->usage.earlier_cpu_usec + j->usage.cpu_usec;
	m.max_rss = j->end.max_rss;
	m.has_pulled = m.pulled = j->pull.refusals || j->pull.spreads ||
				  (j->pull.successes && j->copy.node == j->d->config.self);
	m.text = j->end.reason[0] ? j->end.reason : NULL;
	if (j->spec->spread)
		PUBLISH(j->d, describe_family_end, j, &m);
	conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_ENDED, &m.base, -1);
}
