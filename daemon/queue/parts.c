/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and kills the parts of jobs with several nodes; see parts.h. */
#include "daemon/queue/parts.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/files/mount_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_writes.h"
#include "common/net/cluster_key.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/record.h"
#include "daemon/home/reports.h"
#include "daemon/home/signals.h"
#include "daemon/home/start/job_admission.h"
#include "daemon/home/start/queued_start.h"
#include "daemon/home/start/start.h"
#include "daemon/home/user_settings.h"
#include "daemon/queue/variables.h"

#define HOLD_SECONDS TEST_NUMBER("queue/hold-seconds", 600) /* doubles whenever it passes */
#define HOLD_DOUBLINGS 10
#define KEY_BYTES 32

struct held_parts {
	char key[2 * KEY_BYTES + 1]; /* new for each try, so that no old part answers */
	int64_t until_ms;
	struct grant_ref grant; /* of the last part, until that runs */
	uint32_t count;
	uint64_t jobs[NEED_NODES_MAX];
	uint32_t nodes[NEED_NODES_MAX];
};

static struct ev_timer check;

unsigned int parts_count(const struct waiting_job *w)
{
	return w->parts ? w->parts->count : 0;
}

bool parts_are_missing(const struct waiting_job *w)
{
	return parts_count(w) + 1 < w->record->nodes;
}

bool parts_are_starting(const struct waiting_job *w)
{
	/* A job holds its parts only for a moment before it starts, unless a test pauses it. */
	return w->parts && (w->parts->grant.node ||
			    (!parts_are_missing(w) && TEST_NUMBER("queue/pause-with-parts", 0)));
}

bool parts_are_overdue(const struct waiting_job *w)
{
	return w->parts && clock_ms() >= w->parts->until_ms;
}

void parts_fill_request(const struct waiting_job *w, struct line_request *rq)
{
	rq->held = w->parts ? w->parts->nodes : NULL;
	rq->held_count = parts_count(w);
	rq->further_nodes = MAX(w->record->nodes, 1) - 1 - parts_count(w);
}

/* ------------------------------------------------------------------ the two rules */

static bool lists(const uint64_t *jobs, size_t count, uint64_t job)
{
	for (size_t i = 0; i < count; i++)
		if (jobs[i] == job)
			return true;
	return false;
}

static struct waiting_job *find_waiting_leader(const struct job *part)
{
	struct waiting_job *w = part->spec->queue ? waiting_find(part->spec->queue->leader) : NULL;

	return w && w->parts && lists(w->parts->jobs, w->parts->count, part->id) ? w : NULL;
}

static struct job *find_started_leader(const struct job *part)
{
	struct job *leader = jobs_find(part->d, part->spec->queue->leader);
	const Mosix__QueueOptions *q =
		leader && !job_has_ended(leader) ? leader->spec->queue : NULL;

	return q && lists(q->parts, q->n_parts, part->id) ? leader : NULL;
}

static bool is_claimed(const struct job *part)
{
	return find_waiting_leader(part) || find_started_leader(part);
}

static bool has_ending_leader(const struct job *part)
{
	const struct job *leader = find_started_leader(part);

	return leader && leader->spec->queue->is_ending;
}

static bool is_on_silent_node(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return !n || node_is_lost(n);
}

/* A job outlasts the same outage as one with a deputy, even if it is detached. */
static bool is_on_dead_node(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	/* A node that has returned keeps that mark until the next step of gossip. */
	return !n || (n->reported_lost && node_is_lost(n));
}

/* Returns a part of @j that has ended too early or @is_away, or 0. */
static uint64_t find_lost_part(const struct job *j, bool (*is_away)(const struct job *j))
{
	for (size_t i = 0; i < j->spec->queue->n_parts; i++) {
		const struct job *part = jobs_find(j->d, j->spec->queue->parts[i]);

		if (!part || job_has_ended(part) ? !j->spec->queue->is_ending : is_away(part))
			return j->spec->queue->parts[i];
	}
	return 0;
}

