/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets the queue up, and lists the messages and events to which it reacts (queue.h). */
#include <errno.h>

#include "daemon/base/mosixd.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/home/jobs.h"
#include "daemon/queue/arrays.h"
#include "daemon/queue/binding.h"
#include "daemon/queue/granting.h"
#include "daemon/queue/parked.h"
#include "daemon/queue/parts.h"
#include "daemon/queue/queue.h"
#include "daemon/queue/submit.h"
#include "daemon/queue/time_limit.h"
#include "daemon/queue/turns.h"

static bool is_set_up;

static void on_granted(struct mosixd *d, uint64_t job, struct grant_ref grant)
{
	struct job *parked = jobs_find(d, job);

	if (parked)
		parked_on_granted(parked, grant);
	else
		turns_on_granted(d, waiting_find(job), grant);
}

int queue_new(struct mosixd *d, struct err *e)
{
	if (asking_new(d, on_granted) < 0 || granting_new(d) < 0 ||
	    waiting_open(d, submit_on_written) < 0)
		return err_sys(e, -ENOMEM, "cannot set up the queue");
	is_set_up = true;
	turns_recover(d);
	arrays_recover(d);
	for (struct job *j = jobs_first(d); j; j = j->hh.next)
		parked_update(j);
	return 0;
}

void queue_free(void)
{
	waiting_close();
}

static void on_link_down(struct node *n)
{
	asking_on_link_down(n);
	granting_on_link_down(n);
}

static void mark_links(struct mosixd *d)
{
	asking_mark_links(d);
	granting_mark_links(d);
}

static void count_jobs(struct mosixd *d, struct job_counts *counts)
{
	counts->waiting = (unsigned int)((int)turns_count() + arrays_count_waiting());
	counts->parked = parked_count();
}

static void on_sampled(struct mosixd *d)
{
	time_limit_tick(d);
	parked_tick();
	turns_tick(d);
	parts_tick(d);
	arrays_review(d);
	asking_tick(d);
	granting_tick(d);
	binding_tick(d);
}

static void on_copy_removed(struct copy *c)
{
	binding_on_copy_removed(c);
	granting_on_copy_gone(c);
}

static void on_job_ending(struct job *j)
{
	time_limit_on_job_ending(j);
	parts_on_job_ending(j);
	turns_on_job_ending(j);
	parked_forget(j);
}

static void on_job_ended(struct job *j)
{
	turns_on_job_ended(j);
	arrays_on_job_ended(j);
}

static void on_job_dropped(struct job *j)
{
	parked_forget(j);
	turns_on_job_dropped(j);
}

static void on_parking_changed(struct job *j)
{
	if (is_set_up)
		parked_update(j);
}

static void find_waiting(struct mosixd *d, uint64_t job, int64_t *ret_uid)
{
	const struct waiting_job *w = waiting_find(job);

	if (!w)
		w = waiting_array_before(job);
	if (w && w->life.state != LIFE_SUBMITTED)
		*ret_uid = w->record->uid;
}

MESSAGE_HANDLER(granting_on_request)
MESSAGE_HANDLER(asking_on_offer)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_ROOM_REQUEST, call_granting_on_request},
	{MOSIX__MSG_TYPE__MSG_ROOM_OFFER, call_asking_on_offer},
	{0},
};

const struct subscriptions queue_subscriptions = {
	.messages = messages,
	.link_down = on_link_down,
	.mark_links = mark_links,
	.count_jobs = count_jobs,
	.count_granted = granting_count,
	.sampled = on_sampled,
	.copy_exited = granting_on_copy_gone,
	.copy_removed = on_copy_removed,
	.describe_start = binding_on_start,
	.take_room = granting_take_room,
	.job_submitted = submit_job,
	.describe_job = time_limit_describe,
	.job_loaded = time_limit_load,
	.job_recorded = turns_on_job_recorded,
	.job_signalled = parts_on_job_signalled,
	.delays_end = parts_delay_end,
	.job_ending = on_job_ending,
	.job_ended = on_job_ended,
	.job_dropped = on_job_dropped,
	.parking_changed = on_parking_changed,
	.find_waiting = find_waiting,
};
