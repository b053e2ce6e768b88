/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes the states of waiting jobs, and starts and ends them; see turns.h. */
#include "daemon/queue/turns.h"

#include <errno.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/admission.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/need.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/ended/survivors.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/start/job_admission.h"
#include "daemon/home/start/queued_start.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start.h"
#include "daemon/queue/cpu_choice.h"
#include "daemon/queue/dependencies.h"
#include "daemon/queue/deputies.h"
#include "daemon/queue/parts.h"
#include "daemon/queue/variables.h"
#include "job/container/job_spec.h"

#define CALL_SECONDS 5.0 /* for which a stopped deputy may block its room */
#define FAILED_STARTS_MAX TEST_NUMBER("queue/failed-starts", 12)
#define FIRST_REST_SECONDS 0.25
#define SHORTAGE_SECONDS 5.0
#define LOSSES_MAX 5 /* the job itself may be killing its nodes */
#define ENDS_PER_TURN 32
#define ENDS_UNDER_WAY_MAX 256
#define BOOT_USEC INT64_C(600000000)
/* The record on disk may lack the generations of the last try. */
#define GENERATION_LEAP 100000u

static struct mosixd *daemon_state; /* for the timers */
static bool has_users;              /* one has submitted a job, or the boot is over */
static bool has_barred;             /* a job may have is_barred */
static unsigned int listed;         /* jobs that users see as waiting */
static struct waiting_job *doomed;
static unsigned int ends_under_way; /* of doomed jobs whose records are not on disk yet */
static struct ev_timer ending;

/* ------------------------------------------------------------------ states */

static bool is_listed(const struct waiting_job *w)
{
	return life_has(&w->life, LIFE_WAITS);
}

static bool is_doomed(const struct waiting_job *w)
{
	return w->record->has_end_status && (!w->array || w->array->is_over);
}

static bool is_held_up(const struct waiting_job *w)
{
	const Mosix__WaitingJob *m = w->record;

	return m->held || m->n_after || w->is_barred || (m->deputy_pid && !deputies_client(w));
}

static uint32_t facts_of(const struct waiting_job *w)
{
	const Mosix__WaitingJob *m = w->record;
	const bool is_hindered = is_held_up(w) || w->array || parts_are_starting(w);

	return (is_doomed(w) ? LIFE_IF_DOOMED : 0) | (is_hindered ? LIFE_IF_HINDERED : 0) |
	       (m->deputy_pid ? LIFE_IF_HAS_DEPUTY : 0);
}

static void rest(struct mosixd *d, struct waiting_job *w, double seconds);

static void line_up(struct mosixd *d, struct waiting_job *w)
{
	const Mosix__WaitingJob *m = w->record;
	struct line_request rq = {.job = m->job,
				  .need = waiting_need(w),
				  .since_ms = asking_time_ms(m->submitted_ms),
				  .needs_home_cpu = cpu_choice_avoids_lesser(m),
				  .allowed = m->n_allowed ? m->allowed : NULL,
				  .allowed_count = (uint32_t)m->n_allowed};

	parts_fill_request(w, &rq);
	w->needs_home_cpu = rq.needs_home_cpu;
	w->in_line = asking_add(d, &rq);
	if (!w->in_line)
		rest(d, w, FIRST_REST_SECONDS);
}

static void plan_end(struct mosixd *d, struct waiting_job *w)
{
	/* A job with a deputy needs no disk for its end, and its user is waiting. */
	if (w->record->deputy_pid)
		DL_PREPEND(doomed, w);
	else
		DL_APPEND(doomed, w);
	timer_soon(d->loop, &ending);
}

