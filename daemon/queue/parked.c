/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds room for parked jobs; see parked.h. */
#include "daemon/queue/parked.h"

#include <sys/param.h>

#include "common/cleanup.h"
#include "common/hash.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/need.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"
#include "daemon/queue/time_limit.h"
#include "daemon/sample/sample.h"

static struct parked_job {
	struct job *job;
	struct line_job *in_line;
	uint64_t request_hash;  /* of the need and the nodes with which it is in the line */
	struct grant_ref grant; /* while it resumes */
	UT_hash_handle hh;
} *parked;

static struct parked_job *find_parked(const struct job *j)
{
	struct parked_job *p;

	HASH_FIND_PTR(parked, &j, p);
	return p;
}

struct need parked_need(const struct job *j)
{
	struct need need = need_of_spec(j->spec);

	need.memory_mib = mib(job_parked_memory(j));
	if (need.limit_s)
		need.limit_s -= (uint32_t)MIN(j->queued.ran_ms / 1000, need.limit_s - 1);
	return need;
}

static void line_up(struct parked_job *p)
{
	const struct job *j = p->job;
	const Mosix__QueueOptions *q = j->spec->queue;
	_cleanup_free_ uint32_t *nodes = calloc(nodes_count(j->d), sizeof(*nodes));
	struct line_request rq = {
		.job = j->id,
		.need = parked_need(j),
		.since_ms = asking_time_ms(q ? q->submitted_ms : j->start_time * 1000),
		.resumes = !j->spec->time_limit || j->queued.ran_ms, /* a new slice has no claim */
		.allowed = nodes};
	uint64_t hash;

	if (!nodes)
		return;
	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next)
		if (job_can_resume_on(j, n))
			nodes[rq.allowed_count++] = n->number;
	node_numbers_sort(nodes, rq.allowed_count);
	hash = hash_more(HASH_START, &rq.need, sizeof(rq.need));
	hash = hash_more(hash, nodes, rq.allowed_count * sizeof(*nodes));
	if (p->in_line && hash == p->request_hash)
		return;
	p->request_hash = hash;
	p->in_line = asking_remove(j->d, p->in_line);
	if (rq.allowed_count)
		p->in_line = asking_add(j->d, &rq);
}

void parked_forget(struct job *j)
{
	struct parked_job *p = find_parked(j);

	if (!p)
		return;
	asking_remove(j->d, p->in_line);
	asking_decline(j->d, &p->grant);
	HASH_DEL(parked, p);
	free(p);
}

void parked_update(struct job *j)
{
	struct parked_job *p = find_parked(j);

	if (!job_is_parked(j) || job_has_ended(j)) {
		parked_forget(j);
		return;
	}
	if (!p) {
		p = calloc(1, sizeof(*p));
		if (!p)
			return;
		p->job = j;
		HASH_ADD_PTR(parked, job, p);
	}
	time_limit_on_parked(j);
	if (!j->copy.node)
		asking_decline(j->d, &p->grant);
	if (job_wants_resume(j))
		line_up(p);
	else
		p->in_line = asking_remove(j->d, p->in_line);
}

void parked_on_granted(struct job *j, struct grant_ref grant)
{
	const struct node *n = nodes_find(j->d, grant.node);
	struct parked_job *p = find_parked(j);

	p->in_line = asking_remove(j->d, p->in_line);
	p->grant = grant;
	if (!job_wants_resume(j) || !job_can_resume_on(j, n) || !job_resume(j, n, grant.serial))
		parked_update(j);
}

const struct line_job *parked_in_line(const struct job *j)
{
	const struct parked_job *p = find_parked(j);

	return p ? p->in_line : NULL;
}

unsigned int parked_count(void)
{
	return HASH_COUNT(parked);
}

void parked_tick(void)
{
	struct parked_job *p, *next;

	HASH_ITER (hh, parked, p, next)
		parked_update(p->job);
}
