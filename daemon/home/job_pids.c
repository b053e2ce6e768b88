/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses ranges of PIDs and routes signals between jobs; see job_pids.h. Home asks one job after
 * the other, and each reply says where the search stands. So home may forget all in a restart.
 */
#include "daemon/home/job_pids.h"

#include <errno.h>
#include <signal.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"
#include "daemon/mfs/barrier.h"
#include "job/container/job_spec.h"

#define RANGE_MAX (1u << 17) /* what mosix-run proposes with the highest pid_max */
#define PATIENCE_MS 60000
#define POLL_MS 250 /* a proxy will ask again, and its root's other calls wait meanwhile */
/* Other users choose their jobs' ranges and nodes, so those jobs may delay a call only a little. */
#define STRANGERS_MAX 4
#define STRANGERS_MS 3000

/* -------------------------------------------------------------------------------- ranges */

static bool is_valid_range(const Mosix__PidRange *r)
{
	return !r->base.n_unknown_fields && r->first >= INIT_PIDS_MIN && r->first <= INT32_MAX &&
	       r->count <= RANGE_MAX;
}

/* The ranges in use, side by side: a walk over the jobs themselves takes twenty times as long. */
static struct used_range {
	uint32_t job; /* the lower half of its number */
	uint32_t uid, first, count;
} *used;
static size_t used_count, used_max;

void job_pids_forget(struct job *j)
{
	size_t i = used_count;

	while (i && used[i - 1].job != (uint32_t)j->id)
		i--;
	if (i)
		used[i - 1] = used[--used_count];
}

/* Without memory the range stays unknown, and another job may get an overlapping one. */
void job_pids_note(struct job *j)
{
	const Mosix__PidRange *r = j->spec->pids;

	job_pids_forget(j);
	if (r && j->state != MOSIX__JOB_STATE__JOB_ENDED &&
	    ARRAY_RESERVE(used, used_max, used_count + 1) == 0)
		used[used_count++] =
			(struct used_range){(uint32_t)j->id, j->spec->uid, r->first, r->count};
}

struct room {
	uint32_t below; /* down to where the next job's PIDs begin, or all that a job needs */
	uint32_t above; /* likewise */
	bool is_shared; /* with another user's job, which counts only between equal rooms */
};

static struct room find_room(uint32_t uid, const Mosix__PidRange *r)
{
	struct room room = {r->count, r->count, false};

	for (size_t i = 0; i < used_count; i++) {
		const struct used_range *other = &used[i];

		if (other->uid != uid)
			room.is_shared |= other->first - r->first < r->count ||
					  r->first - other->first < other->count;
		else if (other->first > r->first)
			room.above = MIN(room.above, other->first - r->first);
		else if (r->first - other->first < other->count)
			room.below = MIN(room.below, r->first - other->first);
	}
	return room;
}

static uint64_t score_of(struct room room)
{
	return 2 * (uint64_t)MIN(room.below, room.above) + !room.is_shared;
}

static bool is_free(struct room room, const Mosix__PidRange *r)
{
	return MIN(room.below, room.above) == r->count && !room.is_shared;
}

/*
 * If no proposal is free, takes the one with the most room, and ends it where the next job begins.
 * The new job then sees the early processes of older ones, as the check of a PID file needs it.
 */
int job_pids_choose(uint32_t uid, Mosix__JobStart *m, struct err *e)
{
	struct room best;
	size_t chosen = 0;

	msg_free(steal_ptr(m->spec->pids));
	for (size_t i = 0; i < m->n_pids; i++)
		if (i == JOB_PID_RANGES_MAX || !is_valid_range(m->pids[i]))
			return err_set(e, -EINVAL, "The job's range of process IDs is not valid");
	if (!m->n_pids)
		return 0;
	best = find_room(uid, m->pids[0]);
	for (size_t i = 1; i < m->n_pids && !is_free(best, m->pids[chosen]); i++) {
		const struct room room = find_room(uid, m->pids[i]);

		if (score_of(room) > score_of(best)) {
			best = room;
			chosen = i;
		}
	}
	m->spec->pids = m->pids[chosen];
	m->spec->pids->count = best.above;
	m->pids[chosen] = m->pids[--m->n_pids];
	return 0;
}

/* ------------------------------------------------------------------------------- signals */

#define NO_RANK UINT64_MAX

static bool is_stranger(const struct job *j, const struct job *asker)
{
	return j->spec->uid != asker->spec->uid;
}

/* False if @j will not answer soon. A link that is down for a moment does not count. */
static bool can_answer(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && !n->reported_lost && (!node_info(n) || node_info(n)->descriptors);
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

	if (j == asker || j->state == MOSIX__JOB_STATE__JOB_ENDED ||
	    (j->state == MOSIX__JOB_STATE__JOB_STARTING && !s->restore_file) || !s->pids)
		return NO_RANK;
	if (asker->kill.tree)
		return is_tree_from(j, asker) ? (uint32_t)j->id : NO_RANK;
	distance = pid == s->pid ? 0 : pid - s->pids->first;
	if (distance >= s->pids->count)
		return NO_RANK;
	return (uint64_t)is_stranger(j, asker) << 63 | (uint64_t)distance << 32 | (uint32_t)j->id;
}

/* Returns the job to ask after @last, which may be NULL; or NULL if none is left. */
static struct job *next_candidate(const struct job *asker, const struct job *last, uint32_t pid)
{
	const uint64_t after = last ? rank_of(last, asker, pid) : 0;
	uint64_t best = NO_RANK;
	struct job *found = NULL;

	for (struct job *j = jobs_first(asker->d); j; j = j->hh.next) {
		const uint64_t rank = rank_of(j, asker, pid);

		if (rank > after && rank < best && (!is_stranger(j, asker) || can_answer(j))) {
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

/* A detached job has no deputy with its user's rights, so it only learns what lives at home. */
static uint32_t look_at_home(const struct job *asker, const Mosix__Kill *m)
{
	uid_t uid;

	if (!asker->spec->detach || asker->kill.tree || proc_uid((pid_t)m->pid, &uid) < 0)
		return ESRCH;
	return m->signal || (asker->spec->uid && asker->spec->uid != uid) ? EPERM : 0;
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
		answer(asker, m, j ? EPERM : look_at_home(asker, m));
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

int job_pids_on_ask(struct mosixd *d, uint32_t from, Mosix__Kill *m)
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

int job_pids_on_done(struct mosixd *d, uint32_t from, Mosix__Kill *m)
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