/* Gives @event to the table, and sets up the new state. Returns false if it does not apply. */
static bool step(struct mosixd *d, struct waiting_job *w, enum life_event event)
{
	const struct life before = w->life;

	if (!life_step(&w->life, event, facts_of(w)))
		return false;
	w->in_line = asking_remove(d, w->in_line);
	ev_timer_stop(d->loop, &w->timer);
	if (w->life.state != LIFE_CALLED && w->life.state != LIFE_TRYING)
		asking_decline(d, &w->grant);
	if (w->life.state != LIFE_QUEUED && w->life.state != LIFE_CALLED &&
	    w->life.state != LIFE_TRYING && (w->life.state != LIFE_BLOCKED || is_held_up(w)))
		parts_release(d, w);
	if (before.state == LIFE_DOOMED)
		DL_DELETE(doomed, w);
	listed += is_listed(w);
	listed -= life_has(&before, LIFE_WAITS);
	if (w->life.state == LIFE_DOOMED)
		plan_end(d, w);
	else if (w->life.state == LIFE_QUEUED)
		line_up(d, w);
	return true;
}

static void rest(struct mosixd *d, struct waiting_job *w, double seconds)
{
	if (step(d, w, LIFE_ON_SETBACK))
		timer_restart(d->loop, &w->timer, seconds, 0.0);
}

static void set_problem(struct waiting_job *w, const char *text)
{
	free(w->problem);
	w->problem = strdup(text);
}

void turns_update(struct mosixd *d, struct waiting_job *w)
{
	waiting_save(w);
	step(d, w, LIFE_ON_CHANGED);
}

static void review_barred(struct mosixd *d)
{
	has_barred = false;
	for (struct waiting_job *w = waiting_first(); w; w = w->hh.next) {
		const bool needs_account = w->user_is_listed || d->config.conf.strict_users;

		if (!w->is_barred)
			continue;
		w->is_barred = admission_check(d, w->record->uid, needs_account, NULL) < 0;
		has_barred |= w->is_barred;
		if (!w->is_barred)
			step(d, w, LIFE_ON_CHANGED);
	}
}

static void give_up_parts(struct mosixd *d, struct waiting_job *w, double seconds)
{
	w->in_line = asking_remove(d, w->in_line);
	parts_release(d, w);
	step(d, w, LIFE_ON_CHANGED);
	rest(d, w, seconds);
}

/* A drain waits for resident jobs, but need not wait for a job that has yet to start. */
static bool is_leaving(struct node *n)
{
	struct node_facts facts;

	return !node_is_reachable(n) ||
	       (balancer_node_facts(n, &facts) && facts.flags & NODE_DRAINING);
}

/* A job that never ends may be in the way of the last nodes, or one of them may be down. */
static void review_parts(struct mosixd *d)
{
	for (const struct job *j = jobs_first(d); j; j = j->hh.next) {
		struct waiting_job *w =
			j->spec->queue ? waiting_find(j->spec->queue->leader) : NULL;

		if (!w || !parts_count(w) || j->life.is_killed || w->life.state == LIFE_TRYING)
			continue;
		if (parts_are_overdue(w) || is_leaving(nodes_find(d, j->copy.node)) ||
		    (w->in_line && !asking_explain(w->in_line).node))
			give_up_parts(d, w, SHORTAGE_SECONDS);
	}
}

void turns_tick(struct mosixd *d)
{
	review_parts(d);
	if (has_barred)
		review_barred(d);
	if (!cpu_choice_update(d))
		return;
	for (struct waiting_job *w = waiting_first(); w; w = w->hh.next)
		if (w->life.state == LIFE_QUEUED &&
		    w->needs_home_cpu != cpu_choice_avoids_lesser(w->record))
			step(d, w, LIFE_ON_CHANGED);
}

void turns_forget(struct mosixd *d, struct waiting_job *w)
{
	step(d, w, LIFE_ON_FORGET);
	dependencies_remove(w);
	deputies_remove(w);
	waiting_remove(w);
}

bool turns_is_waiting(struct mosixd *d, const struct waiting_job *w)
{
	const struct job *j = w->life.state == LIFE_TRYING ? jobs_find(d, w->record->job) : NULL;

	return is_listed(w) || (j && j->end.returns);
}

