/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Home numbers each signal and keeps it in the journal until the copy acknowledges it. A guest
 * accepts none while its copy is frozen, and the last number travels with the copy, so a move can
 * neither lose nor duplicate a signal. SIGKILL gives up a job whose node is dead. See signals.h.
 */
#include "daemon/home/signals.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/holds.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parking.h"
#include "daemon/mfs/barrier.h"
#include "job/container/job_spec.h"

static void on_barrier(struct mosixd *d, uint64_t job, uint64_t unused)
{
	struct job *j = jobs_find(d, job);

	if (!j)
		return;
	j->signals.held--;
	job_send_signals(j);
}

/* The handler of a signal may read files that its sender has just changed. SIGKILL has none. */
static void send_new_signal(struct job *j, uint32_t signal)
{
	if (j->copy.node != j->d->config.self && signal != SIGKILL &&
	    mfs_barrier(j->d, on_barrier, j->id, 0))
		j->signals.held++;
	else
		job_send_signals(j);
}

static void drop_signals(struct job *j, unsigned int count)
{
	j->signals.count -= count;
	j->signals.to_all = count < JOB_SIGNALS_MAX ? j->signals.to_all >> count : 0;
	memmove(j->signals.list, j->signals.list + count, j->signals.count);
	memmove(j->signals.pids, j->signals.pids + count, j->signals.count * sizeof(uint32_t));
}

/*
 * Gives up a job on a dead node. Returns true if the job has ended. If the node comes back after
 * all, home kills the copy.
 */
static bool abandon_on_dead_node(struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);
	struct err e;

	if (!n || !n->reported_lost)
		return false;
	err_set(&e, 0, "It was killed while %s, where it ran, was dead",
		node_title(j->d, n->number));
	if (j->move.arbiter)
		PUBLISH(j->d, moving_job_abandoned, j);
	else
		job_end(j, NULL, e.text);
	/* The other node of a move may have the job, or home its image. It then gets the signal. */
	return job_has_ended(j);
}

/* Adds @signal to the pending ones, and writes the record. */
static int queue_signal(struct job *j, uint32_t signal, bool to_all, uint32_t pid, struct err *e)
{
	struct jobid_text id = jobid_str(j->id);
	int r;

	if (j->signals.count == JOB_SIGNALS_MAX)
		return err_set(e, -EAGAIN, "%u signals are already pending for job %s",
			       JOB_SIGNALS_MAX, id.s);
	j->signals.to_all &= ~(UINT64_C(1) << j->signals.count);
	j->signals.to_all |= (uint64_t)to_all << j->signals.count;
	j->signals.pids[j->signals.count] = pid;
	j->signals.list[j->signals.count++] = (uint8_t)signal;
	j->signals.seq++;
	r = job_write_record(j);
	if (r < 0) {
		j->signals.count--;
		j->signals.seq--;
		return err_sys(e, r, "Cannot record the signal to job %s (see /run/mosix)", id.s);
	}
	return 0;
}

static int signal_job(struct job *j, uint32_t signal, bool to_all, struct err *e)
{
	int r;

	if (signal < 1 || signal > 64)
		return err_set(e, -EINVAL, "There is no signal %u", signal);
	if (signal == SIGKILL && job_is_starting(j)) {
		job_kill(j, "it got SIGKILL during its start");
		return 0;
	}
	/* Only the deputy is left, and its reader may never take the output. */
	if (job_awaits_deputy(j) && (signal == SIGKILL || signal == SIGTERM)) {
		job_lose_output(j, "it was killed before all its output was written");
		return 0;
	}
	if (!job_is_under_way(j))
		return err_set(e, -EAGAIN, "Job %s is not running", jobid_str(j->id).s);
	job_note_stop_or_cont(j, signal);
	/* A deputy stops with its job, and would stop that again. */
	if (signal == SIGCONT && job_has_stopped_deputy(j) && job_wake_deputy(j, true))
		return 0;
	if (signal == SIGKILL && j->signals.has_sent_stop && job_has_stopped_deputy(j))
		(void)job_wake_deputy(j, false);
	/* A job that its user has killed must not come back if its node dies now. */
	if (signal == SIGKILL)
		j->spec->recover = false;
	if (signal == SIGKILL && abandon_on_dead_node(j))
		return 0;
	if (signal == SIGKILL && job_freezes_with(j) && job_is_frozen(j, JOB_HELD_BY_USER)) {
		job_kill(j, "it got SIGKILL while its family was frozen");
		return 0;
	}
	r = queue_signal(j, signal, to_all, 0, e);
	/* Every job can be ended, even if its queue of signals or the journal is full. */
	if (r < 0 && signal == SIGKILL) {
		job_kill(j, "it got SIGKILL and takes no signals");
		return 0;
	}
	if (r < 0)
		return r;
	PUBLISH(j->d, job_signalled, j, signal);
	checkpoints_note_signal(j, signal);
	send_new_signal(j, signal);
	if (signal == SIGKILL && job_is_moving(j))
		PUBLISH(j->d, moving_job_killed, j, "The job was killed");
	return 0;
}

int job_signal(struct job *j, uint32_t signal, struct err *e)
{
	return signal_job(j, signal, false, e);
}

/* Half of the queue stays free for the signals of the whole job. */
int job_signal_process(struct job *j, uint32_t pid, uint32_t signal)
{
	const uint32_t first = j->spec->pid ? j->spec->pid : job_spec_first_pid(j->spec);
	int r;

	/* Such a job must neither be resumed nor recovered just to die. */
	if (parking_is_main_pid(j, pid) || (pid == first && signal == SIGKILL))
		return job_signal(j, signal, NULL);
	if (!job_is_under_way(j) || j->signals.count >= JOB_SIGNALS_MAX / 2)
		return -EAGAIN;
	r = queue_signal(j, signal, false, pid, NULL);
	if (r == 0)
		send_new_signal(j, signal);
	return r;
}

int job_terminate_all(struct job *j, struct err *e)
{
	return signal_job(j, SIGTERM, true, e);
}

int jobs_on_signal_ack(struct mosixd *d, uint32_t from, Mosix__GuestSignal *m)
{
	struct job *j = jobs_find(d, m->job);
	uint64_t first;

	if (!j || j->copy.node != from || j->copy.gen != m->gen)
		return 0;
	if (m->deputy_stop)
		hold_confirm_stop(j, m->deputy_stop);
	if (m->wakes_deputy && job_has_stopped_deputy(j))
		(void)job_wake_deputy(j, true);
	if (m->signal)
		checkpoints_note_signal(j, m->signal);
	first = j->signals.seq - j->signals.count + 1;
	if (m->seq < first)
		return 0;
	if (m->seq > j->signals.seq) {
		/* The record from before a reboot was stale. Renumber the pending signals. */
		j->signals.seq = m->seq + j->signals.count;
		return 0;
	}
	drop_signals(j, (unsigned int)(m->seq - first + 1));
	/* The next daemon may repeat the signal, and a recovered copy would take it again. */
	if (j->spec->recover)
		(void)job_write_record(j);
	return 0;
}

void jobs_on_abandon(struct mosixd *d, uint32_t from, const Mosix__Request *m, uint32_t uid)
{
	static const char why[] = "its user has restored it on another node, with --new-home";
	struct job *j;
	struct err e;

	copies_abandon(d, m->job, uid);
	j = former_job_find_meant(d, from, m, uid);
	if (!j)
		return;
	err_set(&e, 0, "job %s is killed: %s", jobid_str(j->id).s, why);
	deputy_send_notice(j, e.text);
	job_kill(j, why);
}
