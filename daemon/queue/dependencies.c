/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a list of dependencies for each job that others wait for; see dependencies.h. */
#include "daemon/queue/dependencies.h"

#include <assert.h>
#include <errno.h>
#include <utlist.h>

#include "common/cleanup.h"

/* A waiting job has an array of these, which ends with one whose @waiter is NULL. */
struct dependency {
	struct waiting_job *waiter;
	struct awaited_job *on; /* NULL: it has ended */
	struct dependency *prev, *next;
};

static struct awaited_job {
	uint64_t job;
	struct dependency *list;
	UT_hash_handle hh;
} *awaited;

static struct awaited_job *find_awaited(uint64_t job)
{
	struct awaited_job *a;

	HASH_FIND(hh, awaited, &job, sizeof(job), a);
	return a;
}

int dependencies_add(struct waiting_job *w)
{
	const Mosix__WaitingJob *m = w->record;

	if (!m->n_after)
		return 0;
	w->after = calloc(m->n_after + 1, sizeof(*w->after));
	if (!w->after)
		return -ENOMEM;
	for (size_t i = 0; i < m->n_after; i++) {
		struct awaited_job *a = find_awaited(m->after[i]);

		if (!a) {
			a = calloc(1, sizeof(*a));
			if (!a)
				return -ENOMEM;
			a->job = m->after[i];
			HASH_ADD(hh, awaited, job, sizeof(a->job), a);
		}
		w->after[i] = (struct dependency){.waiter = w, .on = a};
		DL_APPEND(a->list, &w->after[i]);
	}
	return 0;
}

static void forget(struct dependency *x)
{
	struct awaited_job *a = steal_ptr(x->on);

	if (!a)
		return;
	DL_DELETE(a->list, x);
	if (a->list)
		return;
	assert(awaited);
	HASH_DEL(awaited, a);
	free(a);
}

void dependencies_remove(struct waiting_job *w)
{
	for (struct dependency *x = w->after; x && x->waiter; x++)
		forget(x);
	free(steal_ptr(w->after));
}

struct waiting_job *dependencies_take(uint64_t job)
{
	const struct awaited_job *a = find_awaited(job);
	struct dependency *x = a ? a->list : NULL;

	if (!x)
		return NULL;
	forget(x);
	return x->waiter;
}
