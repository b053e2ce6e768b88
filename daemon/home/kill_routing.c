/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Home asks one job after the other, and each reply says where the search stands. So home may
 * forget it in a restart. See kill_routing.h.
 */
#include "daemon/home/kill_routing.h"

#include <errno.h>
#include <signal.h>

#include "common/clock.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/life.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/signals.h"
#include "daemon/mfs/barrier.h"
#include "job/container/job_spec.h"

#define PATIENCE_MS 60000
#define POLL_MS 250 /* a proxy will ask again, and its root's other calls wait meanwhile */
/* Other users choose their jobs' PIDs and nodes, so those jobs may delay a call only a little. */
#define STRANGERS_MAX 4
#define STRANGERS_MS 3000
#define NO_RANK UINT64_MAX

static bool is_stranger(const struct job *j, const struct job *asker)
{
	return j->spec->uid != asker->spec->uid;
}

/* False if @j will not answer soon. A link that is down for a moment does not count. */
static bool can_answer(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && !n->reported_lost;
}

static bool is_tree_from(const struct job *j, const struct job *root)
{
	return j->spec->split && j->spec->pid == root->kill.tree && j->copy.gen > 1 &&
	       !is_stranger(j, root) &&
	       j->spec->parent == (root->spec->parent ? root->spec->parent : root->id);
}

/*
 * Returns the place of @j in the search: the user's own jobs come first, so that no other user's
 * job can hide them, and among those the ones whose PIDs begin just below @pid.
 */
static uint64_t rank_of(const struct job *j, const struct job *asker, uint32_t pid)
{
	const Mosix__JobSpec *s = j->spec;
	uint32_t distance;

	if (j == asker || job_has_ended(j) || (job_is_starting(j) && !s->restore_file) || !s->pids)
		return NO_RANK;
	if (asker->kill.tree)
		return is_tree_from(j, asker) ? (uint32_t)j->id : NO_RANK;
	distance = pid == s->pid ? 0 : pid - job_spec_first_pid(s);
	if (distance >= JOB_PID_RANGE_MAX)
		return NO_RANK;
	return (uint64_t)is_stranger(j, asker) << 63 | (uint64_t)distance << 32 | (uint32_t)j->id;
}

/* A job has a PID beyond its block only if it has outgrown that, so it must not delay the call. */
static bool is_worth_asking(const struct job *j, const struct job *asker, uint32_t pid)
{
	const Mosix__JobSpec *s = j->spec;

	if (!asker->kill.tree && pid != s->pid && pid - s->pids->first >= s->pids->count)
		return can_answer(j) && !job_is_sought(j) && !job_awaits_recovery(j) &&
		       node_is_reachable(nodes_find(j->d, j->copy.node));
	return !is_stranger(j, asker) || can_answer(j);
}

/* Returns the job to ask after @last, which may be NULL; or NULL if none is left. */
static struct job *next_candidate(const struct job *asker, const struct job *last, uint32_t pid)
{
	const uint64_t after = last ? rank_of(last, asker, pid) : 0;
	uint64_t best = NO_RANK;
	struct job *found = NULL;

	for (struct job *j = jobs_first(asker->d); j; j = j->hh.next) {
		const uint64_t rank = rank_of(j, asker, pid);

		if (rank > after && rank < best && is_worth_asking(j, asker, pid)) {
			best = rank;
			found = j;
		}
	}
	return found;
}

static void send_to_copy(const struct job *j, uint16_t type, Mosix__Kill *m)
{
	m->job = j->id;
	m->gen = j->copy.gen;
	(void)node_send(j->d, j->copy.node, type, &m->base);
}

static void answer(const struct job *asker, Mosix__Kill *m, uint32_t error)
{
	m->has_error = true;
	m->error = error;
	send_to_copy(asker, MOSIX__MSG_TYPE__MSG_KILL_ANSWER, m);
}

