/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the table of jobs whose home is this node (jobs.h). Writes their records, and reads them
 * back when the daemon starts. Also watches each job's deputy process, and kills the job if the
 * deputy dies.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/witness/request.h"
#include "daemon/base/clients.h"
#include "daemon/base/journal.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/decision.h"
#include "daemon/home/deputy.h"
#include "daemon/home/ended_jobs.h"
#include "daemon/home/family.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/saved/parked_files.h"
#include "daemon/home/saved/parking.h"

#define JOB_SEQ CONF_STATE "/job.seq"
#define MOVE_SEQ CONF_STATE "/move.seq"

struct job *jobs_find(struct mosixd *d, uint64_t id)
{
	struct job *j;

	HASH_FIND(hh, d->jobs->table, &id, sizeof(id), j);
	return j;
}

struct job *jobs_first(struct mosixd *d)
{
	return d->jobs->table;
}

struct job *jobs_find_deputy(struct mosixd *d, pid_t pid)
{
	for (struct job *j = d->jobs->table; j; j = j->hh.next)
		if (j->deputy.pid == pid && j->state != MOSIX__JOB_STATE__JOB_ENDED)
			return j;
	return NULL;
}

unsigned int jobs_count(struct mosixd *d)
{
	return HASH_COUNT(d->jobs->table);
}

unsigned int jobs_count_user(struct mosixd *d, uint32_t uid)
{
	unsigned int n = 0;

	for (struct job *j = d->jobs->table; j; j = j->hh.next)
		n += j->spec && j->spec->uid == uid;
	return n;
}

bool job_is_active(const struct job *j)
{
	return j->state == MOSIX__JOB_STATE__JOB_RUNNING && !j->search && !family_is_frozen(j) &&
	       !j->awaits_memory && !job_is_parked(j) && !j->checkpoints.awaits_recovery;
}

int jobs_next_move(struct mosixd *d, uint64_t *ret)
{
	return job_numbers_next(&d->jobs->move_numbers, ret);
}

struct job *job_add(struct mosixd *d, uint64_t id)
{
	struct job *j = calloc(1, sizeof(*j));

	if (!j)
		return NULL;
	j->d = d;
	j->id = id;
	j->copy.job = id;
	j->deputy.pidfd = j->start.bundle = -1;
	HASH_ADD(hh, d->jobs->table, id, sizeof(j->id), j);
	return j;
}

static const char *state_name(Mosix__JobState state)
{
	static const char *const names[] = {
		[MOSIX__JOB_STATE__JOB_STARTING] = "starting",
		[MOSIX__JOB_STATE__JOB_RUNNING] = "running",
		[MOSIX__JOB_STATE__JOB_ENDED] = "ended",
	};

	/* A record may hold any number. */
	return (size_t)state < ARRAY_SIZE(names) ? names[state] : "unknown";
}

void job_set_state(struct job *j, Mosix__JobState state)
{
	if (state == j->state)
		return;
	assert(j->state != MOSIX__JOB_STATE__JOB_ENDED);
	log_debug("Job %s: %s -> %s", jobid_str(j->id).s, state_name(j->state), state_name(state));
	j->state = state;
}

void job_drop(struct job *j)
{
	job_search_end(j);
	PUBLISH(j->d, job_dropped, j);
	input_relay_reset(j);
	job_pids_forget(j);
	job_charge_bytes(j, 0);
	HASH_DEL(j->d->jobs->table, j);
	ev_io_stop(j->d->loop, &j->deputy_died);
	ev_timer_stop(j->d->loop, &j->start.timer);
	process_close(&j->deputy);
	if (j->client)
		j->client->job = NULL;
	fd_close(j->start.bundle);
	msg_free(j->spec);
	decisions_done(j);
	free(j->move.request);
	free(j->move.problem);
	checkpoints_done(j);
	cpu_done(&j->cpu_features);
	free(j);
}