unsigned int turns_count(void)
{
	return listed;
}

/* ------------------------------------------------------------------ ends */

/* Stands in for a request that cannot be read, so that its user still learns of the end. */
static Mosix__JobSpec *make_bare_spec(const struct waiting_job *w)
{
	const Mosix__WaitingJob *m = w->record;
	Mosix__QueueOptions options = waiting_options(w);
	Mosix__JobSpec s = MOSIX__JOB_SPEC__INIT;

	s.queue = &options;
	s.has_job = s.has_uid = s.has_detach = true;
	s.job = m->job;
	s.uid = m->uid;
	s.detach = !m->deputy_pid;
	s.name = m->name;
	return msg_copy(&s.base);
}

/* Frees @w through turns_on_job_ended(), unless memory runs out. */
static int end_now(struct mosixd *d, struct waiting_job *w)
{
	_cleanup_(msg_freep) Mosix__JobStart *m = waiting_request(w);
	Mosix__JobSpec *spec = m ? steal_ptr(m->spec) : make_bare_spec(w);
	int r = -ENOMEM;

	ends_under_way++;
	if (spec && w->record->skips_on_end)
		free(steal_ptr(spec->on_end));
	if (spec)
		r = job_end_unstarted(d, deputies_client(w), spec, w->record->end_status,
				      w->record->end_reason);
	ends_under_way -= r < 0;
	return r;
}

/* Ends a few jobs at a time, so that a mass of them fills neither the table of jobs nor /run. */
static void end_doomed(struct ev_loop *loop, struct ev_timer *timer, int revents)
{
	for (int i = 0; doomed; i++) {
		if (ends_under_way >= ENDS_UNDER_WAY_MAX && !doomed->record->deputy_pid)
			return;
		if (i == ENDS_PER_TURN || end_now(daemon_state, doomed) < 0) {
			timer_restart(loop, timer, i == ENDS_PER_TURN ? 0.0 : SHORTAGE_SECONDS,
				      0.0);
			return;
		}
	}
}

static void doom(struct mosixd *d, struct waiting_job *w, uint32_t status, const char *why)
{
	if (!w->record->has_end_status) {
		w->record->has_end_status = true;
		w->record->end_status = status;
		w->record->end_reason = strdup(why ? why : "");
	}
	if (is_doomed(w))
		step(d, w, LIFE_ON_DOOM);
}

void turns_end(struct mosixd *d, struct waiting_job *w, uint32_t status, const char *why)
{
	doom(d, w, status, why);
	waiting_save(w);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *timer, int revents)
{
	struct waiting_job *w = timer->data;

	if (w->life.state == LIFE_CALLED)
		deputies_attach(w, NULL);
	step(daemon_state, w, LIFE_ON_TIMER);
}

static void on_deputy_died(struct mosixd *d, struct waiting_job *w)
{
	turns_end(d, w, SIGKILL, "its mosix-run ended while it waited");
}

/* ------------------------------------------------------------------ --after */

enum job_outcome turns_known_outcome(struct mosixd *d, uint64_t job, uint32_t uid)
{
	const struct waiting_job *w = waiting_find(job);
	const struct job *j = jobs_find(d, job);
	int r;

	if ((w && uid && uid != w->record->uid) || (j && uid && uid != j->spec->uid))
		return OUTCOME_UNKNOWN;
	if (j && job_has_result(j) && !j->end.returns)
		return j->end.status || j->end.lost ? OUTCOME_FAILURE : OUTCOME_SUCCESS;
	if (j || (w && w->life.state != LIFE_SUBMITTED))
		return OUTCOME_OPEN;
	r = ended_jobs_outcome(d, job, uid);
	if (r < 0)
		return OUTCOME_UNKNOWN;
	return r ? OUTCOME_SUCCESS : OUTCOME_FAILURE;
}