/* Returns what kill() is to report. */
static uint32_t signal_parked(struct job *asker, struct job *j, uint32_t signal)
{
	if (signal && job_signal(j, signal, NULL) < 0)
		return EPERM;
	asker->kill.is_delivered = true;
	return 0;
}

/* If the user's own job does not answer, its process may well live. EPERM says so. */
static void search(struct job *asker, const struct job *last, Mosix__Kill *m)
{
	const int64_t waited_ms = clock_ms() - asker->kill.begun_ms;
	struct job *j = next_candidate(asker, last, m->pid);

	if (asker->kill.is_delivered) {
		answer(asker, m, 0);
		return;
	}
	if (j && !j->copy.node && !is_stranger(j, asker) && parking_is_main_pid(j, m->pid)) {
		answer(asker, m, signal_parked(asker, j, m->signal));
		return;
	}
	if (j && is_stranger(j, asker) &&
	    (waited_ms > STRANGERS_MS || ++asker->kill.strangers > STRANGERS_MAX))
		j = NULL;
	if (!j || !can_answer(j) ||
	    waited_ms > (asker->kill.tree && !m->signal ? POLL_MS : PATIENCE_MS)) {
		answer(asker, m, j ? EPERM : ESRCH);
		return;
	}
	/* Any user can give a process the PID that root means, so root too only learns of it. */
	m->has_forbidden = true;
	m->forbidden = is_stranger(j, asker);
	send_to_copy(j, MOSIX__MSG_TYPE__MSG_KILL_ORDER, m);
}

static void begin_search(struct mosixd *d, uint64_t job, uint64_t serial)
{
	struct job *asker = jobs_find(d, job);
	Mosix__Kill m = MOSIX__KILL__INIT;

	if (!asker || asker->kill.serial != serial || asker->kill.gen != asker->copy.gen)
		return;
	m.has_job = m.has_gen = m.has_asker = m.has_asker_gen = true;
	m.has_serial = m.has_pid = m.has_signal = true;
	m.asker = job;
	m.asker_gen = asker->kill.gen;
	m.serial = serial;
	m.pid = asker->kill.pid;
	m.signal = asker->kill.signal;
	search(asker, NULL, &m);
}

/* Returns the job whose present copy has sent @m, or NULL. */
static struct job *find_sender(struct mosixd *d, uint32_t from, const Mosix__Kill *m)
{
	struct job *j = jobs_find(d, m->job);

	return j && j->copy.node == from && j->copy.gen == m->gen ? j : NULL;
}

static bool is_valid(const Mosix__Kill *m)
{
	return m->pid > 1 && m->pid <= INT32_MAX && m->signal < NSIG;
}

int kill_routing_on_ask(struct mosixd *d, uint32_t from, Mosix__Kill *m)
{
	struct job *asker = find_sender(d, from, m);

	if (!is_valid(m))
		return -EPROTO;
	if (!asker)
		return 0;
	if (asker->kill.gen != m->gen || asker->kill.serial != m->serial)
		asker->kill = (struct job_kill){m->gen,     m->pid, m->signal, m->serial,
						clock_ms(), 0,      m->tree,   false};
	asker->kill.strangers = 0;
	/* The handler of a signal may read files that its sender has just changed. */
	if (!m->signal || !mfs_barrier(d, begin_search, asker->id, m->serial))
		begin_search(d, asker->id, m->serial);
	return 0;
}

int kill_routing_on_done(struct mosixd *d, uint32_t from, Mosix__Kill *m)
{
	const struct job *asked = find_sender(d, from, m);
	struct job *asker = jobs_find(d, m->asker);

	if (!is_valid(m))
		return -EPROTO;
	if (!asked || !asker || asker->kill.gen != m->asker_gen ||
	    asker->kill.serial != m->serial || asker->copy.gen != m->asker_gen ||
	    rank_of(asked, asker, m->pid) == NO_RANK)
		return 0;
	if (m->error == ESRCH)
		search(asker, asked, m);
	else
		answer(asker, m, m->error ? EPERM : 0);
	return 0;
}