void job_remove_if_over(struct job *j)
{
	int r;

	if (j->state != MOSIX__JOB_STATE__JOB_ENDED || !j->deputy_done || j->move.arbiter)
		return;
	if (j->spec->parent)
		witness_set_root(j->id, 0);
	r = journal_remove(JOURNAL_JOBS, jobid_str(j->id).s);
	if (r < 0)
		log_err("Cannot remove the record of job %s: %s", jobid_str(j->id).s, strerror(-r));
	if (j->spec->detach && !ended_jobs_has(j->d, j->id))
		job_store_remove(j->d, j->id);
	job_release_end(j);
	job_drop(j);
}

void job_forget(struct job *j)
{
	j->deputy_done = true;
	job_remove_if_over(j);
}

/* ------------------------------------------------------------------ records */

static void fill_move(Mosix__JobRecord *m, const struct job *j)
{
	m->has_phase = true;
	m->phase = j->move.phase;
	if (j->move.phase == HANDOVER_PHASE_NONE)
		return;
	m->has_move = m->has_move_gen = m->has_source = m->has_destination = true;
	m->move = j->move.ref.move;
	m->move_gen = j->move.ref.gen;
	m->source = j->move.source;
	m->destination = j->move.destination;
}

static void fill_record(Mosix__JobRecord *m, const struct job *j)
{
	const struct handover_job *copy = j->search ? job_search_record(j) : &j->copy;

	m->has_job = m->has_state = m->has_gen = m->has_node = m->has_made_by = true;
	m->job = j->id;
	m->state = j->state;
	m->gen = copy->gen;
	m->node = copy->node;
	m->made_by = copy->move;
	m->command = (char *)j->command;
	m->has_deputy_pid = m->has_deputy_start = m->has_killed = true;
	m->deputy_pid = j->deputy.pid;
	m->deputy_start = j->deputy.start;
	m->killed = j->killed;
	m->has_status = m->has_lost = true;
	m->status = j->end.status;
	m->lost = j->end.lost;
	m->text = (char *)j->end.reason;
	m->has_started = m->has_start_node = m->has_moves = m->has_cpu_usec = true;
	m->has_born_usec = true;
	m->started = j->start_time;
	m->born_usec = (uint64_t)j->born_usec;
	m->has_stops_until_usec = j->checkpoints.stops_until_usec != 0;
	m->stops_until_usec = j->checkpoints.stops_until_usec;
	m->start_node = j->start_node;
	m->moves = j->move.count;
	m->cpu_usec = j->usage.earlier_cpu_usec;
	m->has_max_rss = m->has_last_cpu_usec = j->state == MOSIX__JOB_STATE__JOB_ENDED;
	m->max_rss = j->end.max_rss;
	m->last_cpu_usec = j->usage.cpu_usec;
	m->has_net_bytes = true;
	m->net_bytes = j->usage.earlier_net_bytes;
	m->has_xfeatures = true;
	m->xfeatures = j->cpu_features.xfeatures;
	m->has_xsave_size = true;
	m->xsave_size = j->cpu_features.xsave_size;
	m->n_cpu_flags = j->cpu_features.flag_count;
	m->cpu_flags = j->cpu_features.flags;
	m->has_signal_seq = m->has_signals = true;
	m->signal_seq = j->signals.seq;
	m->signals.data = (uint8_t *)j->signals.list;
	m->signals.len = j->signals.count;
	m->has_signals_to_all = j->signals.to_all != 0;
	m->signals_to_all = j->signals.to_all;
	m->has_frozen = true;
	m->frozen = j->frozen;
	m->has_returns = m->returns = j->end.returns;
	m->has_node_journal = j->queued.node_journal != 0;
	m->node_journal = j->queued.node_journal;
	fill_move(m, j);
	PUBLISH(j->d, describe_job, j, m);
}

