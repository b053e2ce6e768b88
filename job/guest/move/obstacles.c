/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the searches for a question; see obstacles.h. All but the last part runs in an inspector.
 */
#include "job/guest/move/obstacles.h"

#include <stdio.h>

#include "ckpt/process/file_reader.h"
#include "common/fail_point.h"
#include "common/mfs/lost_writes.h"
#include "job/container/job_spec.h"
#include "job/guest/carried/deputy_fds.h"
#include "job/guest/family/borrowed.h"

/* Less than home waits for a reply to explain, and for progress of a move. */
#define RUNNING_SECONDS TEST_NUMBER("guest/inspect-seconds", 18)
#define FROZEN_SECONDS TEST_NUMBER("guest/inspect-seconds", 10)

struct question {
	enum obstacle_search search;
	bool takes_carried; /* the next copy can have carried descriptors */
	bool keeps_numbers;
	ino_t stdio[STDIO_PIPES_MAX];
	size_t stdio_count;
};

static enum purpose purpose_of(const struct job_copy *c)
{
	if (job_copy_is_borrowed(c))
		return PURPOSE_SPLIT;
	if (!job_copy_is_saving(c))
		return PURPOSE_MOVE;
	return c->parking ? PURPOSE_PARKING : PURPOSE_CHECKPOINT;
}

static struct movable_job describe_job(const struct job_copy *c, const struct question *q)
{
	return (struct movable_job){
		.purpose = purpose_of(c),
		.may_renumber = c->spec->renumber_files,
		.keeps_numbers = q->keeps_numbers,
		.init = c->init,
		.cgroup = c->cgroup,
		.uid = c->spec->uid,
		.mounts = c->container.mounts,
		.mount_count = c->container.mount_count,
		.stdio = q->stdio,
		.stdio_count = q->stdio_count,
		.split_pid = job_copy_is_borrowed(c) ? c->spec->split->pid : 0,
		.file_fds = c->spec->file_fds,
		.file_count = job_copy_is_borrowed(c) ? c->spec->n_file_fds : 0,
		.parked_bytes_max = c->parking ? park_check_memory_max(c) : 0,
		.is_at_home = job_copy_is_at_home(c),
		.is_frozen = q->search == SEARCH_FROZEN,
		.has_network = c->spec->network,
		.is_in_family = job_spec_is_in_family(c->spec),
		.is_automatic_child = c->spec->automatic,
		.has_home_ipc = job_spec_shares_ipc(c->spec),
	};
}

/* Returns 1 and puts the first reason into @ret; or returns 0 or a negative errno. */
static int find_first(const struct movable_job *job, struct snapshot *s,
		      enum resource_verdict verdict, struct err *ret)
{
	_cleanup_(movable_done) struct movable m = {0};
	const int r = movable_find(&m, job, s, verdict);

	return m.count ? err_set(ret, 1, "%s", m.reasons[0]) : r;
}

static void find_harm(const struct movable_job *job, struct snapshot *s, struct obstacles *ret)
{
	_cleanup_(movable_done) struct movable m = {0};

	(void)movable_find(&m, job, s, DISCOURAGES); /* the next search meets the same error */
	if (m.count)
		err_set(&ret->harm, 0, "%s", m.reasons[0]);
	ret->listening = m.listening;
	ret->pipe = m.pipe;
	ret->has_updated_file = m.has_updated_file;
	ret->has_job_control = m.has_job_control;
	ret->shares_with_family = m.shares_with_family;
}

static void find_moment(const struct movable_job *job, struct snapshot *s, struct moment *ret)
{
	_cleanup_(movable_done) struct movable m = {0};
	const int r = movable_find(&m, job, s, DELAYS);

	if (r == 0 && !m.count)
		ret->kind = MOMENT_GOOD;
	else if (m.first == RESOURCE_WALK_DOUBT)
		ret->kind = MOMENT_DOUBT;
	else if (m.first == RESOURCE_WALK_AT_FILE)
		ret->kind = MOMENT_FILE;
	else if (m.is_walking)
		ret->kind = MOMENT_WALK;
	else
		ret->kind = m.first == RESOURCE_VFORK ? MOMENT_VFORK : MOMENT_BAD;
	if (ret->kind >= MOMENT_WALK)
		err_set(&ret->why, 0, "%s",
			m.count ? m.reasons[0] : "its processes cannot be listed");
	ret->walks = m.is_walking || m.first == RESOURCE_WALK_BEGUN;
	ret->faults = m.faults;
	ret->has_locks = m.has_locks;
	ret->offers_lock = m.offers_lock;
	ret->pledges_lock = m.pledges_lock;
}