static bool is_broken(const struct job *j)
{
	if (!job_is_under_way(j) || (!j->spec->queue->leader && !j->spec->queue->n_parts))
		return false;
	return is_on_dead_node(j) || (!j->life.is_killed && !j->spec->queue->is_ending &&
				      find_lost_part(j, is_on_dead_node));
}

/* Only SIGKILL gives up a job on a dead node. A frozen job would take no signal. */
static void end_by_signal(struct job *j)
{
	if (job_is_frozen(j, LIFE_FROZEN_BY_USER))
		(void)job_freeze(j, false, NULL);
	(void)job_signal(j, SIGKILL, NULL);
}

/* Only a success is worth the wait for a silent node, which lasts until that counts as dead. */
static bool awaits_parts(const struct job *j, const Mosix__GuestExited *m)
{
	const Mosix__QueueOptions *q = j->spec->queue;

	if (m->lost || j->life.is_killed || job_has_ended(j) ||
	    (m->status && find_lost_part(j, is_on_silent_node)))
		return false;
	for (size_t i = 0; i < q->n_parts; i++) {
		const struct job *part = jobs_find(j->d, q->parts[i]);

		if (part && !job_has_ended(part) && nodes_find(j->d, part->copy.node))
			return true;
	}
	return false;
}

static void finish_delayed_ends(struct mosixd *d)
{
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!j->end.delayed || !j->spec->queue || !j->spec->queue->is_ending ||
		    awaits_parts(j, j->end.delayed))
			continue;
		FAIL_POINT("queue/parts-ended");
		job_retry_end(j);
	}
}

void parts_tick(struct mosixd *d)
{
	for (struct job *j = jobs_first(d), *next; j; j = next) {
		next = j->hh.next;
		if (!j->spec->queue || job_has_ended(j))
			continue;
		/* Unlike job_kill(), a signal lets the guest report what the part has lost. */
		if (is_broken(j) || (has_ending_leader(j) && !j->signals.count))
			end_by_signal(j);
		else if (j->spec->queue->leader && !j->life.is_killed && !is_claimed(j))
			job_kill(j, "its job no longer needs this part");
	}
	finish_delayed_ends(d);
}

static void on_check(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	parts_tick(t->data);
}

static void check_soon(struct mosixd *d)
{
	if (!check.data)
		timer_init(&check, on_check, d);
	timer_soon(d->loop, &check);
}

void parts_release(struct mosixd *d, struct waiting_job *w)
{
	if (!w->parts)
		return;
	w->overdue_holds += parts_are_overdue(w);
	asking_decline(d, &w->parts->grant);
	free(steal_ptr(w->parts));
	check_soon(d);
}

struct waiting_job *parts_on_job_recorded(const struct job *j)
{
	struct waiting_job *w = job_is_under_way(j) ? find_waiting_leader(j) : NULL;

	if (!w || w->parts->grant.node != j->copy.node)
		return NULL;
	w->parts->grant.node = 0;
	return w;
}

struct waiting_job *parts_on_job_ended(const struct job *j)
{
	if (j->spec->queue && (j->spec->queue->leader || j->spec->queue->n_parts))
		check_soon(j->d);
	return find_waiting_leader(j);
}

static void record_leader(struct job *j)
{
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot record the end of its parts", jobid_str(j->id).s);
}

bool parts_delay_end(struct job *j, const Mosix__GuestExited *m)
{
	if (!awaits_parts(j, m))
		return false;
	JOB_STEP(j, RUNS); /* home may have missed its start */
	j->spec->queue->has_is_ending = j->spec->queue->is_ending = true;
	record_leader(j);
	/* Its parts are frozen with it. */
	if (job_is_frozen(j, LIFE_FROZEN_BY_USER))
		(void)job_freeze(j, false, NULL);
	check_soon(j->d);
	return true;
}

void parts_on_job_signalled(struct job *j, uint32_t signal)
{
	if (signal == SIGKILL && j->spec->queue && j->spec->queue->is_ending)
		job_kill(j, "it got SIGKILL while it waited for its parts");
}

