/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Loads the jobs of an earlier daemon, and runs home's one-second timer; see startup.h. */
#include "daemon/home/startup.h"

#include <errno.h>
#include <stdlib.h>

#include "common/config/settings.h"
#include "common/fd.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/process.h"
#include "daemon/base/storage/journal.h"
#include "daemon/home/deputy/holds.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/job_numbers.h"
#include "daemon/home/job_search.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/saved/parked_files.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/start/job_admission.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/twins.h"

#define JOB_SEQ CONF_STATE "/job.seq"
#define MOVE_SEQ CONF_STATE "/move.seq"

static void on_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mosixd *d = w->data;
	struct job *j, *tmp;

	jobs_search_tick(d);
	HASH_ITER (hh, d->jobs->table, j, tmp) {
		/* Another process may keep a dead deputy's connection open. */
		if (hold_check(j, false))
			job_note_dead_deputy(j);
		job_send_signals(j);
		job_forward_deputy_stop(j);
		checkpoint_tick(j);
		recovery_tick(j);
	}
}

static void load_record(void *d, void *message)
{
	struct job *j = job_load_record(d, message);

	if (j)
		JOB_STEP(j, RESTARTED);
}

/* Loads a detached job's record from disk, unless /run had one, which is newer. */
static void load_stored_record(void *arg, void *message)
{
	Mosix__JobRecord *m = message;
	struct mosixd *d = arg;
	struct job *j;

	if (m->state == MOSIX__JOB_STATE__JOB_ENDED) {
		ended_jobs_take(d, m);
		return;
	}
	if (jobs_find(d, m->job))
		return;
	/* The monotonic clock restarted at the reboot. */
	m->has_born_usec = false;
	j = job_load_record(d, m);
	if (!j)
		return;
	j->reboot.loses_nothing = m->reboot_loses_nothing;
	JOB_STEP(j, REBOOTED);
}

static int compare_numbers(const struct job *a, const struct job *b)
{
	return (a->id > b->id) - (a->id < b->id);
}

int jobs_new(struct mosixd *d, struct err *e)
{
	struct jobs *js = calloc(1, sizeof(*js));
	int r;

	d->jobs = js;
	if (!js)
		return err_sys(e, -ENOMEM, "Cannot create the table of jobs");
	ev_prepare_init(&js->after_event, jobs_free_dropped);
	js->after_event.data = js;
	timer_start(d->loop, &js->tick, on_tick, d, 1.0, 1.0);
	r = mkdir_p(CONF_STATE, 0755);
	if (r < 0)
		return err_sys(e, r, "Cannot make %s", CONF_STATE);
	r = job_numbers_open(&js->job_numbers, JOB_SEQ, e);
	if (r == 0)
		r = job_numbers_open(&js->move_numbers, MOVE_SEQ, e);
	if (r < 0)
		return r;
	r = job_store_new(d, job_stored, e);
	if (r == 0)
		r = ended_jobs_new(d, e);
	if (r < 0)
		return r;
	r = journal_read(JOURNAL_JOBS, &mosix__job_record__descriptor, load_record, d);
	if (r == 0)
		r = journal_read(JOURNAL_DETACHED, &mosix__job_record__descriptor,
				 load_stored_record, d);
	/* mosixctl ps lists the jobs in this order. */
	HASH_SORT(d->jobs->table, compare_numbers);
	parking_start(d);
	twins_start(d);
	return r < 0 ? err_sys(e, r, "Cannot read the journal of jobs") : 0;
}

static void resume_after_restart(struct job *j)
{
	struct process p = PROCESS_NULL;

	if (job_is_sought(j))
		return;
	if (j->move.phase != HANDOVER_PHASE_NONE)
		PUBLISH(j->d, moving_job_recovered, j);
	if (j->deputy.pid &&
	    process_open_of_user(&p, j->deputy.pid, j->deputy.start, j->spec->uid) == 0) {
		j->deputy = p;
		job_watch_deputy(j);
	} else if (j->deputy.pid) {
		job_note_dead_deputy(j);
	} else if (!j->spec->detach) {
		if (!job_release(j, NULL))
			job_kill(j, "it has no deputy");
	} else if (job_has_ended(j)) {
		job_archive_end(j);
	} else {
		/* The earlier daemon may have died before its last record was on the disk. */
		(void)job_write_record(j);
	}
	if (job_is_starting(j))
		job_arm_start_timeout(j);
}

void jobs_recover(struct mosixd *d)
{
	struct job *j, *tmp;

	HASH_ITER (hh, d->jobs->table, j, tmp)
		resume_after_restart(j);
	HASH_ITER (hh, d->jobs->table, j, tmp)
		recovery_resume(j);
}

void jobs_free(struct mosixd *d)
{
	struct job *j, *tmp;

	if (!d->jobs)
		return;
	ev_timer_stop(d->loop, &d->jobs->tick);
	HASH_ITER (hh, d->jobs->table, j, tmp)
		job_drop(j);
	jobs_free_dropped(d->loop, &d->jobs->after_event, 0);
	twins_stop(d);
	job_admission_free(d);
	ended_jobs_free(d);
	jobs_search_free(d);
	parked_files_stop();
	job_store_free(d);
	job_numbers_close(&d->jobs->job_numbers);
	job_numbers_close(&d->jobs->move_numbers);
	free(d->jobs);
	d->jobs = NULL;
}
