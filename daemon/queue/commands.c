/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists, signals, holds and reorders waiting jobs; see commands.h. */
#include "daemon/queue/commands.h"

#include <errno.h>
#include <signal.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/signals.h"
#include "daemon/home/user_settings.h"
#include "daemon/queue/arrays.h"
#include "daemon/queue/deputies.h"
#include "daemon/queue/explain.h"
#include "daemon/queue/parked.h"
#include "daemon/queue/turns.h"
#include "daemon/queue/update.h"

#define PAGE_ROWS 4000
#define PAGE_BYTES (900u << 10) /* a forwarded reply holds 1 MiB */

static bool may_control(const struct requester *who, uint32_t owner)
{
	return !who->uid || who->uid == owner;
}

/* ------------------------------------------------------------------ ps */

struct page {
	Mosix__JobRow rows[PAGE_ROWS], *list[PAGE_ROWS];
	Mosix__QueueOptions options[PAGE_ROWS];
};

static void fill_row(Mosix__JobRow *row, const Mosix__WaitingJob *m)
{
	mosix__job_row__init(row);
	row->has_job = row->has_uid = row->has_home = row->has_started = row->has_cwd = true;
	row->job = m->job;
	row->uid = m->uid;
	row->home = jobid_home(m->job);
	row->state = (char *)(m->has_end_status ? "killed" : "waiting");
	row->name = m->name;
	row->command = m->command;
	row->cwd = m->cwd;
	row->started = m->submitted_ms / 1000;
	row->has_pid = m->deputy_pid != 0;
	row->pid = m->deputy_pid;
	row->has_frozen = row->frozen = m->held;
	row->has_memory_hint = m->memory_mib != 0;
	row->memory_hint = (uint64_t)m->memory_mib << 20;
	row->has_time_limit = m->time_limit != 0;
	row->time_limit = m->time_limit;
}

void queue_list(struct mosixd *d, const struct requester *who, bool all, uint64_t from)
{
	const struct client *asker = clients_find(d, who->client_serial);
	_cleanup_free_ struct page *p = malloc(sizeof(*p));
	const struct waiting_job *w = waiting_find(from);
	Mosix__Reply m = MOSIX__REPLY__INIT;
	size_t bytes = 0;

	if (!p) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	for (w = w ? w : waiting_first(); w; w = w->hh.next) {
		Mosix__JobRow *row;

		if (w->record->job < from || (!all && w->record->uid != who->uid) ||
		    !turns_is_waiting(d, w) || w->record->array_job)
			continue;
		if (m.n_jobs == PAGE_ROWS || bytes > PAGE_BYTES)
			break;
		row = p->list[m.n_jobs] = &p->rows[m.n_jobs];
		fill_row(row, w->record);
		row->has_pid &= !asker || !asker->inside; /* a family has its own PIDs */
		row->waits_for = (char *)explain_reason(d, w);
		row->queue = &p->options[m.n_jobs++];
		*row->queue = waiting_options(w);
		bytes += mosix__job_row__get_packed_size(row);
	}
	m.jobs = p->list;
	m.has_waiting_from = w != NULL;
	m.waiting_from = w ? w->record->job : 0;
	request_answer(d, who, &m);
}

void queue_announce(struct mosixd *d, const struct requester *who, bool all, Mosix__Reply *m)
{
	m->waiting_jobs = all ? waiting_count() : waiting_count_user(who->uid);
	m->hides_jobs |= m->waiting_jobs < waiting_count();
	for (const struct job *j = jobs_first(d); j && m->waiting_jobs; j = j->hh.next)
		if ((all || j->spec->uid == who->uid) && !j->end.returns && waiting_find(j->id) &&
		    !j->spec->queue->array_job)
			m->waiting_jobs--;
	m->has_waiting_jobs = m->has_waiting_from = m->waiting_jobs > 0;
	m->waiting_from = 1;
}

uint64_t queue_job_of_pid(const struct client *asker, const struct requester *who, pid_t pid)
{
	const struct waiting_job *w = asker ? deputies_find_job_for(asker, pid) : NULL;

	return w && may_control(who, w->record->uid) ? w->record->job : 0;
}

/* ------------------------------------------------------------------ one job */

static int hold(struct mosixd *d, struct waiting_job *w, uint32_t uid, bool on, struct err *e)
{
	Mosix__WaitingJob *m = w->record;

	if (!on && job_root_forbids(d, uid, m->held_by_root, "stopped the job", e))
		return -EPERM;
	m->has_held_by_root = m->held_by_root = on && (m->held_by_root || !uid);
	m->held = on;
	turns_update(d, w);
	return 0;
}