/* The job's record gets a failure before the part's gets the end, so that no crash loses it. */
static void on_part_ending(struct job *part)
{
	/* mosix-rshd may fail with the same status, but then without a reason. */
	const bool has_lost_writes =
		part->end.status == W_EXITCODE(LOST_WRITES_STATUS, 0) && *part->end.reason;
	const bool has_failed = part->end.lost || has_lost_writes;
	struct job *leader = find_started_leader(part);
	struct err e;

	if (leader && has_failed && !leader->spec->queue->part_failure) {
		err_set(&e, 0, "its part on %s is lost, perhaps with data that it had written: %s",
			node_title(part->d, part->copy.node), part->end.reason);
		leader->spec->queue->part_failure =
			strdup(part->end.lost ? e.text : part->end.reason);
		record_leader(leader);
	}
	/* These are the usual ends of a part, and no loss. */
	if ((has_ending_leader(part) && !has_failed) ||
	    (part->life.is_killed && !is_claimed(part))) {
		part->end.status = 0;
		part->end.lost = false;
		*part->end.reason = '\0';
	}
}

void parts_on_job_ending(struct job *j)
{
	const Mosix__QueueOptions *q = j->spec->queue;
	uint64_t lost;

	if (q && q->leader)
		on_part_ending(j);
	/* Its parts have not reported, so it is no success. */
	if (q && q->is_ending && j->life.is_killed && !j->end.status)
		j->end.status = SIGKILL;
	if (q && q->part_failure && !j->end.status && !j->end.lost) {
		if (*j->end.reason)
			deputy_send_notice(j, j->end.reason);
		j->end.status = W_EXITCODE(LOST_WRITES_STATUS, 0);
		snprintf(j->end.reason, sizeof(j->end.reason), "%s", q->part_failure);
		return;
	}
	if (!q || !q->n_parts || !j->end.status || j->life.is_killed || q->was_told_to_end ||
	    job_may_start_again(j))
		return;
	/* MPI may notice a dead node first, and fail. */
	lost = j->end.lost ? 0 : find_lost_part(j, is_on_silent_node);
	j->end.lost |= lost != 0;
	if (lost)
		snprintf(j->end.reason, sizeof(j->end.reason),
			 "its part %s on another node has ended, or that node is dead",
			 jobid_str(lost).s);
	else if (j->end.lost && is_on_dead_node(j))
		snprintf(j->end.reason, sizeof(j->end.reason), "%s, its first node, is dead",
			 node_title(j->d, j->copy.node));
}

/* ------------------------------------------------------------------ starts */

static int64_t hold_seconds(const struct waiting_job *w)
{
	return (int64_t)HOLD_SECONDS << MIN(w->overdue_holds, HOLD_DOUBLINGS);
}

static int begin_gathering(struct waiting_job *w)
{
	uint8_t key[KEY_BYTES];
	const int r = key_random(key, sizeof(key));

	w->parts = r < 0 ? NULL : calloc(1, sizeof(*w->parts));
	if (!w->parts)
		return r < 0 ? r : -ENOMEM;
	for (size_t i = 0; i < sizeof(key); i++)
		snprintf(w->parts->key + 2 * i, 3, "%02x", key[i]);
	w->parts->until_ms = clock_ms() + hold_seconds(w) * 1000;
	return 0;
}

/* Names each field that a part takes from its job. The result borrows from @from. */
static Mosix__JobSpec inherit(const Mosix__JobSpec *from)
{
	Mosix__JobSpec s = MOSIX__JOB_SPEC__INIT;

	s.has_uid = s.has_gid = s.has_home = s.has_user_is_listed = s.has_job = true;
	s.has_umask = s.has_nice = s.has_job_class = s.has_memory_hint = true;
	s.has_scratch = s.has_home_shm = s.has_any_cpu = s.has_tethered = s.has_home_numbers = true;
	s.name = from->name;
	s.uid = from->uid;
	s.gid = from->gid;
	s.home = from->home;
	s.groups = from->groups;
	s.n_groups = from->n_groups;
	s.user_is_listed = from->user_is_listed;
	s.session_groups = from->session_groups;
	s.n_session_groups = from->n_session_groups;
	s.rlimits = from->rlimits;
	s.n_rlimits = from->n_rlimits;
	s.umask = from->umask;
	s.nice = from->nice;
	s.scheduling = from->scheduling;
	s.job_class = from->job_class;
	s.memory_hint = from->memory_hint;
	s.scratch = from->scratch;
	s.home_shm = from->home_shm;
	s.any_cpu = from->any_cpu;
	s.tethered = from->tethered;
	s.home_numbers = from->home_numbers;
	return s;
}

