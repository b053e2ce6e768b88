/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves deputies; see deputy_requests.h. Ties a deputy that reconnects to its job again, but only
 * if its pid, start time and uid match.
 */
#include "daemon/home/deputy/deputy_requests.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/hash.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "daemon/base/clients.h"
#include "daemon/base/closer.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/process.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/input_relay.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/save_notice.h"
#include "daemon/home/signals.h"
#include "daemon/home/start/start.h"
#include "daemon/home/tied_workers.h"
#include "job/link/link.h"

int deputy_on_notice(struct mosixd *d, uint32_t from, const Mosix__JobNotice *m)
{
	struct job *j = jobs_find(d, m->job);

	if (jobid_home(m->job) != d->config.self || !m->text)
		return -EPROTO;
	log_warn("Job %s: %s", jobid_str(m->job).s, m->text);
	if (lost_copy_exists(from, jobid_seq(m->job)))
		return 0; /* it concerns a copy that was given up, whose writes are meant to fail */
	if (j)
		save_notice_hold(j, m->text);
	if (j && !j->client && j->spec->automatic)
		j = jobs_find(d, j->spec->parent);
	if (j && job_has_ended(j) && j->id != m->job)
		return 0; /* the end of a root kills its children as a matter of course */
	if (j)
		deputy_send_notice(j, m->text);
	else
		(void)ended_jobs_add_notice(d, m->job, m->text);
	return 0;
}

static bool is_deputy(const struct job *j, const struct client *c)
{
	return j->deputy.pid && j->deputy.pid == c->process.pid && j->spec->uid == c->uid &&
	       j->deputy.start == c->process.start && !process_has_ended(&c->process);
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

/* Makes @c the deputy of a job that may have orphans, if the present one has forked it. */
static void take_successor(const struct client *c)
{
	struct process p = PROCESS_NULL;
	pid_t parent = 0;
	struct job *j = proc_parent(c->process.pid, &parent) < 0 ? NULL : jobs_first(c->d);

	while (j && (j->deputy.pid != parent || j->deputy.pidfd < 0))
		j = j->hh.next;
	if (!j || !(j->spec->automatic || j->spec->wait_all) || j->spec->uid != c->uid ||
	    process_has_ended(&j->deputy) || process_copy(&p, &c->process) < 0)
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
	c->hold_thread = (pid_t)m->hold_thread;
	c->brake_thread = (pid_t)m->brake_thread;
	if (m->succeeds)
		take_successor(c);
	j = find_deputy_job(c, m->job);
	if (!j && c->inside)
		j = find_restored_child(c);
	if (!j) {
		deputy_refuse_hello(c, m->job);
		return 0;
	}
	if (!j->spec->automatic)
		log_info("Job %s: its deputy is back", jobid_str(j->id).s);
	deputy_attach(j, c);
	/* The deputy may have missed JobStartResult. */
	if (!job_is_starting(j))
		job_send_start_result(j, 0, NULL);
	if (job_has_ended(j))
		job_send_ended(j);
	else
		job_link_update(j);
	return 0;
}

static int on_start(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__JobStart *m = NULL;
	const uid_t uid = c->uid;
	int bundle;

	m = msg_unpack(&mosix__job_start__descriptor, f->body, f->len);
	if (!m || c->job)
		return -EPROTO;
	/* A connection whose frame waits does not notice its end. */
	if (m->spec && job_awaits_number(c->d, m->spec))
		return process_has_ended(&c->process) ? -ECONNRESET : CONN_FRAME_LATER;
	c->hold_thread = (pid_t)m->hold_thread;
	c->brake_thread = (pid_t)m->brake_thread;
	bundle = chan_take_fd(c->conn->chan);
	if (m->spec && m->spec->queue)
		PUBLISH(c->d, job_submitted, c, m, &bundle);
	else
		job_start(c, m, &bundle);
	closer_take(bundle, uid);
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
	input_relay_send(j, frame.kind, f);
	conn_push_back(c->conn, node_conn(c->d, j->copy.node));
	return 0;
}

static int on_family_note(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__FamilyNote *m = NULL;
	const Mosix__Reply answer = MOSIX__REPLY__INIT;
	struct job *root = jobs_find(c->d, c->inside);
	uint64_t line;

	m = msg_unpack(&mosix__family_note__descriptor, f->body, f->len);
	if (root && root->spec->parent)
		root = jobs_find(c->d, root->spec->parent);
	if (!m || !root || (root->spec->uid && root->spec->uid != c->uid))
		return -EPROTO;
	tied_workers_note(root, c->process.pid, m);
	if (!m->text)
		return 0;
	/* After our restart the root's deputy may come back later. The sender tries again. */
	if (!root->client && !root->spec->detach)
		return -ENOTCONN;
	/* All workers of a pool may have the same to say. */
	line = hash_more(HASH_START, m->text, strlen(m->text));
	if (line != root->warned.child_line)
		deputy_send_notice(root, m->text);
	root->warned.child_line = line;
	conn_send(c->conn, MOSIX__MSG_TYPE__MSG_REPLY, &answer.base, -1);
	return 0;
}

static int on_ended_ack(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__JobEnded *m =
		msg_unpack(&mosix__job_ended__descriptor, f->body, f->len);

	if (!m)
		return -EPROTO;
	job_release(c->job, m);
	return 0;
}

int deputy_on_frame(struct client *c, struct chan_frame *f)
{
	if (f->type == MOSIX__MSG_TYPE__MSG_JOB_START)
		return on_start(c, f);
	if (f->type == MOSIX__MSG_TYPE__MSG_DEPUTY_HELLO)
		return on_hello(c, f);
	if (f->type == MOSIX__MSG_TYPE__MSG_FAMILY_NOTE)
		return on_family_note(c, f);
	/* The job may have been removed while this frame was in flight. */
	if (!c->job)
		return 0;
	switch (f->type) {
	case MOSIX__MSG_TYPE__MSG_JOB_SIGNAL:
		return on_signal(c, f);
	case MOSIX__MSG_TYPE__MSG_LINK:
		return on_link(c, f);
	case MOSIX__MSG_TYPE__MSG_JOB_ENDED_ACK:
		return on_ended_ack(c, f);
	default:
		return -EPROTO;
	}
}
