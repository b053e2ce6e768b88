/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the whole request first. A running job that may be tried again has both records. */
#include "daemon/queue/update.h"

#include <errno.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/copies/need.h"
#include "daemon/home/jobs.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/user_settings.h"
#include "daemon/queue/arrays.h"
#include "daemon/queue/parked.h"
#include "daemon/queue/submit.h"
#include "daemon/queue/turns.h"
#include "daemon/sample/sample.h"

static int check_priority(struct mosixd *d, const Mosix__JobSpec *s, uint32_t uid, int32_t priority,
			  struct err *e)
{
	if (priority < -PRIORITY_MAX || priority > PRIORITY_MAX)
		return err_set(e, -EINVAL, "a priority is a number from -%d to %d", PRIORITY_MAX,
			       PRIORITY_MAX);
	if (!s->queue)
		return err_set(e, -EINVAL, "job %s has no priority: it was started without --queue",
			       jobid_str(s->job).s);
	return job_root_forbids(d, uid, s->queue->priority_by_root && priority > s->queue->priority,
				"set the job's priority", e)
		       ? -EPERM
		       : 0;
}

static int check_spec(const Mosix__JobSpec *s, const Mosix__Request *m, struct err *e)
{
	const struct jobid_text job = jobid_str(s->job);

	if (m->has_task_limit && !(s->queue && s->queue->array))
		return err_set(e, -EINVAL, "job %s is no array", job.s);
	if (m->has_checkpoint_every && !(s->checkpoint_every && m->checkpoint_every))
		return err_set(e, -EINVAL, "job %s was started without --checkpoint-every", job.s);
	if ((m->roll_back || m->overwrite) && !s->recover)
		return err_set(e, -EINVAL, "job %s has no checkpoints to be recovered from", job.s);
	if (m->has_memory && s->spread)
		return err_set(e, -EINVAL, "job %s has --spread, so its memory is fixed", job.s);
	if (s->parent || (s->queue && s->queue->leader))
		return err_set(e, -EINVAL, "job %s belongs to job %s; change that one", job.s,
			       jobid_str(s->parent ? s->parent : s->queue->leader).s);
	return 0;
}

/* The queue has planned with what the job had asked for. */
static int check_granted(const Mosix__JobSpec *s, uint32_t uid, const Mosix__Request *m,
			 struct err *e)
{
	const bool takes_longer = m->has_time_limit && s->time_limit &&
				  (!m->time_limit || m->time_limit > s->time_limit);

	if (uid && s->queue && (takes_longer || (m->has_memory && m->memory > s->memory_hint)))
		return err_set(
			e, -EPERM,
			"job %s has got its turn, so only root can give it more time or memory",
			jobid_str(s->job).s);
	return 0;
}

static int check_started(const struct job *j, uint32_t uid, const Mosix__Request *m, struct err *e)
{
	const struct jobid_text job = jobid_str(j->id);

	if (m->has_time_limit && j->queued.timed_out)
		return err_set(e, -EINVAL, "job %s has reached its time limit", job.s);
	if (m->has_memory && j->spec->queue && j->spec->queue->nodes > 1)
		return err_set(e, -EINVAL, "job %s runs on several nodes, so its memory is fixed",
			       job.s);
	if (m->has_memory && m->memory < j->usage.rss)
		return err_set(e, -EINVAL, "job %s already uses %u MiB", job.s, mib(j->usage.rss));
	return check_granted(j->spec, uid, m, e);
}

static void update_waiting(struct mosixd *d, struct waiting_job *w, uint32_t uid,
			   const Mosix__Request *m)
{
	Mosix__WaitingJob *r = w->record;

	if (m->has_priority) {
		r->has_priority_by_root = r->priority_by_root = r->priority_by_root || !uid;
		r->priority = m->priority;
		r->rank = submit_rank(uid, m->priority);
	}
	if (m->has_time_limit)
		r->time_limit = m->time_limit;
	if (m->has_memory)
		r->memory_mib = mib(m->memory);
	if (m->has_checkpoint_every) {
		r->has_checkpoint_every = true;
		r->checkpoint_every = m->checkpoint_every;
	}
	if (m->has_task_limit && w->array)
		w->array->wire.limit = r->task_limit = m->task_limit;
	turns_update(d, w);
}