/* Slurm's scripts stage each node's data in /tmp. One that works there needs home's. */
static bool has_own_tmp(const Mosix__JobSpec *job)
{
	_cleanup_free_ char *cwd = strndup((const char *)job->cwd.data, job->cwd.len);

	return job->queue->tasks && cwd && !path_is_within(cwd, "/tmp");
}

static Mosix__JobStart *make_request(const struct waiting_job *w)
{
	static const char program[] = LIBEXECDIR "/mosix-rshd";
	_cleanup_(msg_freep) Mosix__JobStart *own = waiting_request(w);
	ProtobufCBinaryData argv = {strlen(program), (uint8_t *)program};
	Mosix__StdioKind stdio[3] = {MOSIX__STDIO_KIND__STDIO_NULL, MOSIX__STDIO_KIND__STDIO_NULL,
				     MOSIX__STDIO_KIND__STDIO_NULL};
	Mosix__QueueOptions queue = waiting_options(w);
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	Mosix__JobSpec s;

	if (!own)
		return NULL;
	s = inherit(own->spec);
	if (has_own_tmp(own->spec))
		s.has_scratch_is_tmp = s.scratch_is_tmp = s.scratch = true;
	s.has_detach = s.has_resident = s.has_lock = s.has_user_placed = s.has_cwd = true;
	s.detach = s.resident = s.lock = s.user_placed = true;
	s.cwd = (ProtobufCBinaryData){1, (uint8_t *)"/"};
	s.argv = &argv;
	s.n_argv = 1;
	s.stdio = stdio;
	s.n_stdio = 3;
	/* This only tells the node when the room will be free. */
	s.has_time_limit = w->record->time_limit != 0;
	s.time_limit = (uint32_t)MIN(w->record->time_limit + hold_seconds(w), UINT32_MAX);
	queue.has_retries = queue.has_may_requeue = queue.has_array_job = false;
	queue.has_leader = true;
	queue.leader = w->record->job;
	s.queue = &queue;
	m.spec = &s;
	return msg_copy(&m.base);
}

int parts_add(struct mosixd *d, struct waiting_job *w, struct grant_ref grant, struct err *e)
{
	_cleanup_(msg_freep) Mosix__JobStart *m = make_request(w);
	const struct job_turn turn = {grant.node, grant.serial, 1};
	int r = w->parts ? 0 : begin_gathering(w);

	if (r < 0 || !m ||
	    variables_set_part(m->spec, nodes_find(d, grant.node), w->parts->key) < 0) {
		asking_decline(d, &grant);
		return err_sys(e, r < 0 ? r : -ENOMEM, "cannot describe a part of the job");
	}
	w->parts->grant = grant;
	r = job_admit_later(d, m->spec, e);
	if (r == 0)
		r = job_set_number(d, m->spec, e);
	if (r < 0)
		return r;
	w->parts->jobs[w->parts->count] = m->spec->job;
	w->parts->nodes[w->parts->count++] = grant.node;
	return job_start_granted(d, NULL, m, NULL, &turn, e);
}

int parts_describe(struct mosixd *d, const struct waiting_job *w, uint32_t node, Mosix__JobSpec *s)
{
	const struct node *nodes[NEED_NODES_MAX] = {nodes_find(d, node)};
	const struct held_parts *p = w->parts;

	if (!p)
		return variables_set_one_node(s, nodes[0]);
	s->queue->parts = calloc(p->count, sizeof(*s->queue->parts));
	if (!s->queue->parts)
		return -ENOMEM;
	for (uint32_t i = 0; i < p->count; i++) {
		s->queue->parts[s->queue->n_parts++] = p->jobs[i];
		nodes[i + 1] = nodes_find(d, p->nodes[i]);
		if (!nodes[i + 1])
			return -ENOMEM;
	}
	return variables_set_nodes(s, nodes, p->count + 1, p->key);
}
