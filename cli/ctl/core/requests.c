/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends requests to mosixd, and parses job numbers and seconds; see requests.h. */
#include "cli/ctl/core/requests.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/waiting_jobs.h"
#include "cli/ctl/core/errors.h"
#include "common/cleanup.h"
#include "common/config/quantity.h"
#include "common/job_id.h"
#include "common/number.h"

static bool is_hung_up(const struct chan *c)
{
	struct pollfd p = {.fd = chan_fd(c), .events = POLLRDHUP};

	return poll(&p, 1, 0) > 0;
}

int ctl_connect(struct ctl *ctl)
{
	struct err e = {0};
	int r;

	/* mosixd closes idle connections, and a command may pause long between two requests. */
	if (ctl->chan && !is_hung_up(ctl->chan))
		return 0;
	ctl->chan = chan_free(ctl->chan);
	r = client_connect(&ctl->chan, &e);
	if (r >= 0)
		return 0;
	return ctl_fail(r == -ENOENT || r == -ECONNREFUSED ? CTL_NO_DAEMON : CTL_FAILED, &e);
}

int ctl_ask(struct ctl *ctl, const Mosix__Request *q, client_progress_fn *progress, void *data,
	    Mosix__Reply **ret)
{
	struct err e = {0};
	int r;

	r = ctl_connect(ctl);
	if (r)
		return r;
	r = client_ask(ctl->chan, q, progress, data, ret, &e);
	return r < 0 ? ctl_fail(CTL_FAILED, &e) : 0;
}

int ctl_ask_op(struct ctl *ctl, Mosix__RequestOp op, Mosix__Reply **ret)
{
	Mosix__Request q = client_request(op);

	/* Root may name any user's job. */
	q.has_all = true;
	q.all = geteuid() == 0;
	return ctl_ask(ctl, &q, NULL, NULL, ret);
}

int64_t ctl_max_waiting(const struct ctl *ctl)
{
	return ctl->queued ? number_parse(ctl->queued, 0, INT64_MAX) : INT64_MAX;
}

int ctl_ask_jobs(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret)
{
	const int r = ctl_connect(ctl);
	struct err e = {0};

	if (r)
		return r;
	if (waiting_jobs_ask(ctl->chan, q, (size_t)ctl_max_waiting(ctl), ret, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	return 0;
}

int ctl_parse_job(const char *text, Mosix__Request *q)
{
	const uint64_t id = number_after(text, "", 10);
	int64_t pid;

	if (strchr(text, '.') || id >= ID_FIRST) {
		_cleanup_free_ char *job = strndup(text, strcspn(text, "_"));
		const char *mark = strchr(text, '_');
		const int64_t index = mark ? number_parse(mark + 1, 0, UINT32_MAX) : 0;

		q->job = job && number_parse(job, ID_FIRST, INT64_MAX) > 0 ? job_of_id(id) : 0;
		if (!job || (!q->job && jobid_parse(job, &q->job) < 0) || index < 0)
			return ctl_usage("'%s' is not a job number; write HOME.NUMBER, like 1.17",
					 text);
		q->has_task_index = mark != NULL;
		q->task_index = (uint32_t)index;
		q->has_job = true;
		return 0;
	}
	pid = number_parse_lax(text, 1, INT32_MAX);
	if (pid < 0)
		return ctl_usage("'%s' is neither a process number nor a job like 1.17", text);
	q->has_pid = true;
	q->pid = (int32_t)pid;
	return 0;
}

bool ctl_is_job(const Mosix__JobRow *row, const Mosix__Request *q)
{
	if (q->has_task_index)
		return row->queue && row->queue->array_job == q->job &&
		       row->queue->task_index == q->task_index;
	return q->has_job ? row->job == q->job : row->pid == q->pid;
}

const Mosix__JobRow *ctl_find_job(const Mosix__Reply *ps, const Mosix__Request *q)
{
	for (size_t i = 0; ps && i < ps->n_jobs; i++) {
		const Mosix__JobRow *row = ps->jobs[i];

		if (ctl_is_job(row, q))
			return row;
	}
	return NULL;
}

int ctl_parse_seconds(const char *text, int *ret_ms)
{
	double v;

	if (!text)
		return 0;
	if (!quantity_parse(text, QUANTITY_INTERVAL, 0.1, 86400, &v))
		return ctl_usage("'%s' is not a number of seconds from 0.1 to 86400", text);
	*ret_ms = (int)(v * 1000);
	return 0;
}