int job_write_record(struct job *j)
{
	Mosix__JobRecord m = MOSIX__JOB_RECORD__INIT;
	_cleanup_free_ uint8_t *spec = NULL;
	Mosix__JobSpec without = *j->spec;
	int r;

	if (j->spec->parent && witness_is_following(j->spec->parent))
		witness_set_root(j->id, j->spec->parent);
	job_pids_note(j);
	fill_record(&m, j);
	/* Leave out arguments and environment: only the start needs them, and they may be large. */
	without.n_argv = without.n_envp = 0;
	r = msg_pack(&without.base, &spec, &m.spec.len);
	if (r < 0)
		return r;
	m.has_spec = true;
	m.spec.data = spec;
	/* ended_jobs_add() writes the last record of a detached job. */
	if (j->spec->detach && j->state != MOSIX__JOB_STATE__JOB_ENDED &&
	    job_store_write(j->d, j->id, &m.base) == 0)
		j->record.pending_writes++;
	/*
	 * Keep a job that is being searched for out of the journal, so a new daemon searches too.
	 */
	r = j->search ? 0 : journal_write(JOURNAL_JOBS, jobid_str(j->id).s, &m.base);
	if (r == 0)
		PUBLISH(j->d, job_recorded, j);
	return r;
}

static void load_move(struct job *j, const Mosix__JobRecord *m)
{
	if (m->phase != HANDOVER_PHASE_PREPARING && m->phase != HANDOVER_PHASE_COMMIT)
		return;
	j->move.phase = (enum handover_phase)m->phase;
	j->move.ref.job = m->job;
	j->move.ref.move = m->move;
	j->move.ref.gen = m->move_gen;
	j->move.source = m->source;
	j->move.destination = m->destination;
}

/*
 * Falls back to the wall clock, which may have been set since, if the record is from an older
 * version or an earlier boot.
 */
int64_t job_record_born_usec(const Mosix__JobRecord *m)
{
	int64_t now = clock_usec(), age = time(NULL) - (int64_t)m->started;

	if (m->has_born_usec && m->born_usec <= (uint64_t)now)
		return (int64_t)m->born_usec;
	return now - (age > 0 ? age : 0) * 1000000;
}

static void load_fields(struct job *j, const Mosix__JobRecord *m)
{
	j->state = m->state;
	j->copy.gen = m->gen;
	j->copy.node = m->node;
	j->copy.move = m->made_by;
	snprintf(j->command, sizeof(j->command), "%s", m->command ? m->command : "");
	j->deputy.pid = m->deputy_pid;
	j->deputy.start = m->deputy_start;
	j->killed = m->killed;
	j->end.status = m->status;
	j->end.lost = m->lost;
	snprintf(j->end.reason, sizeof(j->end.reason), "%s", m->text ? m->text : "");
	j->start_time = m->started;
	j->born_usec = job_record_born_usec(m);
	j->checkpoints.stops_until_usec = m->has_born_usec ? m->stops_until_usec : 0;
	j->start_node = m->start_node;
	j->move.count = m->moves;
	j->usage.earlier_cpu_usec = m->cpu_usec;
	j->usage.cpu_usec = m->last_cpu_usec;
	j->end.max_rss = m->max_rss;
	j->usage.earlier_net_bytes = m->net_bytes;
	j->frozen = m->frozen;
	j->end.returns = m->returns;
	j->queued.node_journal = m->node_journal;
	if (m->signals.len > JOB_SIGNALS_MAX || m->signals.len > m->signal_seq)
		return;
	j->signals.seq = m->signal_seq;
	j->signals.count = (unsigned int)m->signals.len;
	j->signals.to_all = m->signals_to_all;
	if (j->signals.count)
		memcpy(j->signals.list, m->signals.data, j->signals.count);
}

