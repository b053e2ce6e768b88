/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records and announces the end of a job, and removes it; see end.h. */
#include "daemon/home/ended/end.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "common/job_id.h"
#include "common/log.h"
#include "common/system/wait_status.h"
#include "common/witness/request.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/journal.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/family.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/job_search.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/start/start_order.h"

static void log_end(const struct job *j)
{
	if (j->spec->split && j->copy.gen == 1)
		return; /* its process goes on in the root */
	if (j->end.lost)
		log_warn("Job %s is lost: %s", jobid_str(j->id).s, j->end.reason);
	else if (!j->spec->automatic)
		log_info("Job %s has ended: it %s", jobid_str(j->id).s,
			 wait_status_text((int)j->end.status).s);
}

/* A child's deputy prints this inside the root, whose output may go nowhere. */
static void keep_end_for_root(const struct job *j)
{
	struct err e;

	if (!j->spec->parent || j->killed || (j->spec->split && j->copy.gen == 1))
		return;
	err_set(&e, 0, "job %s is lost: %s", jobid_str(j->id).s, j->end.reason);
	notices_keep(j, j->end.lost ? e.text : j->end.reason);
}

void job_archive_end(struct job *j)
{
	if (j->spec->detach && !j->end.returns && ended_jobs_add(j))
		j->record.pending_writes++;
	else if (!j->record.pending_writes)
		job_forget(j);
}

/* Goes on with a start that has waited for its record. May free @j. */
static void begin_recorded(struct job *j, int r)
{
	struct err e;

	if (r == 0 && !j->killed) {
		job_begin(j);
		return;
	}
	err_sys(&e, r, "cannot write the job's record to " JOURNAL_DETACHED);
	j->never_ran = true;
	job_start_failed(j, EXIT_FAILED, j->killed ? "The job was killed" : e.text);
}

bool job_stored(struct mosixd *d, uint64_t job, unsigned int writes, int r)
{
	struct job *j = jobs_find(d, job);

	/*
	 * The disk still shows the job as running. Keep the record in /run, or the next daemon
	 * would search for the job.
	 */
	if (j && r < 0 && j->state == MOSIX__JOB_STATE__JOB_ENDED)
		return false;
	if (j && r < 0 && (job_looks_unstarted(j) || parking_awaits_record(j)))
		return false;
	/* job_begin() will have to know that the record is missing. */
	if (j && r < 0 && j->spec->queue && j->network.awaits)
		return false;
	if (!j || j->record.pending_writes < writes)
		return true;
	j->record.pending_writes -= writes;
	if (j->record.pending_writes)
		return true;
	parking_review(j);
	if (j->record.withholds_start)
		job_send_start_result(j, 0, NULL);
	j->record.withholds_start = false;
	if (j->state == MOSIX__JOB_STATE__JOB_ENDED)
		job_forget(j);
	else if (j->queued.awaits_record)
		begin_recorded(j, r);
	return true;
}

static void add_warning(struct job *j, const char *text)
{
	const size_t len = strlen(j->end.reason);

	snprintf(j->end.reason + len, sizeof(j->end.reason) - len, "%s%s", len ? "; also, " : "",
		 text);
}

/* A shell reports the SIGILL of its last command by its exit status. */
static void explain_sigill(struct job *j)
{
	const int status = (int)j->end.status;
	const bool is_sigill = WIFSIGNALED(status) ? WTERMSIG(status) == SIGILL
						   : WEXITSTATUS(status) == 128 + SIGILL;
	char list[CPU_LIST_MAX];
	struct err e;

	if (!is_sigill || !compatibility_lacks_instructions(nodes_find(j->d, j->copy.node), list))
		return;
	err_set(&e, 0,
		"the program has met an illegal instruction, perhaps because the CPU of %s lacks "
		"some that home has, such as %s; choose another node, or build it for that CPU",
		node_title(j->d, j->copy.node), list);
	add_warning(j, e.text);
}