static void find_frozen_moment(const struct job_copy *c, const struct movable_job *job,
			       struct snapshot *s, struct obstacles *ret)
{
	struct moment *m = &ret->moment;

	find_moment(job, s, m);
	if (job->purpose == PURPOSE_PARKING)
		ret->signals = park_check_signals(c);
	if (ret->signals.is_pending) {
		m->kind = MOMENT_BAD;
		err_set(&m->why, 0, "it keeps getting signals; try again");
	}
	if (find_first(job, s, DELAYS_FROZEN, &m->why) > 0)
		m->kind = MOMENT_BAD;
	/* A move ends safely if its restore fails, but a saved job is restored only much later. */
	if (job_copy_is_saving(c) && m->kind < MOMENT_WALK &&
	    find_first(job, s, REFUSES, &m->why) > 0)
		m->kind = MOMENT_BAD;
	if (job->purpose == PURPOSE_SPLIT && !borrowed_is_as_planned(c)) {
		m->kind = MOMENT_BAD;
		err_set(&m->why, 0, "the process is busy with its family");
	}
}

static int find_lasting(const struct movable_job *job, struct snapshot *s, struct obstacles *ret)
{
	_cleanup_(movable_done) struct movable m = {0};
	const int r = movable_find(&m, job, s, REFUSES);

	for (ret->count = 0; ret->count < m.count; ret->count++)
		snprintf(ret->reasons[ret->count], ERR_MAX, "%s", m.reasons[ret->count]);
	return r;
}

static int find_while_running(const struct job_copy *c, enum carriable_scope scope,
			      const struct movable_job *job, struct snapshot *s,
			      enum obstacle_search search, struct obstacles *ret)
{
	_cleanup_snapshot_ struct snapshot *later = NULL;
	int r;

	if (search == SEARCH_BEFORE_MOVE)
		find_moment(job, s, &ret->moment);
	if (ret->moment.kind == MOMENT_WALK)
		return 0;
	r = find_lasting(job, s, ret);
	if (r < 0)
		return r;
	(void)find_first(job, s, KEEPS_AWAY, &ret->stays_away);
	if (search == SEARCH_TO_EXPLAIN && !ret->count)
		find_moment(job, s, &ret->moment);
	if (search == SEARCH_TO_EXPLAIN || !ret->count)
		return 0;
	/* Processes come and go while the job runs, so only a repeated finding refuses a move. */
	later = snapshot_take(job->cgroup);
	snapshot_hide_containers(later, job->init);
	carriable_find(&ret->carried, scope, later, c->spec, deputy_fds_pid());
	return find_lasting(job, later, ret);
}

/* Returns true, with the reason in @ret, if the job must not be parked. */
static bool find_veto(const struct movable_job *job, struct snapshot *s, struct err *ret)
{
	const int r = job->purpose == PURPOSE_PARKING ? find_first(job, s, VETOES, ret) : 0;

	if (r < 0)
		err_sys(ret, r, "its processes cannot be listed");
	return r;
}

bool obstacles_has_lost_writes(const struct job_copy *c, struct err *ret)
{
	struct err e;

	if (!lost_writes_find(c->job, &e))
		return false;
	err_set(ret, 0, "The job has not learnt yet that %s.", e.text);
	return true;
}

static int refuse(const struct err *why, struct obstacles *ret)
{
	snprintf(ret->reasons[ret->count++], ERR_MAX, "%s", why->text);
	return 0;
}

