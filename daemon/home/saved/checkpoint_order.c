/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Orders checkpoints from the job's home (checkpoints.h): a single one at a user's request, or the
 * next one of a job's series. Either waits while the job is busy. Also signs the head of each
 * checkpoint, and handles the result or a cancellation.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <utlist.h>

#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/witness/request.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/jobs.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/checkpoint_key.h"
#include "daemon/home/saved/family_save.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/saved/save_notice.h"
#include "daemon/home/start/placement.h"
#include "job/container/job_spec.h"

#define FIRST_RETRY_SECONDS 2u
#define RETRY_SECONDS 60u
#define STOPPING_SECONDS 300u /* after that, a job has evidently survived its signal */
#define DELAYS_MAX 60u
#define REQUESTS_MAX 16
#define USEC 1000000

struct save_request {
	struct save_request *next;
	struct requester who;
	bool is_ordered; /* only the oldest can be */
	bool is_cancelled;
	char path[];
};

int checkpoint_check_node(const struct node *n, struct err *e)
{
	const Mosix__NodeInfo *info = node_info(n);
	const char *title = node_title(n->d, n->number);

	if (!info)
		return err_set(e, -EAGAIN, "Nothing is known of %s yet; try again", title);
	if (info->criu_problem && *info->criu_problem)
		return err_set(e, -ENOTSUP, "%s cannot save or restore jobs: %s", title,
			       info->criu_problem);
	return 0;
}

/* ------------------------------------------------------------------ the order */

static int sign_head(const struct job *j, const struct checkpoint_task *task,
		     struct checkpoint_keys keys, ProtobufCBinaryData *ret)
{
	Mosix__CheckpointHead head = MOSIX__CHECKPOINT_HEAD__INIT;
	Mosix__NodeInfo node = MOSIX__NODE_INFO__INIT;
	uint8_t id[CHECKPOINT_ID_SIZE];

	arc4random_buf(id, sizeof(id));
	node.has_node = !j->spec->parent; /* a child has SavedChild.node */
	node.node = j->copy.node;
	node.has_criu_version = node.has_xfeatures = true;
	node.criu_version = node_info(nodes_find(j->d, j->copy.node))->criu_version;
	node.xfeatures = j->cpu_features.xfeatures;
	node.has_xsave_size = true;
	node.xsave_size = j->cpu_features.xsave_size;
	node.has_adapts_registers = true;
	node.adapts_registers = j->cpu_features.registers != CPU_REGISTERS_FIXED;
	node.cpu_flags = j->cpu_features.flags;
	node.n_cpu_flags = j->cpu_features.flag_count;
	head.has_id = head.has_time = true;
	head.id = (ProtobufCBinaryData){sizeof(id), id};
	head.time = (uint64_t)time(NULL);
	head.spec = j->spec;
	head.command = (char *)j->command;
	head.node = &node;
	head.children = task->children;
	head.n_children = task->child_count;
	if (task->ret_head && !(*task->ret_head = msg_copy(&head.base)))
		return -ENOMEM;
	return checkpoint_head_sign(&head, keys, ret);
}

static int send_order(const struct job *j, uint64_t req, Mosix__CheckpointRequest *m)
{
	if (j->spec->parent)
		witness_set_root(j->id, j->spec->parent);
	m->has_req = m->has_job = m->has_gen = true;
	m->req = req;
	m->has_deputy_pid = true;
	m->deputy_pid = (uint32_t)j->deputy.pid;
	m->job = j->id;
	m->gen = j->copy.gen;
	return node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &m->base);
}

int checkpoint_check_job(const struct job *j, struct err *e)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	if (job_is_starting(j) && !j->life.is_killed)
		return err_set(e, -EBUSY, "it is starting; try again");
	if (!job_is_under_way(j) || job_is_sought(j) || job_awaits_recovery(j) || j->life.is_killed)
		return err_set(e, -EAGAIN, "It is not running");
	if (j->spec->resident)
		return err_set(e, -ENOTSUP, "it " JOB_IS_RESIDENT);
	if (j->spec->parent)
		return err_set(
			e, -ENOTSUP,
			"it runs under --spread, and is saved only with its family; save job %s",
			jobid_str(j->spec->parent).s);
	if (job_is_parked(j))
		return err_set(e, -EAGAIN, "It is parked; try again when it runs");
	if (job_is_moving(j) || j->checkpoints.req)
		return err_set(e, -EBUSY, "It is being moved or saved; try again");
	if (!n || !node_is_linked(n))
		return err_set(e, -EHOSTUNREACH, "%s cannot be reached",
			       node_title(j->d, j->copy.node));
	return 0;
}

