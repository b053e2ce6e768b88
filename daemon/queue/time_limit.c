/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the time of running jobs, and signals them; see time_limit.h. */
#include "daemon/queue/time_limit.h"

#include <signal.h>
#include <stdio.h>
#include <time.h>

#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/signals.h"
#include "job/container/job_spec.h"

#define EXIT_TIMED_OUT 124 /* as of timeout(1) */
#define KILL_AFTER_MS TEST_NUMBER("queue/kill-after-ms", 10000)
#define RECORD_MS 60000 /* the most that a reboot of home makes it forget */
#define SAVE_MS 600000

static bool has_slices(const struct job *j)
{
	return j->spec->checkpoint_every && job_spec_has_retries(j->spec);
}

static bool is_being_saved(struct job *j, uint64_t overtime_ms)
{
	return j->spec->checkpoint_every && overtime_ms < SAVE_MS &&
	       job_save_before_stop(j, has_slices(j) ? "it has reached its time limit" : NULL);
}

void time_limit_on_parked(struct job *j)
{
	if (!j->spec->time_limit || j->queued.ran_ms < j->spec->time_limit * UINT64_C(1000) ||
	    j->queued.timed_out || !has_slices(j))
		return;
	j->spec->queue->submitted_ms = (uint64_t)clock_read_nsec(CLOCK_REALTIME) / 1000000;
	job_count_try(j);
}

static void count_time(struct job *j, int64_t now)
{
	const uint64_t limit_ms = j->spec->time_limit * UINT64_C(1000), before = j->queued.ran_ms;
	const struct node *n = nodes_find(j->d, j->copy.node);
	const int64_t since = j->queued.counted_ms ? j->queued.counted_ms : j->born_usec / 1000;

	j->queued.counted_ms = now;
	if (!job_is_active(j) || !n || node_is_lost(n))
		return;
	j->queued.ran_ms += (uint64_t)(now - since);
	if (!j->queued.timed_out && j->queued.ran_ms >= limit_ms) {
		if (is_being_saved(j, j->queued.ran_ms - limit_ms))
			return;
		log_info("Job %s has reached its time limit", jobid_str(j->id).s);
		j->queued.timed_out = true;
		j->queued.ran_ms = limit_ms;
		j->d->counters.time_limits++;
		(void)job_terminate_all(j, NULL);
	} else if (before < limit_ms + KILL_AFTER_MS &&
		   j->queued.ran_ms >= limit_ms + KILL_AFTER_MS) {
		(void)job_signal(j, SIGKILL, NULL);
	} else if (before / RECORD_MS != j->queued.ran_ms / RECORD_MS) {
		(void)job_write_record(j);
	}
}

void time_limit_tick(struct mosixd *d)
{
	const int64_t now = clock_ms();

	for (struct job *j = jobs_first(d), *next; j; j = next) {
		const Mosix__QueueOptions *q = j->spec->queue;

		next = j->hh.next;
		if (j->spec->time_limit && !(q && (q->leader || q->is_ending)))
			count_time(j, now);
		if (q && q->kill_at && (uint64_t)time(NULL) >= q->kill_at && !job_has_ended(j))
			(void)job_signal(j, SIGKILL, NULL);
	}
}

void time_limit_on_job_ending(struct job *j)
{
	const Mosix__QueueOptions *q = j->spec->queue;

	/* A job that scancel has ended is no success for --after, even if it exits with 0. */
	if (q && q->kill_at && !q->leader && !j->end.status && !j->end.lost)
		j->end.status = SIGTERM;
	if (!j->queued.timed_out || j->end.lost)
		return;
	if (*j->end.reason)
		deputy_send_notice(j, j->end.reason);
	j->end.status = EXIT_TIMED_OUT << 8;
	snprintf(j->end.reason, sizeof(j->end.reason), "job %s has reached its time limit of %u s",
		 jobid_str(j->id).s, j->spec->time_limit);
}

void time_limit_describe(const struct job *j, Mosix__JobRecord *record)
{
	record->has_timed_out = record->timed_out = j->queued.timed_out;
	record->has_ran_ms = record->has_counted_ms = j->spec->time_limit != 0;
	record->ran_ms = j->queued.ran_ms;
	record->counted_ms = j->queued.counted_ms;
}

void time_limit_load(struct job *j, const Mosix__JobRecord *record)
{
	j->queued.timed_out = record->timed_out;
	j->queued.ran_ms = record->ran_ms;
	/* Only a record of this boot has born_usec. */
	j->queued.counted_ms = record->has_born_usec ? record->counted_ms : clock_ms();
}