enum job_outcome turns_outcome(struct mosixd *d, uint64_t job, uint32_t uid)
{
	const enum job_outcome outcome = turns_known_outcome(d, job, uid);
	const struct waiting_job *array =
		outcome == OUTCOME_UNKNOWN ? waiting_array_before(job) : NULL;

	return array && (!uid || uid == array->record->uid) ? OUTCOME_OPEN : outcome;
}

/* Removes @job from the list. Returns true if it was there. */
static bool strike(uint64_t *list, size_t *count, uint64_t job)
{
	const size_t before = *count;

	*count = 0;
	for (size_t i = 0; i < before; i++)
		if (list[i] != job)
			list[(*count)++] = list[i];
	return *count != before;
}

void turns_tell_dependants(struct mosixd *d, uint64_t job)
{
	const enum job_outcome outcome = turns_outcome(d, job, 0);
	bool was_awaited = false;
	struct waiting_job *w;
	struct err e;

	while (outcome != OUTCOME_OPEN && (w = dependencies_take(job))) {
		Mosix__WaitingJob *m = w->record;

		if (!strike(m->after_any, &m->n_after_any, job) && outcome != OUTCOME_SUCCESS) {
			err_set(&e, 0, "it did not run, because job %s %s", jobid_str(job).s,
				outcome == OUTCOME_FAILURE ? "has failed"
							   : "has ended with an unknown status");
			dependencies_remove(w);
			doom(d, w, EXIT_FAILED << 8, e.text); /* as the next daemon would */
			continue;
		}
		(void)strike(m->after, &m->n_after, job);
		if (outcome == OUTCOME_SUCCESS)
			was_awaited = true;
		else
			waiting_save(w);
		step(d, w, LIFE_ON_CHANGED);
	}
	if (was_awaited)
		waiting_save_success(job);
}

/* ------------------------------------------------------------------ new and recovered jobs */

int turns_watch(struct mosixd *d, struct waiting_job *w)
{
	Mosix__WaitingJob *m = w->record;
	size_t kept = 0;
	int r;

	timer_init(&w->timer, on_timer, w);
	if (m->n_after)
		qsort(m->after, m->n_after, sizeof(*m->after), jobid_compare);
	for (size_t i = 0; i < m->n_after; i++)
		if ((!kept || m->after[i] != m->after[kept - 1]) &&
		    turns_outcome(d, m->after[i], 0) != OUTCOME_SUCCESS)
			m->after[kept++] = m->after[i];
	if (kept != m->n_after) {
		m->n_after = kept;
		waiting_save(w);
	}
	r = dependencies_add(w);
	for (size_t i = kept; i-- > 0;)
		turns_tell_dependants(d, m->after[i]);
	return r == 0 && m->deputy_pid ? deputies_add(d, w, on_deputy_died) : r;
}

void turns_accept(struct mosixd *d, struct waiting_job *w)
{
	has_users |= !w->record->array_job;
	step(d, w, LIFE_ON_ACCEPTED);
}

/* A job names only lower numbers in --after, so those have their states already. */
static void recover(struct mosixd *d, struct waiting_job *w)
{
	const enum job_outcome outcome = turns_known_outcome(d, w->record->job, 0);
	struct job *j = jobs_find(d, w->record->job);
	int r;

	/* A power cut may have left an entry from before the start. */
	if (j)
		w->record->n_after = 0;
	r = turns_watch(d, w);
	if (outcome == OUTCOME_SUCCESS || outcome == OUTCOME_FAILURE ||
	    ended_jobs_has(d, w->record->job)) {
		turns_forget(d, w);
		return;
	}
	if (r == -ESRCH)
		on_deputy_died(d, w);
	else if (r < 0)
		turns_end(d, w, EXIT_FAILED << 8, strerror(-r));
	if (w->record->gen)
		w->record->gen += GENERATION_LEAP;
	if (j) {
		step(d, w, LIFE_ON_TRY_FOUND);
		turns_on_job_recorded(j);
		return;
	}
	step(d, w, LIFE_ON_ACCEPTED);
}