static void update_started(struct job *j, uint32_t uid, const Mosix__Request *m)
{
	Mosix__JobSpec *s = j->spec;
	Mosix__QueueOptions *q = s->queue;

	if (m->has_priority) {
		q->has_priority_by_root = q->priority_by_root = q->priority_by_root || !uid;
		q->priority = m->priority;
		q->rank = submit_rank(uid, m->priority);
	}
	if (m->has_time_limit) {
		if (!s->time_limit)
			j->queued.counted_ms = clock_ms();
		/* Without overtime, the job still has its time to be saved. */
		j->queued.ran_ms = MIN(j->queued.ran_ms, m->time_limit * UINT64_C(1000));
		s->has_time_limit = m->time_limit != 0;
		s->time_limit = m->time_limit;
		j->checkpoints.last_save = (struct last_save){};
	}
	if (m->has_memory) {
		s->has_memory_hint = true;
		s->memory_hint = m->memory;
	}
	if (m->has_checkpoint_every) {
		s->checkpoint_every = m->checkpoint_every;
		j->checkpoints.due_usec = 0;
	}
	if (m->roll_back || m->overwrite) {
		s->has_roll_back = s->roll_back |= m->roll_back;
		s->has_overwrite = s->overwrite |= m->overwrite;
		j->checkpoints.awaits_user = false;
	}
	(void)job_write_record(j);
	job_send_settings(j);
	parked_update(j);
}

static int update_job(struct mosixd *d, struct waiting_job *w, struct job *j, uint32_t uid,
		      const Mosix__Request *m, struct err *e)
{
	_cleanup_(msg_freep) Mosix__JobStart *start = !j && w ? waiting_request(w) : nullptr;
	const Mosix__JobSpec *s;
	int r;

	if (j)
		s = j->spec;
	else if (start)
		s = start->spec;
	else
		return err_set(e, -EIO, "the job's record cannot be read");
	r = check_spec(s, m, e);
	if (r == 0 && m->has_priority)
		r = check_priority(d, s, uid, m->priority, e);
	if (r == 0 && !j && w && !w->array && (m->roll_back || m->overwrite))
		r = err_set(e, -EAGAIN, "job %s has no checkpoint yet", jobid_str(s->job).s);
	if (r == 0 && !j && w && (w->life.state == LIFE_CALLED || w->parts))
		r = check_granted(s, uid, m, e);
	if (r == 0 && j)
		r = check_started(j, uid, m, e);
	if (r == 0 && start && m->has_memory) {
		start->spec->memory_hint = m->memory;
		r = job_check_placement(d, start, &(uint32_t){0}, e);
	}
	if (r < 0)
		return r;
	if (w)
		update_waiting(d, w, uid, m);
	if (j)
		update_started(j, uid, m);
	return 0;
}

/* Goes on after a task that refuses, and returns that error. */
static int update_tasks(struct mosixd *d, const struct task_array *a, uint32_t uid,
			Mosix__Request m, struct err *e)
{
	const bool rolls_back = m.roll_back, overwrites = m.overwrite;
	int result = 0;

	m.has_task_limit = false;
	for (size_t i = 0; i < a->open_count; i++) {
		const uint64_t task = a->number + 1 + a->open[i];
		struct waiting_job *w = waiting_find(task);
		const bool waits = w && turns_is_waiting(d, w);
		struct job *j = waits ? nullptr : jobs_find(d, task);
		int r;

		if (!waits && (!j || job_has_ended(j) || m.only_waiting))
			continue;
		m.roll_back = j && rolls_back;
		m.overwrite = j && overwrites;
		r = update_job(d, w, j, uid, &m, e);
		result = r < 0 ? r : result;
	}
	return result < 0 ? err_wrap(e, result, "the array has changed, but not all of its tasks")
			  : 0;
}

int queue_update(struct mosixd *d, struct waiting_job *w, struct job *j, uint32_t uid,
		 const Mosix__Request *m, struct err *e)
{
	int r = update_job(d, w, j, uid, m, e);

	if (r < 0 || !w || !w->array)
		return r;
	r = update_tasks(d, w->array, uid, *m, e);
	arrays_review(d);
	return r;
}