static bool asks_to_end(const Mosix__Request *m)
{
	return m->op == MOSIX__REQUEST_OP__OP_KILL &&
	       (m->signal == SIGHUP || m->signal == SIGINT || m->signal == SIGQUIT ||
		m->signal == SIGKILL || m->signal == SIGTERM);
}

static bool is_job_control(uint32_t signal)
{
	return signal >= SIGCONT && signal <= SIGTTOU;
}

/* Other signals are meant for the handlers of running tasks. */
static bool reaches_waiting_tasks(const Mosix__Request *m)
{
	return m->op != MOSIX__REQUEST_OP__OP_KILL ||
	       (!m->requeue && (asks_to_end(m) || is_job_control(m->signal)));
}

/* Does what the signal would do to a process without handlers. */
static int send_signal(struct mosixd *d, struct waiting_job *w, uint32_t uid, uint32_t signal,
		       struct err *e)
{
	if (signal < 1 || signal > 64)
		return err_set(e, -EINVAL, "There is no signal %u", signal);
	if (signal == SIGCHLD || signal == SIGURG || signal == SIGWINCH)
		return 0;
	if (is_job_control(signal))
		return hold(d, w, uid, signal != SIGCONT, e);
	turns_end(d, w, signal, "it was killed while it waited");
	return 0;
}

static int control_waiting(struct mosixd *d, struct waiting_job *w, uint32_t uid,
			   const Mosix__Request *m, struct err *e)
{
	if (m->op == MOSIX__REQUEST_OP__OP_KILL &&
	    (m->requeue || (w->array && !reaches_waiting_tasks(m))))
		return 0;
	if (m->op == MOSIX__REQUEST_OP__OP_KILL)
		return send_signal(d, w, uid, m->signal, e);
	if (m->op == MOSIX__REQUEST_OP__OP_FREEZE || m->op == MOSIX__REQUEST_OP__OP_PARK ||
	    m->op == MOSIX__REQUEST_OP__OP_CONTINUE)
		return hold(d, w, uid, m->op != MOSIX__REQUEST_OP__OP_CONTINUE, e);
	return err_set(e, -EAGAIN, "job %s is still waiting in the queue (see mosixctl explain)",
		       jobid_str(w->record->job).s);
}

/* Returns true if no task is left that still needs the signal. */
static bool signal_waiting_tasks(struct mosixd *d, struct waiting_job *w, uint32_t uid,
				 uint32_t signal)
{
	const Mosix__Request as_kill = {.op = MOSIX__REQUEST_OP__OP_KILL, .signal = signal};
	bool reached_all = true;

	if (!reaches_waiting_tasks(&as_kill) || send_signal(d, w, uid, signal, NULL) < 0)
		return false;
	for (size_t i = 0; i < w->array->open_count; i++) {
		struct waiting_job *task = waiting_find(w->record->job + 1 + w->array->open[i]);

		if (!task || !turns_is_waiting(d, task) ||
		    send_signal(d, task, uid, signal, NULL) < 0)
			reached_all = false;
	}
	arrays_review(d);
	return reached_all;
}

void queue_signal_waiting(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	_cleanup_free_ uint64_t *done = calloc(m->n_targets + 1, sizeof(*done));
	const struct client *asker = clients_find(d, who->client_serial);
	Mosix__Reply reply = MOSIX__REPLY__INIT;

	for (size_t i = 0; done && i < m->n_targets; i++) {
		uint64_t job = m->targets[i];
		struct waiting_job *w;

		if (job <= INT32_MAX)
			job = queue_job_of_pid(asker, who, (pid_t)job);
		w = waiting_find(job);
		if (w && w->array && may_control(who, w->record->uid)) {
			if (signal_waiting_tasks(d, w, who->uid, m->signal))
				done[reply.n_targets++] = m->targets[i];
		} else if (w && turns_is_waiting(d, w) && may_control(who, w->record->uid) &&
			   send_signal(d, w, who->uid, m->signal, NULL) == 0) {
			done[reply.n_targets++] = m->targets[i];
		}
	}
	reply.targets = done;
	request_answer(d, who, &reply);
}

unsigned int queue_end_user(struct mosixd *d, uint32_t uid)
{
	unsigned int count = 0;

	for (struct waiting_job *w = waiting_first(); w; w = w->hh.next) {
		if (w->record->uid != uid || !turns_is_waiting(d, w))
			continue;
		count++;
		if (w->record->skips_on_end)
			continue;
		w->record->has_skips_on_end = w->record->skips_on_end = true;
		turns_end(d, w, SIGKILL, "root has ended all jobs of its user");
	}
	(void)waiting_hurry();
	arrays_review(d);
	return count;
}