/* A task may start before the disk has its entry, without which it would get no further try. */
static void add_missing_task(const struct job *j)
{
	const Mosix__QueueOptions *q = j->spec->queue;
	const struct waiting_job *w = q && !waiting_find(j->id) ? waiting_find(q->array_job) : NULL;
	const uint64_t position = w ? j->id - q->array_job - 1 : 0;
	struct waiting_job *task;

	if (!w || !w->array || position >= w->array->count)
		return;
	task = waiting_add_task(w, (uint32_t)position);
	if (!task)
		abort();
	task->record->retries = q->retries;
	task->record->tries = q->tries;
	task->record->gen = j->copy.gen + 1;
	waiting_save(task);
}

void turns_recover(struct mosixd *d)
{
	daemon_state = d;
	timer_init(&ending, end_doomed, NULL);
	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		add_missing_task(j);
	for (struct waiting_job *w = waiting_first(), *next; w; w = next) {
		next = w->hh.next;
		recover(d, w);
	}
	has_users = d->was_running;
}

/* ------------------------------------------------------------------ starts */

int turns_check_home(struct mosixd *d, struct err *e)
{
	if (waiting_disk_error() < 0)
		return err_sys(e, waiting_disk_error(), "mosixd cannot write " QUEUE_FILE);
	if (d->admin.goes_down)
		return err_set(e, -EAGAIN, "the job's home shuts down");
	/* systemd removes this file once the users' directories are mounted. */
	if (!has_users && clock_usec() - d->started_usec < BOOT_USEC &&
	    access("/run/nologin", F_OK) == 0)
		return err_set(e, -EAGAIN, "the job's home is still booting (see /run/nologin)");
	return 0;
}

/* The deputy could ask for more than it has waited for. */
static int bind_request(const struct waiting_job *w, Mosix__JobSpec *s, struct err *e)
{
	const Mosix__QueueOptions options = waiting_options(w);
	const struct need granted = waiting_need(w);
	struct need asked;

	s->job = w->record->job;
	if (!waiting_adapt(w, s))
		return err_sys(e, -ENOMEM, "cannot describe the job");
	asked = need_of_spec(s);
	if (memcmp(&asked, &granted, sizeof(asked)) != 0 ||
	    ((options.gpus || options.nodes > 1) && !s->resident) ||
	    (s->home_only && w->grant.node != s->home))
		return err_set(e, -EINVAL, "the job has changed while it waited");
	return 0;
}

/* Makes a try of a job in LIFE_TRYING. @c is its deputy or NULL, and @m NULL if unreadable. */
static int make_try(struct mosixd *d, struct waiting_job *w, struct client *c, Mosix__JobStart *m,
		    int *bundle, struct err *e)
{
	const struct job_turn turn = {w->grant.node, w->grant.serial, ++w->record->gen};

	if (!m)
		return err_set(e, -EBADMSG, "its record in " QUEUE_FILE " cannot be read");
	if (parts_are_missing(w))
		return err_set(e, -EAGAIN, "it has lost one of its nodes");
	if (c && bind_request(w, m->spec, e) < 0)
		return -EINVAL;
	if (variables_set(m->spec) < 0 || parts_describe(d, w, turn.node, m->spec) < 0)
		return err_sys(e, -ENOMEM, "cannot describe the job");
	return job_start_granted(d, c, m, bundle, &turn, e);
}

/* The job leaves the line, so that it takes no further grant from other users. */
static void bar(struct mosixd *d, struct waiting_job *w, bool user_is_listed, const char *why)
{
	has_barred = w->is_barred = true;
	w->user_is_listed = user_is_listed;
	set_problem(w, why);
	rest(d, w, 0);
}

