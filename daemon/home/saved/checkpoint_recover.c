/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restores a lost job from its last checkpoint, as a new copy of the same job, and grants the
 * leases (job/guest/lease.c) that keep two copies from running at once. The journal names the new
 * copy before it starts. By then the old copy is dead or its lease has expired. If the daemon
 * restarts earlier, it detects the loss again.
 *
 * The loss of a child kills its root, and so all deputies and children. The lost one ends only
 * then, because no deputy may report it as killed. The root is restored when they all have ended.
 */
#include <stdio.h>
#include <sys/param.h>

#include "ckpt/movable/databases.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/family.h"
#include "daemon/home/job_search.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/save_notice.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/ways.h"

#define RECOVERIES_MAX 3u /* per checkpoint: the job itself may be killing its nodes */
#define REFUSED_SECONDS 10
#define LEASE_MIN_SECONDS 5u
#define STOP_SECONDS 3 /* time for a guest to notice that its lease has expired */
/* Skip generations, because the record on disk may lack the job's last moves, which used some. */
#define GENERATION_LEAP 1000u

static uint32_t lease_seconds(const struct mosixd *d)
{
	return MAX(d->config.conf.grace, LEASE_MIN_SECONDS);
}

static int64_t lease_length_usec(const struct mosixd *d)
{
	return ((int64_t)lease_seconds(d) + STOP_SECONDS) * 1000000;
}

int recovery_on_lease_request(struct mosixd *d, uint32_t from, Mosix__Lease *m)
{
	struct job *j = jobs_find(d, m->job);

	if (!j || j->checkpoints.awaits_recovery || j->search || j->copy.node != from ||
	    j->copy.gen != m->gen)
		return 0;
	m->has_seconds = m->has_frozen = true;
	m->seconds = lease_seconds(d);
	m->frozen = j->frozen;
	j->checkpoints.lease_usec =
		MAX(j->checkpoints.lease_usec, clock_usec() + lease_length_usec(d));
	(void)node_send(d, from, MOSIX__MSG_TYPE__MSG_LEASE_GRANT, &m->base);
	return 0;
}

/* A node with a link has itself reported that the copy is gone. */
static void forget_lease_if_gone(struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	if (n && node_is_linked(n))
		j->checkpoints.lease_usec = 0;
}

static bool plan_restore(struct job *j, const char *why)
{
	if (!j->spec->recover || j->killed)
		return false;
	if (j->checkpoints.awaits_recovery)
		return true;
	snprintf(j->end.reason, sizeof(j->end.reason), "%s", why ? why : "It was lost");
	log_warn("Job %s goes back to its last checkpoint: %s", jobid_str(j->id).s, j->end.reason);
	j->checkpoints.awaits_recovery = true;
	forget_lease_if_gone(j);
	/* A reboot has lost the records of the children, whose leases may last. */
	if (j->spec->spread && j->search)
		j->checkpoints.lease_usec = j->d->started_usec + lease_length_usec(j->d);
	return true;
}

bool recovery_takes_family_back(const struct job *child, const char *why)
{
	struct job *root = jobs_find(child->d, child->spec->parent);
	struct err e;

	/* A borrowed process runs on in the root. */
	if (!root || root->state != MOSIX__JOB_STATE__JOB_RUNNING || !child->spec->recover ||
	    child->killed || (child->spec->split && child->copy.gen == 1))
		return false;
	err_set(&e, 0, "Its child %s is lost: %s", jobid_str(child->id).s,
		why ? why : "no reason was given");
	if (!plan_restore(root, e.text))
		return false;
	checkpoint_fail(root, "It has ended");
	job_send_kill(root);
	return true;
}

bool recovery_plan(struct job *j, const char *why)
{
	if (!j->spec->parent)
		return plan_restore(j, why);
	if (!j->checkpoints.awaits_recovery)
		forget_lease_if_gone(j);
	j->checkpoints.awaits_recovery =
		recovery_takes_family_back(j, why) ||
		(j->killed && j->spec->recover && clock_usec() < j->checkpoints.lease_usec);
	return j->checkpoints.awaits_recovery;
}

static void recovery_failed(struct job *j, const char *why)
{
	struct err e;

	err_set(&e, 0, "%.200s. Its recovery failed: %s", j->end.reason,
		why ? why : "no reason was given");
	job_send_kill(j);
	j->spec->recover = false;
	j->checkpoints.awaits_recovery = false;
	job_end(j, NULL, e.text);
}

/* A job does not move with an SQLite database, so the node that has lost it has saved it too. */
static bool plan_way_back(struct job *j, const char *why)
{
	struct job_checkpoints *c = &j->checkpoints;

	c->goes_back = !c->goes_back && why && strstr(why, DATABASE_MISMATCH) &&
		       j->copy.node != c->lost_on;
	return c->goes_back;
}

