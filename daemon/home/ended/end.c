/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records and announces the end of a job, and removes it; see end.h. */
#include "daemon/home/ended/end.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "common/job_id.h"
#include "common/log.h"
#include "common/system/wait_status.h"
#include "common/witness/request.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/journal.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/ended/survivors.h"
#include "daemon/home/family.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"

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

	if (!j->spec->parent || j->life.is_killed || (j->spec->split && j->copy.gen == 1))
		return;
	err_set(&e, 0, "job %s is lost: %s", jobid_str(j->id).s, j->end.reason);
	notices_keep(j, j->end.lost ? e.text : j->end.reason);
}

void job_archive_end(struct job *j)
{
	if (j->spec->detach && !j->end.returns && ended_jobs_add(j))
		j->record.pending_writes++;
	else if (!j->record.pending_writes)
		JOB_STEP(j, RELEASE);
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

bool job_awaits_deputy(const struct job *j)
{
	/* An automatic child reports only to its parent, which waits for the deputy. */
	return job_has_ended(j) && j->deputy.pid && !j->spec->automatic && !j->end.status &&
	       !j->end.lost && !j->end.returns;
}

bool job_has_result(const struct job *j)
{
	return job_has_ended(j) && !job_awaits_deputy(j);
}

static void record_end(struct job *j)
{
	j->record.has_end = job_write_record(j) >= 0;
	if (!j->record.has_end)
		log_err("Job %s: cannot record its end (is /run full?)", jobid_str(j->id).s);
}

static void announce_end(struct job *j)
{
	log_end(j);
	if (!j->end.returns)
		job_waiters_notify(j);
	PUBLISH(j->d, job_ended, j);
}

/* Follows job_awaits_deputy(). @problem is NULL if the job has succeeded. */
static void settle_end(struct job *j, const char *problem)
{
	if (problem) {
		j->end.status = W_EXITCODE(EXIT_FAILED, 0);
		add_warning(j, problem);
	} else {
		j->deputy.pid = 0;
	}
	record_end(j);
	announce_end(j);
}

void job_lose_output(struct job *j, const char *why)
{
	j->end.lost = true;
	settle_end(j, why);
	job_send_ended(j);
}

bool job_release(struct job *j, const Mosix__JobEnded *ack)
{
	if (job_awaits_deputy(j) && !ack)
		job_lose_output(j, "its mosix-run has not confirmed that all output is written");
	else if (job_awaits_deputy(j))
		settle_end(j,
			   ack->status ? "its mosix-run has failed at its output or input" : NULL);
	return JOB_STEP(j, RELEASE);
}

void job_note_end(struct job *j, const Mosix__GuestExited *m, const char *text)
{
	j->end.status = m ? m->status : SIGKILL;
	j->end.lost = !m || m->lost;
	j->end.max_rss = m ? m->max_rss : 0;
	if (m && m->cpu_usec)
		j->usage.cpu_usec = m->cpu_usec;
	if (!j->end.lost)
		text = m->text;
	snprintf(j->end.reason, sizeof(j->end.reason), "%s", text ? text : "");
	explain_sigill(j);
	if (!j->end.status && !j->end.lost && survivor_doubt(j)) {
		j->end.status = W_EXITCODE(EXIT_FAILED, 0);
		add_warning(j, survivor_doubt(j));
	}
	if (job_pids_spend(j, m ? m->last_pid : 0) && !j->end.lost)
		add_warning(j,
			    "the job has outgrown its block of PIDs, so some of its processes have "
			    "had the same PIDs as those of your other jobs");
	PUBLISH(j->d, job_ending, j);
	record_end(j);
	family_note_end(j);
	keep_end_for_root(j);
	job_send_ended(j);
	if (job_has_result(j))
		announce_end(j);
	/* Without a live deputy, no acknowledgement will come. */
	if (j->deputy.pidfd < 0 && job_awaits_deputy(j))
		job_release(j, NULL);
	else if (j->deputy.pidfd < 0)
		job_archive_end(j);
}

void job_remove(struct job *j)
{
	int r;

	if (j->spec->parent)
		witness_set_root(j->id, 0);
	r = journal_remove(JOURNAL_JOBS, jobid_str(j->id).s);
	if (r < 0)
		log_err("Cannot remove the record of job %s: %s", jobid_str(j->id).s, strerror(-r));
	if (j->spec->detach && !ended_jobs_has(j->d, j->id))
		job_store_remove(j->d, j->id);
	if (!j->spec->detach && !j->spec->automatic && !j->end.returns)
		ended_jobs_keep_status(j);
	if (j->end.delayed)
		jobs_send_ack(j->d, j->end.delayed_from, j->id, j->end.delayed->gen);
	if (j->record.withholds_ack)
		jobs_send_ack(j->d, j->copy.node, j->id, j->copy.gen);
	job_drop(j);
}