/* May free @w. */
static void start(struct mosixd *d, struct waiting_job *w, struct client *c, Mosix__JobStart *m,
		  int *bundle)
{
	const uint32_t node = w->grant.node;
	/* The queue does not know which nodes take a resident job, or one with home's /dev/shm. */
	const bool fits_home = m && (m->spec->home_shm || m->spec->resident) &&
			       node != d->config.self && job_spec_allows(m->spec, d->config.self);
	struct err e;
	int r;

	if (m && !c && job_admit_later(d, m->spec, &e) < 0) {
		bar(d, w, m->spec->user_is_listed, e.text);
		return;
	}
	r = make_try(d, w, c, m, bundle, &e);
	if (r == 0)
		return;
	set_problem(w, e.text);
	rest(d, w, SHORTAGE_SECONDS);
	if (r == -EAGAIN || r == -ENOMEM || (r == -ENOTSUP && fits_home)) {
		asking_pause(d, node, w->record->uid);
		deputy_send_waits(c, w->record->job, 0, false);
	} else {
		turns_end(d, w, EXIT_FAILED << 8, e.text);
	}
}

/* The job gives up its other parts too, and fails if that happens too often. */
static void fail_part(struct mosixd *d, struct waiting_job *w, uint32_t node, const char *why)
{
	set_problem(w, why);
	asking_pause(d, node, w->record->uid);
	if (++w->failed_starts < FAILED_STARTS_MAX)
		give_up_parts(d, w, FIRST_REST_SECONDS * (1u << w->failed_starts));
	else
		turns_end(d, w, EXIT_FAILED << 8, why);
}

static void add_part(struct mosixd *d, struct waiting_job *w, struct grant_ref grant)
{
	struct err e;

	w->in_line = asking_remove(d, w->in_line);
	if (parts_add(d, w, grant, &e) < 0)
		fail_part(d, w, grant.node, e.text);
	else
		step(d, w, LIFE_ON_CHANGED);
}

void turns_on_granted(struct mosixd *d, struct waiting_job *w, struct grant_ref grant)
{
	_cleanup_(msg_freep) Mosix__JobStart *m = NULL;

	if (turns_check_home(d, NULL) < 0 || jobs_check_room(d, w->record->uid, NULL) < 0) {
		asking_pause(d, grant.node, w->record->uid);
		asking_decline(d, &grant);
		return;
	}
	FAIL_POINT("queue/granted");
	if (parts_are_missing(w)) {
		add_part(d, w, grant);
		return;
	}
	w->grant = grant;
	step(d, w, LIFE_ON_GRANTED);
	if (w->life.state == LIFE_CALLED) {
		timer_restart(d->loop, &w->timer, CALL_SECONDS, 0.0);
		deputy_send_waits(deputies_client(w), w->record->job, 0, true);
	} else if (w->life.state == LIFE_TRYING) {
		m = waiting_request(w);
		start(d, w, NULL, m, NULL);
	}
}

bool turns_bar_deputy(struct waiting_job *w, struct client *c)
{
	struct err e;

	if (admission_check(c->d, c->uid, c->d->config.conf.strict_users, &e) == 0)
		return false;
	deputies_attach(w, c);
	if (step(c->d, w, LIFE_ON_DEPUTY_ASKS) && w->life.state == LIFE_TRYING)
		bar(c->d, w, false, e.text);
	deputy_send_waits(c, w->record->job, 0, false);
	return true;
}

void turns_on_deputy(struct waiting_job *w, struct client *c, Mosix__JobStart *m, int *bundle)
{
	deputies_attach(w, c);
	if (step(c->d, w, LIFE_ON_DEPUTY_ASKS) && w->life.state == LIFE_TRYING)
		start(c->d, w, c, m, bundle);
	else
		deputy_send_waits(c, w->record->job, 0, false);
}

/* ------------------------------------------------------------------ the life of the struct job */

static struct waiting_job *find_started(const struct job *j)
{
	struct waiting_job *w = j->spec && j->spec->queue ? waiting_find(j->id) : NULL;

