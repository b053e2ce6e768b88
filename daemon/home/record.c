/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts between a job and its record; see record.h. */
#include "daemon/home/record.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/witness/request.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/journal.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs_priv.h"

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

static Mosix__JobState recorded_state(const struct job *j)
{
	if (job_has_ended(j))
		return MOSIX__JOB_STATE__JOB_ENDED;
	return job_is_starting(j) ? MOSIX__JOB_STATE__JOB_STARTING : MOSIX__JOB_STATE__JOB_RUNNING;
}

static enum life_state loaded_state(const Mosix__JobRecord *m)
{
	if (m->state == MOSIX__JOB_STATE__JOB_ENDED)
		return LIFE_ENDED;
	/* Up to 0.6.0, a resuming job could count as starting after a reboot. */
	return m->state == MOSIX__JOB_STATE__JOB_STARTING && !m->has_parking ? LIFE_STARTING
									     : LIFE_RUNNING;
}

static void fill_record(Mosix__JobRecord *m, const struct job *j)
{
	m->has_job = m->has_state = m->has_gen = m->has_node = m->has_made_by = true;
	m->job = j->id;
	m->state = recorded_state(j);
	m->gen = j->copy.gen;
	m->node = j->copy.node;
	m->made_by = j->copy.move;
	m->command = (char *)j->command;
	m->has_deputy_pid = m->has_deputy_start = m->has_killed = true;
	m->deputy_pid = j->deputy.pid;
	m->deputy_start = j->deputy.start;
	m->killed = j->life.is_killed;
	m->has_status = m->has_lost = true;
	m->status = j->end.status;
	m->lost = j->end.lost;
	m->text = (char *)j->end.reason;
	m->has_started = m->has_start_node = m->has_moves = m->has_cpu_usec = true;
	m->has_born_usec = true;
	m->started = j->start_time;
	m->born_usec = (uint64_t)j->born_usec;
	m->has_is_unsaved = m->is_unsaved = j->spec->recover && !j->checkpoints.was_saved;
	m->has_failed_status = j->checkpoints.failed_status != 0;
	m->failed_status = j->checkpoints.failed_status;
	m->has_stops_until_usec = j->checkpoints.stops_until_usec != 0;
	m->stops_until_usec = j->checkpoints.stops_until_usec;
	m->start_node = j->start_node;
	m->moves = j->move.count;
	m->cpu_usec = j->usage.earlier_cpu_usec;
	m->has_max_rss = m->has_last_cpu_usec = job_has_ended(j);
	m->max_rss = j->end.max_rss;
	m->last_cpu_usec = j->usage.cpu_usec;
	m->has_net_bytes = true;
	m->net_bytes = j->usage.earlier_net_bytes;
	m->has_xfeatures = true;
	m->xfeatures = j->cpu_features.xfeatures;
	m->has_xsave_size = true;
	m->xsave_size = j->cpu_features.xsave_size;
	m->has_registers = true;
	m->registers = j->cpu_features.registers;
	m->n_cpu_flags = j->cpu_features.flag_count;
	m->cpu_flags = j->cpu_features.flags;
	m->has_former_xfeatures = m->has_former_xsave_size = j->former_cpu.flag_count > 0;
	m->former_xfeatures = j->former_cpu.xfeatures;
	m->former_xsave_size = j->former_cpu.xsave_size;
	m->n_former_cpu_flags = j->former_cpu.flag_count;
	m->former_cpu_flags = j->former_cpu.flags;
	m->has_signal_seq = m->has_signals = true;
	m->signal_seq = j->signals.seq;
	m->signals.data = (uint8_t *)j->signals.list;
	m->signals.len = j->signals.count;
	m->n_signal_pids = j->signals.count;
	m->signal_pids = (uint32_t *)j->signals.pids;
	m->has_signals_to_all = j->signals.to_all != 0;
	m->signals_to_all = j->signals.to_all;
	m->has_frozen = true;
	m->frozen = job_is_frozen(j, LIFE_FROZEN_BY_USER);
	m->has_returns = m->returns = j->end.returns;
	m->has_node_journal = j->queued.node_journal != 0;
	m->node_journal = j->queued.node_journal;
	m->has_told_of_ties = m->told_of_ties = j->warned.of_tied_workers;
	m->has_reboot_loses_nothing = m->reboot_loses_nothing = j->reboot.loses_nothing;
	m->has_reboot_may_have_lost = m->reboot_may_have_lost = j->reboot.may_have_lost;
	fill_move(m, j);
	PUBLISH(j->d, describe_job, j, m);
}

