/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records a job's lock and freeze, and sends them to its node; see user_settings.h. */
#include "daemon/home/user_settings.h"

#include <errno.h>

#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "job/container/job_spec.h"

int job_search_error(const struct job *j, struct err *e)
{
	return err_set(e, -EAGAIN,
		       "Job %s was on %s before this node was restarted, and has not been found "
		       "again yet; try again",
		       jobid_str(j->id).s, node_title(j->d, j->copy.node));
}

bool job_root_forbids(const struct mosixd *d, uint32_t uid, bool is_roots, const char *order,
		      struct err *e)
{
	if (!uid || !is_roots || !d->config.conf.strict_users)
		return false;
	return err_set(e, true, "root has %s, and only root can undo that", order);
}

int job_lock(struct job *j, bool on, struct err *e)
{
	bool before = j->spec->lock;
	int r;

	if (job_is_sought(j))
		return job_search_error(j, e);
	if (j->spec->resident && !on)
		return err_set(e, -EPERM, "Job %s " JOB_IS_RESIDENT, jobid_str(j->id).s);

	j->spec->has_lock = true;
	j->spec->lock = on;
	r = job_write_record(j);
	if (r < 0) {
		j->spec->lock = before;
		return err_sys(e, r, "Cannot record the lock of job %s (see /run/mosix)",
			       jobid_str(j->id).s);
	}
	if (on && job_is_moving(j))
		PUBLISH(j->d, moving_job_locked, j);
	else
		job_send_settings(j);
	return 0;
}

int job_freeze(struct job *j, bool on, struct err *e)
{
	struct jobid_text id = jobid_str(j->id);
	bool before = job_is_frozen(j, LIFE_FROZEN_BY_USER);
	int r;

	if (job_is_sought(j))
		return job_search_error(j, e);

	if (!job_is_under_way(j) || j->life.is_killed)
		return err_set(e, -EAGAIN, "Job %s is not running", id.s);
	life_set_freeze(&j->life, LIFE_FROZEN_BY_USER, on);
	r = job_write_record(j);
	if (r < 0) {
		life_set_freeze(&j->life, LIFE_FROZEN_BY_USER, before);
		return err_sys(e, r, "Cannot record that job %s is %s (see /run/mosix)", id.s,
			       on ? "frozen" : "continued");
	}
	log_info("Job %s is %s", id.s, on ? "frozen" : "continued");
	for (const struct job *member = jobs_first(j->d); member; member = member->hh.next)
		if (member == j || job_freezes_with(member) == j->id)
			job_send_settings(member);
	return 0;
}
