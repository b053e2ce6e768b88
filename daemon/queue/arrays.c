/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the tasks of arrays into jobs, and counts their ends; see arrays.h. */
#include "daemon/queue/arrays.h"

#include <errno.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/jobs.h"
#include "daemon/queue/turns.h"
#include "policy/queue/task_ranges.h"

#define OPEN_MAX TEST_NUMBER("queue/open-tasks", 4096)
#define ENDS_PER_TURN TEST_NUMBER("queue/unborn-ends", 4096) /* for all killed arrays together */

static struct ev_timer review;

static uint64_t job_at(const struct task_array *a, uint32_t position)
{
	return a->job->record->job + 1 + position;
}

static void pass_task(struct task_array *a)
{
	a->skipped_ahead -= waiting_is_skipped(a, a->job->record->next_task++);
}

static void update_counts(struct task_array *a)
{
	const Mosix__WaitingJob *m = a->job->record;

	a->wire.ended = m->next_task - (uint32_t)a->open_count + a->skipped_ahead;
	a->wire.failed = m->failed_tasks;
}

static void note_failure(Mosix__WaitingJob *m, uint32_t status)
{
	if (!m->failed_tasks++)
		m->failed_status = status;
}

static void end_unborn(struct mosixd *d, struct task_array *a, uint64_t job, uint32_t status)
{
	note_failure(a->job->record, status);
	ended_jobs_add_status(d, job, a->job->record->uid, status);
	turns_tell_dependants(d, job);
}

static bool may_open_task(const struct task_array *a)
{
	const Mosix__WaitingJob *m = a->job->record;

	if (m->held || m->n_after || m->next_task == a->count ||
	    (m->task_limit && a->open_count >= m->task_limit))
		return false;
	return !a->open_count ||
	       (a->open_count < (size_t)OPEN_MAX && waiting_check_limits(m->uid, NULL) == 0);
}

/* An earlier daemon may have made the job without recording that. False if memory is short. */
static bool open_task(struct mosixd *d, struct task_array *a, uint32_t position)
{
	const enum job_outcome outcome = turns_known_outcome(d, job_at(a, position), 0);
	struct waiting_job *task;

	if (ARRAY_RESERVE(a->open, a->open_max, a->open_count + 1) < 0)
		return false;
	if (outcome == OUTCOME_FAILURE)
		note_failure(a->job->record, ended_jobs_status(d, job_at(a, position)));
	if (outcome == OUTCOME_UNKNOWN) {
		task = waiting_add_task(a->job, position);
		if (!task)
			return false;
		(void)turns_watch(d, task);
		turns_accept(d, task);
	}
	if (outcome == OUTCOME_UNKNOWN || outcome == OUTCOME_OPEN)
		a->open[a->open_count++] = position;
	return true;
}

/* The array has been killed, or cannot run. Its running tasks go on unless they get a signal. */
static void end_waiting_tasks(struct mosixd *d, struct task_array *a, uint32_t share)
{
	Mosix__WaitingJob *m = a->job->record;

	while (m->next_task < a->count) {
		const uint32_t position = m->next_task;

		if (!share--) {
			timer_soon(d->loop, &review);
			break;
		}
		if (!waiting_is_skipped(a, position) &&
		    turns_known_outcome(d, job_at(a, position), 0) != OUTCOME_UNKNOWN &&
		    !open_task(d, a, position))
			return;
		pass_task(a);
		if (!waiting_is_skipped(a, position) &&
		    turns_known_outcome(d, job_at(a, position), 0) == OUTCOME_UNKNOWN)
			end_unborn(d, a, job_at(a, position), m->end_status);
	}
	for (size_t i = 0; i < a->open_count; i++) {
		struct waiting_job *task = waiting_find(job_at(a, a->open[i]));

		if (task && turns_is_waiting(d, task) && !task->record->has_end_status)
			turns_end(d, task, m->end_status, m->end_reason);
	}
}

/* The tasks decide the status, because a kill may have spared them, or come after a failure. */
static void end_array(struct mosixd *d, struct task_array *a)
{
	Mosix__WaitingJob *m = a->job->record;
	struct err e = {0};

	if (m->has_end_status && m->end_status != m->failed_status) {
		m->has_end_status = false;
		free(steal_ptr(m->end_reason));
	}
	if (m->failed_tasks)
		err_set(&e, 0, "%u of its %u tasks did not succeed", m->failed_tasks, a->count);
	a->is_over = true;
	turns_end(d, a->job, m->failed_status, e.text);
}