int job_write_record(struct job *j)
{
	Mosix__JobRecord m = MOSIX__JOB_RECORD__INIT;
	_cleanup_free_ uint8_t *spec = NULL;
	Mosix__JobSpec without = *j->spec;
	int r;

	if (j->life.state == LIFE_GONE)
		return 0;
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
	if (j->spec->detach && !job_has_ended(j) && job_store_write(j->d, j->id, &m.base) == 0)
		j->record.pending_writes++;
	/* A job that is sought stays out of the journal, so that a new daemon seeks it too. */
	r = job_is_sought(j) ? 0 : journal_write(JOURNAL_JOBS, jobid_str(j->id).s, &m.base);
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
	j->life = (struct life){.state = loaded_state(m), .is_killed = m->killed};
	j->copy.gen = m->gen;
	j->copy.node = m->node;
	j->copy.move = m->made_by;
	snprintf(j->command, sizeof(j->command), "%s", m->command ? m->command : "");
	j->deputy.pid = m->deputy_pid;
	j->deputy.start = m->deputy_start;
	j->end.status = m->status;
	j->end.lost = m->lost;
	snprintf(j->end.reason, sizeof(j->end.reason), "%s", m->text ? m->text : "");
	j->start_time = m->started;
	j->born_usec = job_record_born_usec(m);
	j->checkpoints.was_saved = !m->is_unsaved;
	j->checkpoints.failed_status = j->spec->queue ? m->failed_status : 0;
	j->checkpoints.stops_until_usec = m->has_born_usec ? m->stops_until_usec : 0;
	j->start_node = m->start_node;
	j->move.count = m->moves;
	j->usage.earlier_cpu_usec = m->cpu_usec;
	j->usage.cpu_usec = m->last_cpu_usec;
	j->end.max_rss = m->max_rss;
	j->usage.earlier_net_bytes = m->net_bytes;
	life_set_freeze(&j->life, LIFE_FROZEN_BY_USER, m->frozen);
	j->end.returns = m->returns;
	j->queued.node_journal = m->node_journal;
	j->warned.of_tied_workers = m->told_of_ties;
	j->reboot.may_have_lost = m->reboot_may_have_lost;
	if (m->signals.len > JOB_SIGNALS_MAX || m->signals.len > m->signal_seq)
		return;
	j->signals.seq = m->signal_seq;
	j->signals.count = (unsigned int)m->signals.len;
	j->signals.to_all = m->signals_to_all;
	if (j->signals.count)
		memcpy(j->signals.list, m->signals.data, j->signals.count);
	for (size_t i = 0; i < j->signals.count && i < m->n_signal_pids; i++)
		j->signals.pids[i] = m->signal_pids[i];
}

struct job *job_load_record(struct mosixd *d, Mosix__JobRecord *m)
{
	Mosix__JobSpec *spec;
	struct job *j;

	spec = msg_unpack(&mosix__job_spec__descriptor, m->spec.data, m->spec.len);
	if (!spec || jobid_home(m->job) != d->config.self || jobs_find(d, m->job)) {
		log_err("The record of job %s cannot be used", jobid_str(m->job).s);
		msg_free(spec);
		return NULL;
	}
	j = job_add(d, m->job);
	if (!j) {
		msg_free(spec);
		return NULL;
	}
	j->spec = spec;
	j->start.epoch = UINT64_MAX;
	load_fields(j, m);
	load_move(j, m);
	job_pids_note(j);
	j->cpu_features.xfeatures = m->xfeatures;
	j->cpu_features.xsave_size = m->xsave_size;
	if (m->registers <= CPU_REGISTERS_ADAPTED)
		j->cpu_features.registers = (enum cpu_registers)m->registers;
	j->cpu_features.flags = steal_ptr(m->cpu_flags);
	j->cpu_features.flag_count = m->n_cpu_flags;
	j->former_cpu.xfeatures = m->former_xfeatures;
	j->former_cpu.xsave_size = m->former_xsave_size;
	j->former_cpu.flags = steal_ptr(m->former_cpu_flags);
	j->former_cpu.flag_count = m->n_former_cpu_flags;
	if (j->former_cpu.flag_count)
		j->checkpoints.due_usec = clock_usec(); /* the last one may be from that CPU */
	m->n_cpu_flags = m->n_former_cpu_flags = 0;
	PUBLISH(d, job_loaded, j, m);
	return j;
}