static int check_can_save(const struct job *j, struct err *e)
{
	const int r = checkpoint_check_job(j, e);

	if (r == 0 && job_is_frozen(j, LIFE_FROZEN_BY_USER))
		return err_set(e, -EAGAIN, "It is frozen (mosixctl continue lets it run)");
	return r;
}

static bool is_series(const struct job *j, const char *path)
{
	return j->spec->checkpoint_file && strcmp(path, j->spec->checkpoint_file) == 0;
}

int checkpoint_send_order(const struct job *j, const struct checkpoint_task *task, struct err *e)
{
	const struct job *root = task->root_path ? jobs_find(j->d, j->spec->parent) : j;
	Mosix__CheckpointRequest m = MOSIX__CHECKPOINT_REQUEST__INIT;
	_cleanup_(user_keys_wipe) struct user_keys keys = {0};
	int r = checkpoint_check_node(nodes_find(j->d, j->copy.node), e);

	if (r == 0)
		r = user_keys_get(&keys, j->d, j->spec->uid, e);
	if (r < 0)
		return r;
	if (!task->parking)
		job_pids_keep(j);
	m.has_key = m.has_head = m.has_keep = true;
	m.key = (ProtobufCBinaryData){KEY_SIZE, keys.home};
	m.cluster_key = (ProtobufCBinaryData){KEY_SIZE, keys.cluster};
	m.has_cluster_key = !task->parking;
	m.path = (char *)task->path;
	m.parking = task->parking;
	/* A parked job waits for room of the size of its image, but stashed pages may need more. */
	m.has_may_stash = m.may_stash = !m.parking;
	if (!m.parking && is_series(root, task->root_path ? task->root_path : m.path))
		m.keep = root->spec->checkpoint_keep;
	r = sign_head(j, task,
		      (struct checkpoint_keys){keys.home, m.has_cluster_key ? keys.cluster : NULL},
		      &m.head);
	if (r == 0)
		r = send_order(j, task->req, &m);
	free(m.head.data);
	return r < 0 ? err_sys(e, r, "Cannot ask %s", node_title(j->d, j->copy.node)) : 0;
}

int checkpoint_order(struct job *j, const struct requester *who, const char *path,
		     Mosix__Parking *parking, struct err *e)
{
	/* The time serves as a request number that no earlier daemon has used. */
	const struct checkpoint_task task = {
		.req = (uint64_t)clock_usec(), .path = path, .parking = parking};
	int r = job_note_changed_registers(j);

	if (r < 0)
		return err_sys(e, r, "Cannot save the job");
	r = j->spec->spread ? family_save_begin(j, path, e) : checkpoint_send_order(j, &task, e);
	if (r < 0)
		return r;
	j->checkpoints.req = task.req;
	j->checkpoints.who = *who;
	j->checkpoints.parks = parking != NULL;
	j->checkpoints.gen = j->copy.gen;
	return 0;
}

/* ------------------------------------------------------------------ requests */

static void refuse_request(const struct job *j, const struct requester *who, int error,
			   const char *why)
{
	request_fail(j->d, who, error, "Cannot save job %s: %s", jobid_str(j->id).s, why);
}

bool checkpoint_path_is_bad(const char *path)
{
	return path && (*path != '/' || strlen(path) >= PATH_MAX);
}

static void drop_request(struct job *j, struct save_request *q)
{
	LL_DELETE(j->checkpoints.requests, q);
	free(q);
}

static void fail_request(struct job *j, struct save_request *q, int error, const char *why)
{
	refuse_request(j, &q->who, error, why);
	drop_request(j, q);
}

static struct save_request *ordered_request(const struct job *j)
{
	struct save_request *q = j->checkpoints.requests;

	return q && q->is_ordered ? q : NULL;
}

/* Orders the oldest request, unless the job is busy. */
static void order_request(struct job *j)
{
	struct save_request *q;

	while ((q = j->checkpoints.requests) && !j->checkpoints.req) {
		struct err e;
		int r = check_can_save(j, &e);

		if (r == 0)
			r = checkpoint_order(j, &q->who, q->path, NULL, &e);
		q->is_ordered = r == 0;
		if (r == 0 || r == -EBUSY)
			return;
		fail_request(j, q, -r, e.text);
	}
}