void recovery_started(struct job *j, const Mosix__GuestStartResult *m)
{
	if (m->refused) {
		PUBLISH(j->d, place_refused, j->d, j->id, j->copy.node);
		if (!recovery_plan(j, m->text)) {
			job_end(j, NULL, m->text);
			return;
		}
		/* A refusal does not count as a try: wait until a node takes the job. */
		j->checkpoints.recoveries -= j->checkpoints.recoveries > 0;
		j->checkpoints.lease_usec = clock_usec() + REFUSED_SECONDS * 1000000;
	} else if (m->error) {
		/* A first try keeps all mounts: a former mount point may hold the job's files. */
		if ((plan_way_back(j, m->text) || checkpoint_drop_gone_mounts(j)) &&
		    plan_restore(j, m->text)) {
			j->checkpoints.recoveries -= j->checkpoints.recoveries > 0;
			job_send_kill(j);
		} else {
			recovery_failed(j, m->text);
		}
	} else {
		j->end.reason[0] = '\0';
		j->checkpoints.lost_on = 0;
		j->checkpoints.goes_back = false;
		ways_add(j, (struct way_move){.cause = WAY_RECOVER, .to = j->copy.node});
		(void)job_write_record(j);
		save_notice_restored(j);
		if (m->pid) /* otherwise an older guest has had to kill the copy */
			former_job_note_running(j);
		job_catch_up(j);
	}
}

static bool can_restore_on(const struct node *n, const struct job *j)
{
	const struct node *last = nodes_find(j->d, j->copy.node);

	return n && node_is_linked(n) && checkpoint_check_node(n, NULL) == 0 &&
	       job_spec_check_node(j->spec, n, NULL) == 0 &&
	       (j->spec->home_only ? n->self : job_spec_allows(j->spec, n->number)) &&
	       compatibility_check_saved(node_info(last && node_info(last) ? last : n), n,
					 &j->cpu_features, NULL) == 0;
}

/* Begins behind the job's last node, which may have refused it. */
static const struct node *find_node_that_keeps_files(const struct job *j)
{
	const struct node *first = NULL;
	bool is_behind = false;

	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next) {
		if (can_restore_on(n, j) && node_info(n)->keeps_files) {
			if (is_behind)
				return n;
			first = first ? first : n;
		}
		is_behind |= n->number == j->copy.node;
	}
	return first;
}

/*
 * Returns the best node that can restore the job, else any, else NULL. A node that cannot read
 * format 2 comes last.
 */
static const struct node *choose_node(struct job *j)
{
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	struct balance_decision decision;
	const struct node *newer = find_node_that_keeps_files(j);
	struct node *n = nodes_find(j->d, j->checkpoints.goes_back
						  ? j->checkpoints.lost_on
						  : (uint32_t)TEST_NUMBER("recovery/node", 0));

	if (can_restore_on(n, j))
		return n;
	m.spec = j->spec;
	m.best = true;
	if (job_choose_node(j->d, &m, &n, &decision, NULL) == 0 && can_restore_on(n, j) &&
	    (!newer || node_info(n)->keeps_files))
		return n;
	if (newer)
		return newer;
	for (n = nodes_first(j->d); n && !can_restore_on(n, j);)
		n = n->hh.next;
	return n;
}

static void restore_on(struct job *j, const struct node *n)
{
	const uint32_t gen = j->search ? job_search_record(j)->gen : j->copy.gen;
	struct err e;
	int r;

	FAIL_POINT("daemon/recovery/restore");
	job_send_kill(j); /* its node may have come back meanwhile */
	if (!j->checkpoints.lost_on)
		j->checkpoints.lost_on = j->search ? job_search_record(j)->node : j->copy.node;
	job_search_end(j);
	j->copy = (struct handover_job){
		.job = j->id, .gen = gen + GENERATION_LEAP, .node = n->number};
	j->start.epoch = node_epoch(n);
	j->usage.earlier_cpu_usec += j->usage.cpu_usec;
	j->usage.earlier_net_bytes += j->usage.net_bytes;
	j->usage.cpu_usec = j->usage.net_bytes = 0;
	j->checkpoints.awaits_recovery = j->checkpoints.is_seen_running = false;
	j->checkpoints.recoveries++;
	log_info("Job %s is restored on %s", jobid_str(j->id).s, node_title(j->d, n->number));
	r = job_note_cpu(j, node_info(n));
	if (r == 0)
		r = job_write_record(j);
	if (r == 0)
		r = job_send_start(j);
	if (r < 0) {
		err_sys(&e, r, "Cannot start it on %s", node_title(j->d, n->number));
		recovery_failed(j, e.text);
	}
}

void recovery_tick(struct job *j)
{
	const bool killed = j->killed || !j->spec->recover;
	const struct node *n;

	if (!j->checkpoints.awaits_recovery || j->move.arbiter ||
	    j->state != MOSIX__JOB_STATE__JOB_RUNNING || clock_usec() < j->checkpoints.lease_usec)
		return;
	if (j->spec->parent) {
		job_end(j, NULL, "its family goes back to its last checkpoint");
		return;
	}
	if (j->spec->spread && !killed &&
	    (copies_find(j->d, j->id, j->copy.gen) || family_has_children(j)))
		return;
	if (killed || j->checkpoints.recoveries == RECOVERIES_MAX) {
		recovery_failed(j, killed ? "It was killed"
					  : "Three tries have led to no new checkpoint");
		return;
	}
	n = choose_node(j);
	if (n)
		restore_on(j, n);
}