void job_end(struct job *j, const Mosix__GuestExited *m, const char *text)
{
	for (size_t i = 0; m && i < m->n_notices; i++)
		notices_keep(j, m->notices[i]);
	if (j->state == MOSIX__JOB_STATE__JOB_ENDED || parking_on_copy_end(j, m, text))
		return;
	/* A job with an exit status has run, even if GuestStartResult never arrived. */
	if (m && !m->lost)
		job_started(j);
	j->never_ran |= m && m->never_ran && j->state == MOSIX__JOB_STATE__JOB_STARTING;
	/* A deputy that came back and found no job would run the program a second time. */
	if (j->spec->automatic && !j->spec->split && !j->never_ran)
		job_started(j);
	if (j->state == MOSIX__JOB_STATE__JOB_STARTING) {
		j->never_ran |= j->queued.awaits_record;
		j->end.lost = j->spec->queue && !j->never_ran && !j->killed;
		job_start_failed(j, EXIT_FAILED, m && m->text ? m->text : text);
		return;
	}
	checkpoint_fail(j, "It has ended");
	if ((!m || m->lost) && recovery_plan(j, m && m->text ? m->text : text))
		return;
	job_search_end(j);
	job_set_state(j, MOSIX__JOB_STATE__JOB_ENDED);
	j->end.status = m ? m->status : SIGKILL;
	j->end.lost = !m || m->lost;
	j->end.max_rss = m ? m->max_rss : 0;
	if (m && m->cpu_usec)
		j->usage.cpu_usec = m->cpu_usec;
	snprintf(j->end.reason, sizeof(j->end.reason), "%s",
		 m && m->text          ? m->text
		 : j->end.lost && text ? text
				       : "");
	explain_sigill(j);
	if (job_pids_spend(j, m ? m->last_pid : 0) && !j->end.lost)
		add_warning(j,
			    "the job has outgrown its block of PIDs, so some of its processes have "
			    "had the same PIDs as those of your other jobs");
	PUBLISH(j->d, job_ending, j);
	j->record.has_end = job_write_record(j) >= 0;
	if (!j->record.has_end)
		log_err("Job %s: cannot record its end (is /run full?)", jobid_str(j->id).s);
	family_note_end(j);
	keep_end_for_root(j);
	log_end(j);
	job_send_ended(j);
	if (!j->end.returns)
		job_waiters_notify(j);
	PUBLISH(j->d, job_ended, j);
	/* Without a live deputy, no acknowledgement will come. */
	if (j->deputy.pidfd < 0)
		job_archive_end(j);
}

bool job_secure_end(struct job *j, uint32_t from, uint32_t gen)
{
	if (parking_needs_report(j, gen))
		return false;
	/* The end of another copy is not the job's. */
	if (j->state != MOSIX__JOB_STATE__JOB_ENDED || j->copy.gen != gen || j->copy.node != from)
		return true;
	if (!j->record.has_end)
		j->record.has_end = job_write_record(j) >= 0;
	j->record.withholds_ack = !j->record.has_end || j->record.pending_writes;
	return !j->record.withholds_ack;
}

void job_release_end(const struct job *j)
{
	if (j->record.withholds_ack)
		jobs_send_ref(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_GUEST_EXITED_ACK, j->id,
			      j->copy.gen);
}

void job_kill(struct job *j, const char *why)
{
	if (j->killed || j->state == MOSIX__JOB_STATE__JOB_ENDED)
		return;
	log_info("Job %s is killed: %s", jobid_str(j->id).s, why);
	j->killed = true;
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot record that it was killed", jobid_str(j->id).s);
	parking_review(j);
	/* During a move, only the arbiter knows which copy to kill. */
	if (j->moving)
		PUBLISH(j->d, moving_job_killed, j, why);
	else
		job_send_kill(j);
}

void job_catch_up(struct job *j)
{
	if (j->state == MOSIX__JOB_STATE__JOB_ENDED) {
		job_remove_if_over(j);
		return;
	}
	if (j->killed) {
		job_send_kill(j);
		return;
	}
	job_send_settings(j);
	job_send_signals(j);
	former_job_catch_up(j);
	job_link_update(j);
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