void checkpoint_request(struct job *j, const struct requester *who, const char *path)
{
	Mosix__Reply waits = MOSIX__REPLY__INIT;
	struct save_request *q;
	int count;

	if (!path || checkpoint_path_is_bad(path)) {
		refuse_request(j, who, EINVAL, "The file name is not valid");
		return;
	}
	LL_COUNT(j->checkpoints.requests, q, count);
	q = count < REQUESTS_MAX ? calloc(1, sizeof(*q) + strlen(path) + 1) : NULL;
	if (!q) {
		refuse_request(j, who, EAGAIN,
			       "too many of its checkpoints wait; try again when they are done");
		return;
	}
	q->who = *who;
	memcpy(q->path, path, strlen(path) + 1);
	LL_APPEND(j->checkpoints.requests, q);
	waits.has_more = waits.more = true;
	waits.text = (char *)"waiting for the job's start, move or other checkpoint";
	if (check_can_save(j, NULL) == -EBUSY)
		request_answer(j->d, who, &waits);
	order_request(j);
}

bool checkpoint_cancel(struct job *j, const char *path)
{
	Mosix__CheckpointRequest m = MOSIX__CHECKPOINT_REQUEST__INIT;
	const struct job_checkpoints *c = &j->checkpoints;
	struct save_request *found = NULL;

	for (struct save_request *q = c->requests; q; q = q->next)
		if (!path || strcmp(q->path, path) == 0)
			found = q;
	if (found && !found->is_ordered) {
		fail_request(j, found, ECANCELED, "It was cancelled");
		return true;
	}
	if (found)
		found->is_cancelled = true;
	else if (path)
		return false;
	if (j->spec->spread && c->req && !c->who.by_daemon) {
		checkpoint_fail(j, CAUSE_OTHER, "It was cancelled");
		return true;
	}
	return c->req && !c->who.by_daemon && c->gen == j->copy.gen &&
	       send_order(j, c->req, &m) == 0;
}

void checkpoints_done(struct job *j)
{
	const char *why = j->d->stopping ? "mosixd stops; try again when it runs" : "It has ended";

	while (j->checkpoints.requests)
		fail_request(j, j->checkpoints.requests, ESRCH, why);
	free(steal_ptr(j->checkpoints.problem));
	free(steal_ptr(j->checkpoints.notices.of_restore));
	msg_free(steal_ptr(j->checkpoints.awaited_cpu));
}

/* ------------------------------------------------------------------ series */

static void plan_next(struct job *j, uint32_t max_seconds)
{
	j->checkpoints.due_usec =
		clock_usec() + (int64_t)MIN(j->spec->checkpoint_every, max_seconds) * USEC;
}

static void series_succeeded(struct job *j, const char *warning)
{
	struct job_checkpoints *c = &j->checkpoints;

	c->saved_usec = clock_usec();
	c->recoveries = c->failures = 0;
	if (j->former_cpu.flag_count || !c->was_saved) {
		c->was_saved = true;
		cpu_done(&j->former_cpu);
		(void)job_write_record(j);
	}
	free(steal_ptr(c->problem));
	if (warning)
		save_notice_tell(j, warning);
	else
		save_notice_succeeded(j);
	plan_next(j, UINT32_MAX);
}

/* A bad moment must not spoil the job's output, so a quick second try precedes the notice. */
static void series_failed(struct job *j, const char *why)
{
	struct job_checkpoints *c = &j->checkpoints;
	struct err notice;

	if (!c->problem || strcmp(why, c->problem) != 0)
		log_warn("Cannot save job %s: %s", jobid_str(j->id).s, why);
	free(c->problem);
	c->problem = strndup(why, ERR_MAX);
	j->d->counters.checkpoints[false]++;
	if (++c->failures == 1) {
		plan_next(j, FIRST_RETRY_SECONDS);
		return;
	}
	err_set(&notice, 0, "cannot save job %s: %s", jobid_str(j->id).s, why);
	save_notice_tell(j, notice.text);
	plan_next(j, c->failures == 2 ? RETRY_SECONDS : UINT32_MAX);
}

void checkpoint_tick(struct job *j)
{
	static const struct requester nobody = {.by_daemon = true};
	const int64_t every = (int64_t)j->spec->checkpoint_every * USEC, now = clock_usec();
	struct job_checkpoints *c = &j->checkpoints;
	struct err e;
	int r;

	if (c->gen != j->copy.gen)
		checkpoint_fail(j, CAUSE_BUSY, "It has left its node; try again");
	order_request(j);
	/* The checkpoint of a former home is valid only until the cluster key changes. */
	if (!c->due_usec && j->spec->former_job && j->spec->recover)
		c->due_usec = now;
	/* Count from the job's start, so that a restart of mosixd delays no checkpoint. */
	if (every && !c->due_usec)
		c->due_usec = now + every - (now - j->born_usec) % every;
	if (!every || now < MAX(c->due_usec, c->stops_until_usec) || j->queued.timed_out ||
	    c->last_save.since_ms)
		return;
	r = check_can_save(j, &e);
	if (r == -EBUSY || r == -EAGAIN || r == -EHOSTUNREACH)
		return;
	if (r == 0)
		r = checkpoint_order(j, &nobody, j->spec->checkpoint_file, NULL, &e);
	if (r < 0)
		series_failed(j, e.text);
}

