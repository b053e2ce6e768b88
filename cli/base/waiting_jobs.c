/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fetches and merges the pages of waiting jobs; see waiting_jobs.h. */
#include "cli/base/waiting_jobs.h"

#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"

bool job_is_waiting(const Mosix__JobRow *row)
{
	return row->state && !strcmp(row->state, "waiting");
}

bool job_is_parked(const Mosix__JobRow *row)
{
	return row->state && !strcmp(row->state, "parked");
}

static int compare_jobs(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

int waiting_jobs_merge(Mosix__Reply *to, Mosix__Reply *from, size_t max)
{
	const size_t count = to->n_jobs;
	_cleanup_free_ uint64_t *known = calloc(count + 1, sizeof(*known));
	size_t kept = 0;

	if (!known || ARRAY_RESERVE(to->jobs, ARRAY_NO_CAPACITY, count + from->n_jobs) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < count; i++)
		known[i] = to->jobs[i]->job;
	qsort(known, count, sizeof(*known), compare_jobs);
	for (size_t i = 0; i < from->n_jobs; i++) {
		Mosix__JobRow *row = from->jobs[i];

		if (i < max && !bsearch(&row->job, known, count, sizeof(*known), compare_jobs))
			to->jobs[to->n_jobs++] = row;
		else
			from->jobs[kept++] = row;
	}
	from->n_jobs = kept;
	return 0;
}

/* Appends further pages to @pages, which is the reply to @q, until it has @max jobs. */
static int add_pages(struct chan *c, Mosix__Request q, size_t max, Mosix__Reply *pages,
		     struct err *e)
{
	size_t capacity = pages->n_jobs;

	while (pages->waiting_from > q.waiting_from && pages->n_jobs < max) {
		_cleanup_(msg_freep) Mosix__Reply *m = NULL;
		int r;

		q.waiting_from = pages->waiting_from;
		r = client_ask(c, &q, NULL, NULL, &m, e);
		if (r < 0)
			return r;
		if (ARRAY_RESERVE(pages->jobs, capacity, pages->n_jobs + m->n_jobs) < 0)
			return err_sys(e, -ENOMEM, "cannot list the waiting jobs");
		for (size_t i = 0; i < m->n_jobs; i++)
			pages->jobs[pages->n_jobs++] = m->jobs[i];
		m->n_jobs = 0;
		pages->waiting_from = m->waiting_from;
	}
	return 0;
}

/* Gets the jobs that do not wait. Thousands of those need pages too. */
static int ask_started(struct chan *c, Mosix__Request q, Mosix__Reply **all, struct err *e)
{
	int r = client_ask(c, &q, NULL, NULL, all, e);

	while (r >= 0 && (*all)->jobs_from > q.jobs_from) {
		_cleanup_(msg_freep) Mosix__Reply *m = NULL;

		q.has_jobs_from = true;
		q.jobs_from = (*all)->jobs_from;
		r = client_ask(c, &q, NULL, NULL, &m, e);
		if (r < 0)
			return r;
		(*all)->jobs_from = m->jobs_from;
		if (waiting_jobs_merge(*all, m, SIZE_MAX) < 0)
			return err_sys(e, -ENOMEM, "cannot list the jobs");
	}
	return r;
}

int waiting_jobs_ask(struct chan *c, const Mosix__Request *q, size_t max, Mosix__Reply **ret,
		     struct err *e)
{
	_cleanup_(msg_freep) Mosix__Reply *before = NULL, *pages = NULL, *after = NULL;
	Mosix__Request page = *q;
	int r = ask_started(c, *q, &before, e);

	if (r < 0)
		return r;
	if (!before->has_waiting_from) {
		*ret = steal_ptr(before);
		return 0;
	}
	page.has_waiting_from = true;
	page.waiting_from = before->waiting_from;
	r = client_ask(c, &page, NULL, NULL, &pages, e);
	if (r >= 0)
		r = add_pages(c, page, max, pages, e);
	/* Only @after has a job that has just started; only @before, one that now waits again. */
	if (r >= 0)
		r = ask_started(c, *q, &after, e);
	if (r < 0)
		return r;
	if (waiting_jobs_merge(after, before, SIZE_MAX) < 0 ||
	    waiting_jobs_merge(after, pages, max) < 0)
		return err_sys(e, -ENOMEM, "cannot list the waiting jobs");
	*ret = steal_ptr(after);
	return 0;
}