void queue_pass_to_tasks(struct mosixd *d, const struct requester *who, uint64_t job,
			 const Mosix__Request *m, job_request_fn *handle)
{
	const struct requester silent = {.uid = who->uid};
	const struct waiting_job *w = waiting_find(job);

	if (!w || !w->array || !may_control(who, w->record->uid) ||
	    (m->op != MOSIX__REQUEST_OP__OP_KILL && m->op != MOSIX__REQUEST_OP__OP_FREEZE &&
	     m->op != MOSIX__REQUEST_OP__OP_CONTINUE && m->op != MOSIX__REQUEST_OP__OP_PARK))
		return;
	/* A task that ends takes the place of the last one in the list. */
	for (size_t i = w->array->open_count; i-- > 0;) {
		const uint64_t task = job + 1 + w->array->open[i];
		const struct waiting_job *t = waiting_find(task);

		if (t && turns_is_waiting(d, t) ? reaches_waiting_tasks(m) : !m->only_waiting)
			handle(d, &silent, task, m);
	}
	arrays_review(d);
}

/* Answers for a task that has yet to become a job of the array @w. */
static void answer_for_task(struct mosixd *d, const struct requester *who, struct waiting_job *w,
			    uint64_t job, const Mosix__Request *m)
{
	struct err e;
	int r = err_set(&e, -EAGAIN, "job %s is a task that still waits in the array %s",
			jobid_str(job).s, jobid_str(w->record->job).s);

	if (m->op == MOSIX__REQUEST_OP__OP_EXPLAIN) {
		explain_waiting(d, who, w);
		return;
	}
	if (asks_to_end(m) && !m->requeue)
		r = arrays_skip_task(d, w, job, m->signal, &e);
	if (r < 0)
		request_fail(d, who, -r, "%s", e.text);
	else
		request_done(d, who, NULL);
}

/* Notes that the job shall not be tried again, or else that it shall wait again. */
static void note_order_to_end(struct job *j, const Mosix__Request *m)
{
	Mosix__QueueOptions *q = j->spec->queue;

	q->has_requeues = q->requeues = m->requeue;
	q->has_was_told_to_end = q->was_told_to_end = true;
	q->retries = q->tries;
	if (m->grace && !q->has_kill_at) {
		q->has_kill_at = true;
		q->kill_at = (uint64_t)time(NULL) + m->grace;
	}
}

bool queue_answer(struct mosixd *d, const struct requester *who, uint64_t job,
		  const Mosix__Request *m)
{
	struct waiting_job *w = waiting_find(job);
	const bool waits = w && turns_is_waiting(d, w);
	struct job *j = waits ? NULL : jobs_find(d, job);
	struct waiting_job *array = w || j ? NULL : waiting_array_before(job);
	struct err e;
	int r = 0;

	if (array && may_control(who, array->record->uid)) {
		answer_for_task(d, who, array, job, m);
		return true;
	}
	if ((!waits && (!j || job_has_ended(j))) ||
	    !may_control(who, waits ? w->record->uid : j->spec->uid))
		return false;
	if (m->only_output && waits && w->array) {
		request_fail(d, who, EINVAL,
			     "job %s is an array; name one of its tasks, like %s_%u",
			     jobid_str(job).s, jobid_str(job).s, w->record->task_ranges[0]);
		return true;
	}
	if (m->op == MOSIX__REQUEST_OP__OP_EXPLAIN && (waits || job_is_parked(j))) {
		if (waits)
			explain_waiting(d, who, w);
		else
			explain_parked(j, who);
		return true;
	}
	if (j && m->requeue && (!w || !w->record->may_requeue)) {
		request_fail(d, who, EINVAL, "job %s cannot go back into the queue",
			     jobid_str(job).s);
		return true;
	}
	if (j && j->spec->queue && asks_to_end(m))
		note_order_to_end(j, m);
	if (m->op == MOSIX__REQUEST_OP__OP_UPDATE)
		r = queue_update(d, w, j, who->uid, m, &e);
	else if (waits)
		r = control_waiting(d, w, who->uid, m, &e);
	else if (w && job_is_starting(j) && asks_to_end(m))
		job_kill(j, "it got a signal during its start");
	else if (j && m->grace && asks_to_end(m))
		r = job_terminate_all(j, &e);
	else
		return false;
	if (r < 0)
		request_fail(d, who, -r, "%s", e.text);
	else
		request_done(d, who, NULL);
	return true;
}