static enum carriable_scope choose_scope(const struct job_copy *c, const struct question *q)
{
	if (!job_copy_carries(c))
		return CARRIABLE_NOTHING;
	if (job_copy_is_borrowed(c))
		return CARRIABLE_AS_PLANNED;
	if (!job_copy_is_at_home(c))
		return CARRIABLE_STAND_INS;
	if (c->spec->automatic)
		return CARRIABLE_ALL;
	return q->takes_carried && deputy_fds_pid() ? CARRIABLE_CONNECTIONS : CARRIABLE_NOTHING;
}

/* Returns false, and says @why, if they cannot travel. Later searches do not see them. */
static bool find_carried(const struct job_copy *c, const struct question *q, struct snapshot *s,
			 struct carriable *ret, struct err *why)
{
	carriable_find(ret, choose_scope(c, q), s, c->spec, deputy_fds_pid());
	if (*ret->obstacle.text)
		return err_set(why, false, "It %s.", ret->obstacle.text);
	if (!ret->count || q->takes_carried)
		return true;
	return err_set(why, false,
		       "Its descriptor %d leads to its home, and a connection cannot be saved: "
		       "close it.",
		       ret->files[0].number);
}

static int find_obstacles(const struct job_copy *c, const void *question, void *answer)
{
	const struct file_user user = job_spec_user(c->spec);
	const struct question *q = question;
	const struct movable_job job = describe_job(c, q);
	_cleanup_snapshot_ struct snapshot *s = NULL;
	struct obstacles *ret = answer;
	struct err why;
	int r;

	if (c->spec->resident)
		return refuse(&(struct err){.text = "It " JOB_IS_RESIDENT "."}, ret);
	if (!job.is_frozen && obstacles_has_lost_writes(c, &why))
		return refuse(&why, ret);
	if (job.is_frozen && job.keeps_numbers && job_copy_is_saving(c))
		known_disks_find(c, &ret->disks);
	r = file_reader_become(&user);
	if (r < 0)
		return r;
	s = snapshot_take(c->cgroup);
	snapshot_hide_containers(s, c->init); /* their namespaces keep the job anyway */
	if (!find_carried(c, q, s, &ret->carried, &why))
		return refuse(&why, ret);
	find_harm(&job, s, ret);
	if (ret->carried.count && job.is_at_home && !job.is_automatic_child && !*ret->harm.text)
		err_set(&ret->harm, 0,
			"It has a connection to a program at home (descriptor %d), so balancing "
			"leaves it there.",
			ret->carried.files[0].number);
	if (find_veto(&job, s, &why))
		return refuse(&why, ret);
	if (job.is_frozen) {
		find_frozen_moment(c, &job, s, ret);
		return FAIL_POINT("inspect/frozen");
	}
	FAIL_POINT("inspect/running");
	return find_while_running(c, choose_scope(c, q), &job, s, q->search, ret);
}

/* ------------------------------------------------------------------ in the guest */

void obstacles_search(struct inspector *i, const struct stdio *stdio, enum obstacle_search search,
		      inspector_done_fn *done)
{
	static const struct inspection kind = {"mosix-inspect", find_obstacles,
					       sizeof(struct question), sizeof(struct obstacles),
					       INSPECTOR_READS_NETWORK};
	struct question q = {.search = search,
			     .takes_carried =
				     !job_copy_is_saving(i->copy) || i->copy->spec->automatic,
			     .keeps_numbers = job_copy_keeps_numbers(i->copy)};

	q.stdio_count = stdio_inodes(stdio, q.stdio);
	inspector_ask(i, &kind, &q, search == SEARCH_FROZEN ? FROZEN_SECONDS : RUNNING_SECONDS,
		      done);
}

struct obstacles *obstacles_from(void *answer)
{
	struct obstacles *o = answer;

	if (!o || o->count > MOVABLE_REASONS_MAX || o->carried.count > CARRIED_MAX)
		return NULL;
	o->moment.why.text[ERR_MAX - 1] = '\0';
	o->stays_away.text[ERR_MAX - 1] = '\0';
	o->harm.text[ERR_MAX - 1] = '\0';
	o->pipe.text[ERR_MAX - 1] = '\0';
	o->listening.text[sizeof(o->listening.text) - 1] = '\0';
	for (size_t i = 0; i < o->count; i++)
		o->reasons[i][ERR_MAX - 1] = '\0';
	return o;
}
