/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds waiting requests by job, user, client and node; see end_waiters.h. */
#include "daemon/home/ended/end_waiters.h"

#include <errno.h>
#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"

#define WAITERS_PER_USER 1000u /* root is never refused */

enum key { BY_JOB, BY_USER, BY_CLIENT, BY_NODE, KEYS };

struct waiter {
	struct requester who;
	struct group *group[KEYS];
	struct waiter *prev[KEYS], *next[KEYS];
};

/* The waiters that have the same value in one key. A group is never empty. */
static struct group {
	uint64_t value;
	struct waiter *waiters; /* the oldest first */
	unsigned int count;
	UT_hash_handle hh;
} *groups[KEYS];

static struct group *find_group(enum key k, uint64_t value)
{
	struct group *g;

	HASH_FIND(hh, groups[k], &value, sizeof(value), g);
	return g;
}

static bool join_group(struct waiter *w, enum key k, uint64_t value)
{
	struct group *g = find_group(k, value);

	if (!g) {
		g = calloc(1, sizeof(*g));
		if (!g)
			return false;
		g->value = value;
		HASH_ADD(hh, groups[k], value, sizeof(value), g);
	}
	DL_APPEND2(g->waiters, w, prev[k], next[k]);
	g->count++;
	w->group[k] = g;
	return true;
}

static void waiter_free(struct waiter *w)
{
	for (enum key k = 0; w && k < KEYS && w->group[k]; k++) {
		struct group *g = w->group[k];

		DL_DELETE2(g->waiters, w, prev[k], next[k]);
		if (--g->count)
			continue;
		HASH_DEL(groups[k], g);
		free(g);
	}
	free(w);
}

static void drop_group(enum key k, uint64_t value)
{
	const struct group *g;

	while ((g = find_group(k, value)))
		waiter_free(g->waiters);
}

/*
 * Returns true if @uid may add a waiter. At the limit, evicts the user's oldest waiter from another
 * node, because no node reports when such a client has gone.
 */
static bool make_room(struct mosixd *d, uint32_t uid)
{
	const struct group *g = find_group(BY_USER, uid);

	if (!uid || !g || g->count < WAITERS_PER_USER)
		return true;
	for (struct waiter *w = g->waiters; w; w = w->next[BY_USER]) {
		const struct requester who = w->who;

		if (!who.node)
			continue;
		waiter_free(w);
		request_fail(d, &who, EAGAIN,
			     "Too many of your requests are waiting for jobs to end");
		return true;
	}
	return false;
}

void job_waiters_add(struct mosixd *d, const struct requester *who, uint64_t job)
{
	struct waiter *w = make_room(d, who->uid) ? calloc(1, sizeof(*w)) : NULL;
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!w || !join_group(w, BY_JOB, job) || !join_group(w, BY_USER, who->uid) ||
	    !join_group(w, BY_CLIENT, who->client_serial) || !join_group(w, BY_NODE, who->node)) {
		waiter_free(w);
		request_fail(d, who, EAGAIN,
			     "Too many of your requests are waiting for jobs to end; try again");
		return;
	}
	w->who = *who;
	/* Confirm the wait, so that the requester may ask again if the final reply is lost. */
	m.has_more = m.more = true;
	request_answer(d, who, &m);
}

void job_waiters_answer(struct mosixd *d, uint64_t job, Mosix__Reply *m)
{
	const struct group *g;

	while ((g = find_group(BY_JOB, job))) {
		const struct requester who = g->waiters->who;

		waiter_free(g->waiters);
		request_answer(d, &who, m);
	}
}

void job_waiters_client_gone(struct mosixd *d, uint64_t client)
{
	drop_group(BY_CLIENT, client);
}

void job_waiters_node_down(const struct node *n)
{
	drop_group(BY_NODE, n->number);
}

void job_waiters_mark_nodes(struct mosixd *d)
{
	for (const struct group *g = groups[BY_NODE]; g; g = g->hh.next)
		links_mark(d, (uint32_t)g->value);
}

void job_waiters_free(void)
{
	while (groups[BY_NODE])
		drop_group(BY_NODE, groups[BY_NODE]->value);
}