/* Pauses the series: a job that is saved while it stops would merely finish stopping. */
void checkpoints_note_signal(struct job *j, uint32_t signal)
{
	Mosix__CheckpointRequest m = MOSIX__CHECKPOINT_REQUEST__INIT;
	struct job_checkpoints *c = &j->checkpoints;

	if (!j->spec->checkpoint_every ||
	    (signal != SIGTERM && signal != SIGINT && signal != SIGHUP))
		return;
	/* A job that gets the other two all the time is saved between two pauses. */
	if (signal != SIGTERM && c->stops_until_usec &&
	    clock_usec() < c->stops_until_usec + (int64_t)RETRY_SECONDS * USEC)
		return;
	c->stops_until_usec = clock_usec() + (int64_t)STOPPING_SECONDS * USEC;
	(void)job_write_record(j);
	if (!c->req || !c->who.by_daemon || c->parks || c->gen != j->copy.gen)
		return;
	if (!j->spec->spread)
		(void)send_order(j, c->req, &m);
	checkpoint_fail(j, CAUSE_ENDED, "It has ended");
}

bool checkpoint_describe(const struct job *j, struct err *ret)
{
	const struct job_checkpoints *c = &j->checkpoints;
	char last[64] = "";

	if (!j->spec->checkpoint_every)
		return false;
	if (c->saved_usec)
		snprintf(last, sizeof(last), ", last %ld s ago",
			 (clock_usec() - c->saved_usec) / USEC);
	err_set(ret, 0, "It is saved to %.200s every %u s%s.%s%s%s", j->spec->checkpoint_file,
		j->spec->checkpoint_every, last,
		clock_usec() < c->stops_until_usec
			? " That pauses, because a signal may be stopping the job."
			: "",
		c->problem ? " The last try failed: " : "", c->problem ? c->problem : "");
	return true;
}

/* ------------------------------------------------------------------ the result */

void checkpoint_fail(struct job *j, enum cause cause, const char *why)
{
	struct job_checkpoints *c = &j->checkpoints;
	struct save_request *q = ordered_request(j);

	if (!c->req)
		return;
	c->req = 0;
	family_save_end(j);
	if (c->parks) {
		parking_refused(j, &c->who, why);
		return;
	}
	c->delays = cause == CAUSE_BUSY && c->delays < DELAYS_MAX ? c->delays + 1 : 0;
	if (q && q->is_cancelled) {
		fail_request(j, q, EIO, "It was cancelled");
	} else if (q && c->delays) {
		q->is_ordered = false;
	} else if (q) {
		j->d->counters.checkpoints[false]++;
		fail_request(j, q, EIO, why);
	} else if (!c->delays && cause != CAUSE_ENDED) {
		series_failed(j, why);
	}
}

static void reply_to_requester(const struct job *j, const Mosix__CheckpointResult *m)
{
	Mosix__Reply a = MOSIX__REPLY__INIT;

	a.has_more = a.has_bytes = a.has_downtime_usec = a.has_total_usec = true;
	a.more = m->more;
	a.text = m->more ? (char *)"saving" : NULL;
	a.warning = m->warning;
	a.bytes = m->bytes;
	a.downtime_usec = m->downtime_usec;
	a.total_usec = (uint64_t)clock_usec() - j->checkpoints.req;
	request_answer(j->d, &j->checkpoints.who, &a);
}

static void checkpoint_succeeded(struct job *j, const char *warning)
{
	struct save_request *q = ordered_request(j);

	j->checkpoints.req = j->checkpoints.delays = 0;
	j->d->counters.checkpoints[true]++;
	if (!q || is_series(j, q->path))
		series_succeeded(j, warning);
	if (q)
		drop_request(j, q);
	order_request(j);
}

int checkpoints_on_result(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m)
{
	struct job *j = jobs_find(d, m->job);

	if (family_save_take_result(d, from, m))
		return 0;
	if (!j || j->copy.node != from || !m->req || m->req != j->checkpoints.req)
		return 0;
	if (m->error) {
		checkpoint_fail(j, m->cause, m->error);
		return 0;
	}
	if (j->checkpoints.parks)
		return 0;
	reply_to_requester(j, m);
	if (!m->more)
		checkpoint_succeeded(j, m->warning);
	return 0;
}