/* Ends at most @share tasks that are no jobs yet. */
static void advance(struct mosixd *d, struct task_array *a, uint32_t share)
{
	Mosix__WaitingJob *m = a->job->record;
	const uint32_t before = m->next_task;

	if (m->has_end_status)
		end_waiting_tasks(d, a, share);
	while (!m->has_end_status && may_open_task(a) &&
	       (waiting_is_skipped(a, m->next_task) || open_task(d, a, m->next_task)))
		pass_task(a);
	if (m->next_task != before) {
		FAIL_POINT("queue/tasks-opened");
		waiting_save(a->job);
	}
	update_counts(a);
	if (m->next_task == a->count && !a->open_count)
		end_array(d, a);
}

static void on_review(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	uint32_t killed = 0, share;

	for (const struct task_array *a = waiting_first_array(); a; a = a->next)
		killed += a->job->record->has_end_status && a->job->record->next_task < a->count;
	share = (uint32_t)ENDS_PER_TURN / MAX(killed, 1) + 1;
	for (struct task_array *a = waiting_first_array(); a; a = a->next)
		if (a->job->life.state == LIFE_BLOCKED)
			advance(t->data, a, share);
}

void arrays_review(struct mosixd *d)
{
	if (review.data && waiting_first_array())
		timer_soon(d->loop, &review);
}

void arrays_on_job_ended(const struct job *j)
{
	const struct waiting_job *w =
		j->spec->queue ? waiting_find(j->spec->queue->array_job) : NULL;
	struct task_array *a = w && !j->end.returns ? w->array : NULL;

	for (size_t i = 0; a && i < a->open_count; i++) {
		if (job_at(a, a->open[i]) != j->id)
			continue;
		a->open[i] = a->open[--a->open_count];
		if (j->end.status || j->end.lost) {
			note_failure(w->record, ended_jobs_status(j->d, j->id));
			waiting_save(w);
		}
		update_counts(a);
	}
	arrays_review(j->d);
}

uint64_t arrays_find_task(struct mosixd *d, uint64_t array, uint32_t index, uint32_t uid)
{
	const struct waiting_job *w = waiting_find(array);
	const Mosix__QueueOptions *ended = ended_jobs_options(d, array);
	const Mosix__TaskArray *a = ended ? ended->array : NULL;
	int64_t position;

	if (w && w->array)
		a = &w->array->wire;
	if (a && uid && uid != (w ? w->record->uid : ended_jobs_record(d, array)->uid))
		return 0;
	position =
		a ? task_ranges_position((struct task_ranges){a->ranges, a->n_ranges}, index) : -1;
	return position < 0 ? 0 : array + 1 + (uint64_t)position;
}

int arrays_skip_task(struct mosixd *d, struct waiting_job *w, uint64_t job, uint32_t status,
		     struct err *e)
{
	const int r = waiting_skip_task(w, (uint32_t)(job - w->record->job - 1), e);

	if (r < 0)
		return r;
	w->array->skipped_ahead++;
	end_unborn(d, w->array, job, status);
	update_counts(w->array);
	waiting_save(w);
	return 0;
}

int arrays_count_waiting(void)
{
	int count = 0;

	for (const struct task_array *a = waiting_first_array(); a; a = a->next)
		if (a->job->life.state != LIFE_SUBMITTED)
			count += (int)(a->count - a->wire.ended - a->open_count) - 1;
	return count;
}

/* The record may lack the last failures, and the exit statuses those of more than a week ago. */
static void recover(struct mosixd *d, struct task_array *a)
{
	Mosix__WaitingJob *m = a->job->record;
	const Mosix__WaitingJob recorded = *m;

	for (uint32_t position = m->next_task; a->skipped && position < a->count; position++)
		a->skipped_ahead += waiting_is_skipped(a, position);
	m->failed_tasks = 0;
	for (uint32_t position = 0; position < m->next_task; position++)
		if (turns_known_outcome(d, job_at(a, position), 0) != OUTCOME_UNKNOWN &&
		    !open_task(d, a, position))
			abort();
	m->failed_tasks = MAX(m->failed_tasks, recorded.failed_tasks);
	if (recorded.failed_tasks)
		m->failed_status = recorded.failed_status;
	update_counts(a);
}

void arrays_recover(struct mosixd *d)
{
	timer_init(&review, on_review, d);
	for (struct task_array *a = waiting_first_array(); a; a = a->next)
		recover(d, a);
	arrays_review(d);
}
