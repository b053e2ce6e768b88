/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles the messages of deputies on control.sock: start, signals and job link frames (deputy.h).
 * Ties a deputy that reconnects to its job again, but only if its pid, start time and uid match.
 */
#include "daemon/home/deputy.h"

#include <errno.h>
#include <signal.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "daemon/base/clients.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/ended_jobs.h"
#include "daemon/home/jobs_priv.h"
#include "job/link/link.h"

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
}

void deputy_detach(struct job *j, struct client *c)
{
	c->job = NULL;
	if (j->client != c)
		return;
	j->client = NULL;
	job_link_down(j);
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

void deputy_send_notice(struct job *j, const char *text)
{
	Mosix__JobNotice m = MOSIX__JOB_NOTICE__INIT;

	if (!ended_jobs_add_notice(j->d, j->id, text))
		notices_keep(j, text);
	m.text = (char *)text;
	if (j->client)
		conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_NOTICE, &m.base, -1);
}

int deputy_on_notice(struct mosixd *d, uint32_t from, const Mosix__JobNotice *m)
{
	struct job *j = jobs_find(d, m->job);

	if (jobid_home(m->job) != d->config.self || !m->text)
		return -EPROTO;
	log_warn("Job %s: %s", jobid_str(m->job).s, m->text);
	if (j)
		save_notice_hold(j, m->text);
	if (j && !j->client && j->spec->automatic)
		j = jobs_find(d, j->spec->parent);
	if (j && j->state == MOSIX__JOB_STATE__JOB_ENDED && j->id != m->job)
		return 0; /* the end of a root kills its children as a matter of course */
	if (j)
		deputy_send_notice(j, m->text);
	else
		(void)ended_jobs_add_notice(d, m->job, m->text);
	return 0;
}

static void refuse_hello(struct client *c, uint64_t job)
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

static bool is_deputy(const struct job *j, const struct client *c)
{
	struct process p = {.pidfd = -1};
	bool same;

	if (!j->deputy.pid || j->deputy.pid != c->process.pid || j->spec->uid != c->uid ||
	    process_open_peer(&p, client_fd(c)) < 0)
		return false;
	same = p.pid == j->deputy.pid && p.start == j->deputy.start;
	process_close(&p);
	return same;
}

/*
 * Returns the job whose deputy is @c, or NULL. A deputy that has not learnt its job's number passes
 * 0; it has only one job.
 */
static struct job *find_deputy_job(struct client *c, uint64_t id)
{
	struct job *j = id ? jobs_find(c->d, id) : jobs_first(c->d);

	while (j && !is_deputy(j, c))
		j = id ? NULL : j->hh.next;
	return j;
}

/* A restored deputy knows only the number that its child had in the checkpoint. */
static struct job *find_restored_child(struct client *c)
{
	struct job *j = find_deputy_job(c, 0);

	return j && j->spec->parent && j->spec->restore_file ? j : NULL;
}

/* Makes @c the deputy of an automatic child if the present one has forked it. */
static void take_successor(const struct client *c)
{
	struct process p = PROCESS_NULL;
	struct proc_stat st;
	struct job *j = proc_stat(c->process.pid, &st) < 0 ? NULL : jobs_first(c->d);

	while (j && (j->deputy.pid != st.parent || j->deputy.pidfd < 0))
		j = j->hh.next;
	if (!j || !j->spec->automatic || j->spec->uid != c->uid || process_has_ended(&j->deputy) ||
	    process_open_peer(&p, client_fd(c)) < 0)
		return;
	ev_io_stop(j->d->loop, &j->deputy_died);
	process_close(&j->deputy);
	j->deputy = p;
	job_watch_deputy(j);
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot record its new deputy", jobid_str(j->id).s);
}

static int on_hello(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__DeputyHello *m = NULL;
	struct job *j;

	m = msg_unpack(&mosix__deputy_hello__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	if (m->succeeds)
		take_successor(c);
	j = find_deputy_job(c, m->job);
	if (!j && c->inside)
		j = find_restored_child(c);
	if (!j) {
		refuse_hello(c, m->job);
		return 0;
	}
	if (!j->spec->automatic)
		log_info("Job %s: its deputy is back", jobid_str(j->id).s);
	deputy_attach(j, c);
	/* The deputy may have missed JobStartResult. */
	if (j->state != MOSIX__JOB_STATE__JOB_STARTING)
		job_send_start_result(j, 0, NULL);
	if (j->state == MOSIX__JOB_STATE__JOB_ENDED)
		job_send_ended(j);
	else
		job_link_update(j);
	return 0;
}

static int on_start(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__JobStart *m = NULL;
	_cleanup_fd_ int bundle = chan_take_fd(c->conn->chan);

	m = msg_unpack(&mosix__job_start__descriptor, f->body, f->len);
	if (!m || c->job)
		return -EPROTO;
	if (m->spec && m->spec->queue)
		PUBLISH(c->d, job_submitted, c, m, &bundle);
	else
		job_start(c, m, &bundle);
	return 0;
}

static int on_signal(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestSignal *m = NULL;
	struct err e;
	int r;

	m = msg_unpack(&mosix__guest_signal__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	if (m->all && m->signal == SIGTERM)
		r = job_terminate_all(c->job, &e);
	else
		r = job_signal(c->job, m->signal, &e);
	if (r < 0)
		log_warn("Dropped a signal from a deputy: %s", e.text);
	return 0;
}

static bool knows_extra_frames(const struct node *n)
{
	return n && node_info(n) && node_info(n)->descriptors;
}

static int on_link(struct client *c, const struct chan_frame *f)
{
	struct job *j = c->job;
	struct link_frame frame;
	uint64_t job;
	uint32_t gen;

	if (link_frame_unpack(f->body, f->len, &job, &gen, &frame) < 0 || job != j->id)
		return -EPROTO;
	/* Silently drop a frame that was sent before the path changed. */
	if (!j->job_link_up || gen != j->copy.gen || j->copy.node == c->d->config.self)
		return 0;
	/* An older node would close its link to this one. */
	if (link_frame_is_extra(&frame) && !knows_extra_frames(nodes_find(c->d, j->copy.node)))
		return -EPROTO;
	input_relay_send(j, frame.kind, f);
	conn_push_back(c->conn, node_conn(c->d, j->copy.node));
	return 0;
}

int deputy_on_frame(struct client *c, struct chan_frame *f)
{
	if (f->type == MOSIX__MSG_TYPE__MSG_JOB_START)
		return on_start(c, f);
	if (f->type == MOSIX__MSG_TYPE__MSG_DEPUTY_HELLO)
		return on_hello(c, f);
	/* The job may have ended and been freed while this frame was in flight. */
	if (!c->job)
		return 0;
	switch (f->type) {
	case MOSIX__MSG_TYPE__MSG_JOB_SIGNAL:
		return on_signal(c, f);
	case MOSIX__MSG_TYPE__MSG_LINK:
		return on_link(c, f);
	case MOSIX__MSG_TYPE__MSG_JOB_ENDED_ACK:
		if (c->job->state == MOSIX__JOB_STATE__JOB_ENDED)
			job_forget(c->job);
		return 0;
	default:
		return -EPROTO;
	}
}