static void load_record(void *arg, void *message)
{
	Mosix__JobRecord *m = message;
	struct mosixd *d = arg;
	Mosix__JobSpec *spec;
	struct job *j;

	spec = msg_unpack(&mosix__job_spec__descriptor, m->spec.data, m->spec.len);
	if (!spec || jobid_home(m->job) != d->config.self || jobs_find(d, m->job)) {
		log_err("The record of job %s cannot be used", jobid_str(m->job).s);
		msg_free(spec);
		return;
	}
	j = job_add(d, m->job);
	if (!j) {
		msg_free(spec);
		return;
	}
	j->spec = spec;
	j->start.epoch = UINT64_MAX;
	load_fields(j, m);
	load_move(j, m);
	job_pids_note(j);
	j->cpu_features.xfeatures = m->xfeatures;
	j->cpu_features.xsave_size = m->xsave_size;
	j->cpu_features.flags = steal_ptr(m->cpu_flags);
	j->cpu_features.flag_count = m->n_cpu_flags;
	m->n_cpu_flags = 0;
	PUBLISH(d, job_loaded, j, m);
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
	load_record(d, m);
	j = jobs_find(d, m->job);
	if (j)
		job_search_begin(j);
}

/* ------------------------------------------------------------------ start and stop */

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
	jobs_tick_start(d);
	r = mkdir_p(CONF_STATE, 0755);
	if (r < 0)
		return err_sys(e, r, "Cannot make %s", CONF_STATE);
	r = job_numbers_open(&js->job_numbers, JOB_SEQ, e);
	if (r == 0)
		r = job_numbers_open(&js->move_numbers, MOVE_SEQ, e);
	if (r < 0)
		return r;
	r = job_store_new(d, e);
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
	return r < 0 ? err_sys(e, r, "Cannot read the journal of jobs") : 0;
}

static void deputy_on_died(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct job *j = w->data;

	ev_io_stop(loop, w);
	process_close(&j->deputy);
	if (j->state == MOSIX__JOB_STATE__JOB_ENDED)
		job_forget(j);
	else
		job_kill(j, "its deputy (mosix-run) has died");
}

void job_watch_deputy(struct job *j)
{
	reader_start(j->d->loop, &j->deputy_died, deputy_on_died, j, j->deputy.pidfd);
}

static void resume_after_restart(struct job *j)
{
	struct process p = {.pidfd = -1};

	if (j->search)
		return;
	if (j->move.phase != HANDOVER_PHASE_NONE)
		PUBLISH(j->d, moving_job_recovered, j);
	if (!j->deputy.pid && !j->spec->detach) {
		job_kill(j, "it has no deputy");
	} else if (j->deputy.pid) {
		if (process_open(&p, j->deputy.pid, j->deputy.start) == 0) {
			j->deputy = p;
			job_watch_deputy(j);
		} else if (j->state == MOSIX__JOB_STATE__JOB_ENDED) {
			j->deputy_done = true;
		} else {
			job_kill(j, "its deputy (mosix-run) has died");
		}
	} else if (j->state == MOSIX__JOB_STATE__JOB_ENDED) {
		job_archive_end(j); /* may free @j */
		return;
	} else {
		/* An older version may have started it, without a record on disk. */
		(void)job_write_record(j);
	}
	if (j->state == MOSIX__JOB_STATE__JOB_STARTING)
		job_arm_start_timeout(j);
	job_remove_if_over(j);
}

void jobs_recover(struct mosixd *d)
{
	struct job *j, *tmp;

	HASH_ITER (hh, d->jobs->table, j, tmp)
		resume_after_restart(j);
}

void jobs_free(struct mosixd *d)
{
	struct job *j, *tmp;

	if (!d->jobs)
		return;
	ev_timer_stop(d->loop, &d->jobs->tick);
	HASH_ITER (hh, d->jobs->table, j, tmp)
		job_drop(j);
	ended_jobs_free(d);
	jobs_search_free(d);
	parked_files_stop();
	job_store_free(d);
	job_numbers_close(&d->jobs->job_numbers);
	job_numbers_close(&d->jobs->move_numbers);
	free(d->jobs);
	d->jobs = NULL;
}
