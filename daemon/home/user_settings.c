/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles a user's settings for a running job, such as lock and freeze. Home records them and sends
 * them to the job's node, again whenever that node may lack them. The receiver is
 * daemon/copies/user_settings.c.
 */
#include <errno.h>

#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/need.h"
#include "daemon/home/family.h"
#include "daemon/home/jobs_priv.h"

static void send_settings(const struct job *j, bool frozen)
{
	Mosix__GuestSettings m = MOSIX__GUEST_SETTINGS__INIT;
	const Mosix__JobSpec *s = j->spec;
	const struct need need = need_of_spec(s);
	Mosix__Need wire_need = need_to_wire(&need);
	uint32_t home = j->d->config.self;

	m.need = &wire_need;
	m.has_job = m.has_gen = m.has_lock = m.has_frozen = m.has_stay = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.lock = s->lock;
	m.frozen = frozen;
	m.stay = j->d->admin.stay;
	m.n_allowed = s->n_allowed;
	m.allowed = s->allowed;
	if (s->home_only) {
		m.n_allowed = 1;
		m.allowed = &home;
	}
	m.has_memory_hint = m.has_cpu_bound = m.has_io_bound = m.has_job_class = true;
	m.memory_hint = s->spread ? 0 : s->memory_hint;
	m.cpu_bound = s->cpu_bound;
	m.io_bound = s->io_bound;
	m.job_class = s->job_class;
	m.has_pulled_seconds = j->pull.stays_until_ms > clock_ms() && j->copy.node == home;
	m.pulled_seconds = (uint32_t)((j->pull.stays_until_ms - clock_ms()) / 1000);
	m.has_wants_stats = m.wants_stats = s->former_job && !j->checkpoints.is_seen_running;
	m.has_age_ms = true;
	m.age_ms = (uint64_t)(clock_usec() - j->born_usec) / 1000;
	/* If the link is down, home sends the settings again when it comes up. */
	(void)node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_GUEST_SETTINGS, &m.base);
}

void job_send_settings(const struct job *j)
{
	if (j->state == MOSIX__JOB_STATE__JOB_RUNNING && !j->moving &&
	    !j->checkpoints.awaits_recovery)
		send_settings(j, family_is_frozen(j));
}

void job_thaw_to_move(const struct job *j)
{
	if (family_is_frozen(j))
		send_settings(j, false);
}

int job_search_error(const struct job *j, struct err *e)
{
	return err_set(e, -EAGAIN,
		       "Job %s was on %s before this node was restarted, and has not been found "
		       "again yet; try again",
		       jobid_str(j->id).s, node_title(j->d, j->copy.node));
}

int job_lock(struct job *j, bool on, struct err *e)
{
	bool before = j->spec->lock;
	int r;

	if (j->search)
		return job_search_error(j, e);

	j->spec->has_lock = true;
	j->spec->lock = on;
	r = job_write_record(j);
	if (r < 0) {
		j->spec->lock = before;
		return err_sys(e, r, "Cannot record the lock of job %s (see /run/mosix)",
			       jobid_str(j->id).s);
	}
	if (on && j->moving)
		PUBLISH(j->d, moving_job_locked, j); /* may free @j */
	else
		job_send_settings(j);
	return 0;
}

int job_freeze(struct job *j, bool on, struct err *e)
{
	struct jobid_text id = jobid_str(j->id);
	bool before = j->frozen;
	int r;

	if (j->search)
		return job_search_error(j, e);

	if (j->state != MOSIX__JOB_STATE__JOB_RUNNING || j->killed)
		return err_set(e, -EAGAIN, "Job %s is not running", id.s);
	j->frozen = on;
	r = job_write_record(j);
	if (r < 0) {
		j->frozen = before;
		return err_sys(e, r, "Cannot record that job %s is %s (see /run/mosix)", id.s,
			       on ? "frozen" : "continued");
	}
	log_info("Job %s is %s", id.s, on ? "frozen" : "continued");
	for (const struct job *member = jobs_first(j->d); member; member = member->hh.next)
		if (member == j || member->spec->parent == j->id)
			job_send_settings(member);
	return 0;
}

void jobs_send_settings(struct mosixd *d)
{
	for (struct job *j = jobs_first(d); j; j = j->hh.next)
		job_send_settings(j);
}
