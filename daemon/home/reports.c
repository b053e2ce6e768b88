/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the start, the usage and the end of a copy; see reports.h. */
#include "daemon/home/reports.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/fences.h"
#include "daemon/home/job_search.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/saved/family_restore.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/saved/save_notice.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/twins.h"

static void on_started(struct job *j, struct node *n, Mosix__GuestStartResult *m)
{
	struct err e;

	/* The node's CPU was unknown if there was no link when the job was placed. */
	if (n)
		(void)job_note_cpu(j, node_info(n));
	j->start.lacked_memory = m->lacks_memory && !j->spec->automatic;
	if (!j->spec->seen_cpus)
		j->spec->seen_cpus = steal_ptr(m->cpus);
	JOB_STEP(j, RUNS);
	save_notice_restored(j);
	if (j->life.is_killed)
		job_send_kill(j);
	else if (job_spec_check_node(j->spec, n, &e) < 0)
		job_kill(j, e.text);
}

static void on_not_started(struct job *j, struct node *n, const Mosix__GuestStartResult *m)
{
	enum never_ran never_ran = NEVER_RAN_FOR_NODE;
	uint32_t status = EXIT_FAILED;
	char text[ERR_MAX];

	if (m->refused && !j->life.is_killed &&
	    (job_start_elsewhere(j, m->text) ||
	     (n && m->error == EAGAIN && job_start_despite_load(j, n))))
		return;
	if (!m->pid && j->spec->restore_file && checkpoint_restore_at_home(j, m->cause, m->text))
		return;
	if (m->pid)
		never_ran = MAY_HAVE_RUN;
	else if (m->own_fault || (j->spec->restore_file && !m->refused))
		never_ran = NEVER_RAN_FOR_JOB;
	if (m->exec_error)
		status = m->exec_error == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN;
	if (m->text && m->text[0])
		snprintf(text, sizeof(text), "%s", m->text);
	else
		snprintf(text, sizeof(text), "%s: %s", j->spec->name,
			 strerror(m->exec_error ? m->exec_error : m->error));
	job_start_failed(j, never_ran, status, text);
}

int jobs_on_start_result(struct mosixd *d, uint32_t from, Mosix__GuestStartResult *m)
{
	struct job *j = jobs_find(d, m->job);
	struct node *n = nodes_find(d, from);

	if (!j || j->copy.node != from || j->copy.gen != m->gen)
		return 0;
	if (job_is_parked(j)) {
		parking_on_start_result(j, m);
	} else if (job_is_starting(j)) {
		node_take_load(n, m->load);
		if (m->error && m->text && m->cause == CAUSE_FILES)
			family_restore_on_refusal(j, m->text);
		if (m->error || m->exec_error)
			on_not_started(j, n, m);
		else
			on_started(j, n, m);
	} else if (job_is_under_way(j) && j->spec->checkpoint_every) {
		recovery_started(j, m);
	}
	return 0;
}

static void note_cpu_time(struct job *j, const Mosix__GuestExited *m)
{
	if (m->gen != j->copy.gen || !m->cpu_usec || j->life.state == LIFE_GONE)
		return;
	j->usage.cpu_usec = m->cpu_usec;
	/* The job may go on in a new copy. */
	if (m->lost || m->parking)
		PUBLISH(j->d, job_measured, j);
}

static bool delays_end(struct job *j, const Mosix__GuestExited *m)
{
	return (j->spec->queue && j->spec->queue->n_parts && ASK(j->d, delays_end, j, m)) ||
	       fences_delay_end(j) || save_notice_delays_end(j, m) || twins_delay_end(j, m);
}

static void keep_report(struct job *j, const Mosix__GuestExited *m)
{
	msg_free(j->end.delayed);
	j->end.delayed = msg_copy(&m->base);
	j->end.delayed_from = j->copy.node;
	if (!j->end.delayed) {
		log_err("Out of memory");
		abort(); /* the next daemon gets the report again */
	}
	msg_free(steal_ptr(j->end.delayed->load));
}

void job_retry_end(struct job *j)
{
	_cleanup_(msg_freep) Mosix__GuestExited *m = j ? steal_ptr(j->end.delayed) : NULL;

	if (m)
		(void)jobs_on_exited(j->d, j->end.delayed_from, m);
}

int jobs_on_exited(struct mosixd *d, uint32_t from, Mosix__GuestExited *m)
{
	struct job *j = jobs_find(d, m->job);

	node_take_load(nodes_find(d, from), m->load);
	if (!j) {
		jobs_send_ack(d, from, m->job, m->gen);
		return 0;
	}
	if (job_is_sought(j))
		job_search_on_exited(j, from, m);
	note_cpu_time(j, m);
	if (j->move.arbiter) {
		PUBLISH(j->d, moving_copy_gone, j, from, m->gen, m);
	} else if (j->copy.gen == m->gen && j->copy.node == from) {
		if (!job_has_ended(j) && delays_end(j, m)) {
			keep_report(j, m);
			return 0;
		}
		job_end(j, m, NULL);
	}
	job_acknowledge_end(j, from, m->gen);
	return 0;
}

int jobs_on_stats(struct mosixd *d, uint32_t from, Mosix__GuestStats *m)
{
	struct job *j = jobs_find(d, m->job);

	if (!j || j->copy.gen != m->gen || j->copy.node != from)
		return 0;
	j->usage.cpu_usec = m->cpu_usec;
	if (!m->only_cpu)
		j->usage.rss = m->rss;
	PUBLISH(d, job_measured, j);
	if (m->only_cpu)
		return 0;
	life_set_freeze(&j->life, LIFE_STOPPED, m->stopped);
	life_set_freeze(&j->life, LIFE_FROZEN_FOR_MEMORY, m->awaits_memory);
	j->usage.demand = m->demand;
	j->usage.used = m->used;
	j->usage.processes = m->processes;
	j->usage.net_bytes = m->net_bytes;
	j->usage.net_rate = m->net_rate;
	if (m->is_crowded && j->spec->automatic && from != d->config.self)
		PUBLISH(d, child_crowded, j);
	former_job_note_running(j);
	return 0;
}