	return w && w->life.state == LIFE_TRYING ? w : NULL;
}

void turns_on_job_recorded(struct job *j)
{
	struct waiting_job *w = find_started(j), *leader = parts_on_job_recorded(j);

	if (leader)
		step(j->d, leader, LIFE_ON_CHANGED);
	if (!w || !job_is_under_way(j))
		return;
	parts_release(j->d, w);
	if (w->grant.node == j->copy.node) {
		const int64_t waited_ms = clock_ms() - asking_time_ms(w->record->submitted_ms);

		histogram_add(&j->d->counters.queue_wait, (double)waited_ms / 1000);
		w->grant.node = 0;
	}
	asking_decline(j->d, &w->grant);
	w->failed_starts = 0;
	free(steal_ptr(w->problem));
	if (!job_spec_has_retries(j->spec) && !w->record->may_requeue) {
		turns_forget(j->d, w);
	} else if (w->record->tries <= j->spec->queue->tries) {
		w->record->tries = j->spec->queue->tries + 1;
		waiting_save(w);
	}
}

static bool is_requeued_for_loss(const struct waiting_job *w, const struct job *j)
{
	const Mosix__QueueOptions *q = j->spec->queue;

	return j->end.lost && w->record->may_requeue && !q->was_told_to_end &&
	       q->tries < LOSSES_MAX;
}

/* A new start would replace the checkpoint of a job that has timed out, or has run to its end. */
static bool needs_retry(const struct job *j)
{
	const bool has_finished = survivor_doubt(j) && recovery_has_checkpoint(j);

	return (j->end.status || j->end.lost) && job_spec_has_retries(j->spec) &&
	       !((j->queued.timed_out || has_finished) && j->spec->checkpoint_every);
}

void turns_on_job_ending(struct job *j)
{
	struct waiting_job *w = find_started(j);

	if (!w || j->life.is_killed)
		return;
	if (job_may_start_again(j)) {
		w->failed_starts += j->end.never_ran != NEVER_RAN_FOR_HOME;
		j->end.returns = w->failed_starts < FAILED_STARTS_MAX;
		asking_pause(j->d, w->grant.node, j->spec->uid);
		set_problem(w, j->end.reason);
	} else if (j->spec->queue->requeues || is_requeued_for_loss(w, j)) {
		j->end.returns = true;
		w->record->retries++;
	} else if (needs_retry(j)) {
		j->end.returns = true;
		w->record->tries = j->spec->queue->tries + 1;
		j->d->counters.retries++;
	}
	asking_decline(j->d, &w->grant);
	if (!j->end.returns)
		return;
	log_info("Job %s goes back into the queue", jobid_str(j->id).s);
	w->record->gen = j->copy.gen ? j->copy.gen + 1 : w->record->gen + GENERATION_LEAP;
	waiting_save(w);
	deputies_attach(w, j->client);
}

void turns_on_job_ended(struct job *j)
{
	struct waiting_job *w = waiting_find(j->id), *leader = parts_on_job_ended(j);

	if (leader && leader->life.state != LIFE_TRYING)
		fail_part(j->d, leader, j->copy.node,
			  *j->end.reason ? j->end.reason : "a part of it has ended");
	/* While the daemon starts, turns_recover() will find the end. */
	if (j->end.returns || !daemon_state)
		return;
	if (w)
		turns_forget(j->d, w);
	turns_tell_dependants(j->d, j->id);
}

void turns_on_job_dropped(struct job *j)
{
	struct waiting_job *w = j->end.returns && !j->d->stopping ? find_started(j) : NULL;

	if (w)
		rest(j->d, w,
		     w->record->has_end_status ? 0 : FIRST_REST_SECONDS * (1u << w->failed_starts));
	if (ends_under_way && !j->start_node) {
		ends_under_way--;
		timer_soon(j->d->loop, &ending);
	}
}
