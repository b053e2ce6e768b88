/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the path in the job's description, or in the record of its end; see job_output.h. */
#include "daemon/api/job_output.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/requester.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/save_notice.h"

bool job_output_answer(struct mosixd *d, const struct requester *who, uint64_t job)
{
	const Mosix__JobRecord *ended = ended_jobs_record(d, job);
	const struct job *j = jobs_find(d, job);
	_cleanup_free_ char *own = j ? save_notice_path(j->spec) : NULL;
	Mosix__JobOutput o = MOSIX__JOB_OUTPUT__INIT;
	Mosix__Reply m = MOSIX__REPLY__INIT;
	const Mosix__QueueOptions *q;
	char far[2 * PATH_MAX + 64];

	if (!ended && !j)
		return false;
	o.job = job;
	o.uid = ended ? ended->uid : j->spec->uid;
	o.path = ended ? ended->output : own;
	o.has_ended = ended != NULL;
	o.is_starting = !ended && (job_is_starting(j) || job_looks_unstarted(j));
	if (who->uid && who->uid != o.uid)
		return false;
	q = ended ? ended_jobs_options(d, job) : j->spec->queue;
	if (q && q->array && q->array->n_ranges) {
		request_fail(d, who, EINVAL,
			     "job %s is an array; name one of its tasks, like %s_%u",
			     jobid_str(job).s, jobid_str(job).s, q->array->ranges[0]);
		return true;
	}
	if (o.path && !who->client_serial) {
		snprintf(far, sizeof(far), CONF_MFS_MOUNT "/%u%s", d->config.self, o.path);
		o.path = far;
	}
	m.output = &o;
	request_answer(d, who, &m);
	return true;
}
