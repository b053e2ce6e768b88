/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restores a lost job from its last checkpoint, as a new copy of the same job, and grants the
 * leases (job/guest/lease.c) that keep two copies from running at once. The new copy starts when
 * the disk has its record. By then the old copy is dead or its lease has expired. If the daemon
 * restarts earlier, it detects the loss again.
 *
 * The loss of a child kills its root, and so all deputies and children. The lost one ends only
 * then, because no deputy may report it as killed. The root is restored when they all have ended.
 */
#include "daemon/home/saved/checkpoint_recover.h"

#include <stdio.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "common/net/message.h"
#include "common/system/wait_status.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/journal.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/family.h"
#include "daemon/home/job_search.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/family_restore.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/save_notice.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/ways.h"
#include "job/container/job_spec.h"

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

	if (!j || !life_has(&j->life, LIFE_GRANTS_LEASE) || j->copy.node != from ||
	    j->copy.gen != m->gen)
		return 0;
	m->has_seconds = m->has_frozen = true;
	m->seconds = lease_seconds(d);
	m->frozen = job_is_frozen(j, LIFE_FROZEN_BY_USER);
	j->checkpoints.lease_usec =
		MAX(j->checkpoints.lease_usec, clock_usec() + lease_length_usec(d));
	(void)node_send(d, from, MOSIX__MSG_TYPE__MSG_LEASE_GRANT, &m->base);
	return 0;
}

/* The last daemon may have granted a lease just before its end. */
void recovery_job_loaded(struct job *j)
{
	j->checkpoints.lease_usec = j->d->started_usec + lease_length_usec(j->d);
}

/*
 * A node with a link has itself reported that the copy is gone, unless an arbiter has declared it
 * dead earlier in the move. A reboot has lost the records of the children, whose leases may last.
 */
static bool is_known_gone(const struct job *j, const Mosix__GuestExited *report)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && node_is_linked(n) && (report || !j->move.arbiter) &&
	       !(j->spec->spread && job_is_sought(j));
}

bool recovery_has_checkpoint(const struct job *j)
{
	return j->checkpoints.was_saved || j->spec->restore_file;
}

static struct job *find_family_to_take_back(const struct job *child)
{
	struct job *root = jobs_find(child->d, child->spec->parent);

	/* A borrowed process runs on in the root. */
	if (!root || !child->spec->recover || child->life.is_killed ||
	    (child->spec->split && child->copy.gen == 1) || !recovery_has_checkpoint(root))
		return NULL;
	return job_accepts(root, LIFE_ON_CHILD_LOST) ? root : NULL;
}

static bool family_waits_for(const struct job *child)
{
	const bool may_run = clock_usec() < child->checkpoints.lease_usec &&
			     (job_awaits_recovery(child) || !is_known_gone(child, NULL));

	return find_family_to_take_back(child) ||
	       (child->life.is_killed && child->spec->recover && may_run);
}

uint32_t recovery_facts(const struct job *j)
{
	uint32_t facts = clock_usec() < j->checkpoints.lease_usec ? LIFE_IF_LEASED : 0;

	if (j->spec->parent)
		return facts | LIFE_IF_CHILD | (family_waits_for(j) ? LIFE_IF_FAMILY_WAITS : 0);
	if (j->spec->recover)
		facts |= LIFE_IF_RECOVERS;
	if (j->checkpoints.recoveries == RECOVERIES_MAX)
		facts |= LIFE_IF_EXHAUSTED;
	return facts;
}

void recovery_plan(struct job *j, const struct job_event *ev)
{
	snprintf(j->end.reason, sizeof(j->end.reason), "%s", ev->text ? ev->text : "It was lost");
	log_warn("Job %s goes back to its last checkpoint: %s", jobid_str(j->id).s, j->end.reason);
	if (is_known_gone(j, ev->report))
		j->checkpoints.lease_usec = 0;
	/* A copy that no node has heard of does not count as a try. */
	if (ev->before == LIFE_RECOVERY_UNSAFE)
		j->checkpoints.recoveries -= j->checkpoints.recoveries > 0;
}

bool recovery_takes_family_back(const struct job *child, const char *why)
{
	struct job *root = find_family_to_take_back(child);
	struct err e;

	err_set(&e, 0, "Its child %s is lost: %s", jobid_str(child->id).s,
		why ? why : "no reason was given");
	return root && JOB_STEP(root, CHILD_LOST, .text = e.text);
}

void recovery_plan_for_child(struct job *j, const struct job_event *ev)
{
	if (ev->before != LIFE_RECOVERING && is_known_gone(j, ev->report))
		j->checkpoints.lease_usec = 0;
	(void)recovery_takes_family_back(j, ev->text);
}

/* SIGKILL clears `recover`. */
static bool may_recover(const struct job *j)
{
	return j->spec->recover && !j->life.is_killed;
}

bool recovery_takes_retry(struct job *j, uint32_t status, struct err *why)
{
	if (!status || !may_recover(j) || !job_runs(j) || j->spec->parent || j->queued.timed_out ||
	    !job_spec_has_retries(j->spec) || !recovery_has_checkpoint(j))
		return false;
	err_set(why, 0, "try %u %s; the next one goes on from the last checkpoint",
		j->spec->queue->tries + 1, wait_status_text((int)status).s);
	deputy_send_notice(j, why->text);
	err_set(why, 0, "It %s", wait_status_text((int)status).s);
	j->checkpoints.recoveries = 0;
	j->checkpoints.failed_status = status;
	job_count_try(j);
	return true;
}

void recovery_resume(struct job *j)
{
	const enum life_state state = j->life.state;
	char text[ERR_MAX];

	if (j->spec->parent || !may_recover(j) ||
	    (state != LIFE_RUNNING && state != LIFE_MOVING && state != LIFE_SOUGHT) ||
	    !lost_copy_exists(j->copy.node, jobid_seq(j->id)))
		return;
	if (j->search)
		job_search_trust_record(j);
	snprintf(text, sizeof(text), "%s, where it ran, was given up",
		 node_title(j->d, j->copy.node));
	job_end(j, NULL, text);
}

/* A job that has failed by itself neither waits nor is lost, and its checkpoint must stay. */
static bool give_up_retry(struct job *j, const char *why)
{
	Mosix__GuestExited m = MOSIX__GUEST_EXITED__INIT;
	struct err e;

	if (!j->checkpoints.failed_status)
		return false;
	err_set(&e, 0, "it cannot go on from its checkpoint: %s",
		why ? why : "no reason was given");
	m.status = j->checkpoints.failed_status;
	m.text = e.text;
	job_send_kill(j);
	j->spec->recover = false;
	j->spec->queue->retries = j->spec->queue->tries;
	job_end(j, &m, NULL);
	return true;
}

static void recovery_failed(struct job *j, const char *why)
{
	struct err e;

	if (give_up_retry(j, why))
		return;
	err_set(&e, 0, "%.200s. Its recovery failed: %s", j->end.reason,
		why ? why : "no reason was given");
	job_send_kill(j);
	j->spec->recover = false;
	job_end(j, NULL, e.text);
}

void recovery_give_up(struct job *j)
{
	recovery_failed(j, may_recover(j) ? "Three tries have led to no new checkpoint"
					  : "It was killed");
}

/*
 * Returns true if only one node may restore the job, and has not been tried. A locked file with
 * other numbers keeps its job from moving, so the node that has lost it has saved it too.
 */
static bool plan_way_back(struct job *j, enum cause cause)
{
	struct job_checkpoints *c = &j->checkpoints;
	uint32_t node = 0;

	if (checkpoint_needs_home(j, cause))
		node = j->d->config.self;
	else if (cause == CAUSE_FILE_NUMBERS && j->copy.node != c->lost_on)
		node = c->lost_on;
	c->goes_back_to = c->goes_back_to ? 0 : node;
	return c->goes_back_to;
}

/*
 * A CPU has refused the checkpoint, which must then be from one with other registers. If the job
 * has last run on the refusing kind, it now needs its former CPU again. Returns false if it has
 * none.
 */
static bool return_to_saved_cpu(struct job *j)
{
	if (compatibility_changes_registers(&j->cpu_features, nodes_find(j->d, j->copy.node)))
		return true;
	if (!j->former_cpu.flag_count)
		return false;
	j->former_cpu.registers = j->cpu_features.registers;
	cpu_done(&j->cpu_features);
	j->cpu_features = j->former_cpu;
	j->former_cpu = (struct cpu){0};
	return true;
}

/* A user who takes the job for lost might restore it by hand. */
static void tell_of_wait(struct job *j, const char *why)
{
	struct err e;

	if (j->checkpoints.has_told_of_wait)
		return;
	j->checkpoints.has_told_of_wait = true;
	err_set(&e, 0,
		"its recovery waits for a suitable node. Before you restore it by hand, end it "
		"with \"mosixctl kill -KILL %s\", or it may run twice. %s",
		jobid_str(j->id).s, why);
	deputy_send_notice(j, e.text);
}

void recovery_await_user(struct job *j, const char *why)
{
	struct err e;

	if (!job_awaits_recovery(j) || give_up_retry(j, why))
		return;
	err_set(&e, 0, "its recovery had to wait for you (see mosixctl explain %s): %s",
		jobid_str(j->id).s, why);
	deputy_send_notice(j, e.text);
	j->checkpoints.recoveries -= j->checkpoints.recoveries > 0;
	j->checkpoints.awaits_user = true;
}

void recovery_await_node_for_child(struct job *root, Mosix__NodeInfo **cpu)
{
	if (!job_awaits_recovery(root) || family_restore_has_node(root, *cpu))
		return;
	root->checkpoints.recoveries -= root->checkpoints.recoveries > 0;
	msg_free(root->checkpoints.awaited_cpu);
	root->checkpoints.awaited_cpu = steal_ptr(*cpu);
}

void recovery_started(struct job *j, const Mosix__GuestStartResult *m)
{
	const bool is_cpu_refused = m->error && m->text && m->cause == CAUSE_REGISTERS;
	const bool is_full = m->error && m->cause == CAUSE_NO_MEMORY;
	struct err e;

	j->checkpoints.lacked_memory = is_full;
	if (m->refused || is_full)
		PUBLISH(j->d, place_refused, j->d, j->id, j->copy.node);
	if (is_cpu_refused && may_recover(j) && return_to_saved_cpu(j)) {
		err_set(&e, 0, "its recovery waits for another node than %s: %s",
			node_title(j->d, j->copy.node), m->text);
		deputy_send_notice(j, e.text);
		j->keeps_registers = true;
		job_end(j, NULL, m->text);
		j->checkpoints.recoveries -= j->checkpoints.recoveries > 0;
		job_send_kill(j);
	} else if (m->error && m->text && m->cause == CAUSE_FILES && may_recover(j)) {
		job_end(j, NULL, m->text);
		recovery_await_user(j, m->text);
		job_send_kill(j);
	} else if (m->refused) {
		job_end(j, NULL, m->text);
		/* A refusal does not count as a try: wait until a node takes the job. */
		j->checkpoints.recoveries -= j->checkpoints.recoveries > 0;
		j->checkpoints.lease_usec = clock_usec() + REFUSED_SECONDS * 1000000;
	} else if (m->error) {
		/* A first try keeps all mounts: a former mount point may hold the job's files. */
		if ((plan_way_back(j, m->cause) || checkpoint_drop_gone_mounts(j)) &&
		    may_recover(j)) {
			job_end(j, NULL, m->text);
			j->checkpoints.recoveries -= j->checkpoints.recoveries > 0;
			job_send_kill(j);
		} else if ((is_full || is_cpu_refused || m->cause == CAUSE_TRANSIENT) &&
			   may_recover(j)) {
			job_end(j, NULL, m->text); /* this counts as a try */
			job_send_kill(j);
		} else {
			recovery_failed(j, m->text);
		}
	} else {
		j->end.reason[0] = '\0';
		j->checkpoints.lost_on = j->checkpoints.goes_back_to = 0;
		j->checkpoints.died_with_home = false;
		j->checkpoints.failed_status = 0;
		j->checkpoints.has_told_of_wait = j->keeps_registers = false;
		(void)job_note_changed_registers(j);
		ways_add(j, (struct way_move){.cause = WAY_RECOVER, .to = j->copy.node});
		(void)job_write_record(j);
		save_notice_restored(j);
		if (m->pid)
			former_job_note_running(j);
		JOB_STEP(j, CONTACT);
	}
}

static bool can_restore_on(const struct node *n, const struct job *j, bool may_adapt)
{
	const struct node *last = nodes_find(j->d, j->copy.node);

	if (compatibility_lacks_consent(j->spec, &j->cpu_features, n) ||
	    (!may_adapt && compatibility_changes_registers(&j->cpu_features, n)))
		return false;
	return n && node_is_linked(n) && checkpoint_check_node(n, NULL) == 0 &&
	       job_spec_check_node(j->spec, n, NULL) == 0 &&
	       (j->spec->home_only ? n->self : job_spec_allows(j->spec, n->number)) &&
	       compatibility_check_saved(node_info(last && node_info(last) ? last : n), n,
					 &j->cpu_features, NULL) == 0;
}

/* A CPU with other registers may refuse the job, or keep it from home. So it comes last. */
static bool needs_other_registers(const struct job *j)
{
	struct node_facts facts;
	bool awaits_link = false;

	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next)
		if (can_restore_on(n, j, false) &&
		    !(gossip_io_facts(n, &facts) && facts.flags & NODE_DRAINING))
			return false;
	/* A large cluster has few links, and only a link tells of a node's CPU. */
	for (struct node *n = nodes_first(j->d); n; n = n->hh.next) {
		if (node_is_linked(n) || !link_can_be_made(n) ||
		    !job_spec_allows(j->spec, n->number))
			continue;
		link_make(n);
		awaits_link = true;
	}
	return !awaits_link;
}

/* Begins behind the job's last node, which may have refused it. */
static const struct node *find_next_node(const struct job *j, bool may_adapt)
{
	const struct node *first = NULL;
	bool is_behind = false;

	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next) {
		if (can_restore_on(n, j, may_adapt)) {
			if (is_behind)
				return n;
			first = first ? first : n;
		}
		is_behind |= n->number == j->copy.node;
	}
	return first;
}

static uint32_t find_lost_node(const struct job *j)
{
	if (j->checkpoints.lost_on)
		return j->checkpoints.lost_on;
	return j->search ? job_search_record(j)->node : j->copy.node;
}

/*
 * Returns the node that comes before all others, or 0. A job that has run at home may have ties
 * there, such as clients, which only a move looks for. A locked job gets one try on its node.
 */
static uint32_t find_preferred_node(const struct job *j)
{
	const uint32_t lost_on = find_lost_node(j);

	if (j->checkpoints.goes_back_to)
		return j->checkpoints.goes_back_to;
	if (TEST_NUMBER("recovery/node", 0))
		return (uint32_t)TEST_NUMBER("recovery/node", 0);
	if (lost_on == j->d->config.self)
		return j->d->admin.drain || j->checkpoints.lacked_memory ? 0 : lost_on;
	return j->spec->lock && !j->checkpoints.lost_on ? lost_on : 0;
}

/* Returns the best node that can restore the job, else any, else NULL. */
static const struct node *choose_node(struct job *j)
{
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	struct balance_decision decision;
	const bool may_adapt = !j->keeps_registers && needs_other_registers(j);
	struct node *n = nodes_find(j->d, find_preferred_node(j));

	if (can_restore_on(n, j, may_adapt))
		return n;
	m.spec = j->spec;
	m.best = true;
	if (job_choose_node(j->d, &m, &n, &decision, NULL) == 0 && can_restore_on(n, j, may_adapt))
		return n;
	return find_next_node(j, may_adapt);
}

void recovery_choose_node(struct job *j)
{
	const Mosix__NodeInfo *awaited = j->checkpoints.awaited_cpu;
	const struct node *n;

	if (j->checkpoints.awaits_user)
		return;
	/* Each try would restore the root, and set aside the files that it has changed. */
	if (awaited && !family_restore_has_node(j, awaited)) {
		tell_of_wait(j, "No node that takes guests has the CPU that a child needs");
		return;
	}
	msg_free(steal_ptr(j->checkpoints.awaited_cpu));
	n = choose_node(j);
	if (!n) {
		tell_of_wait(j, "No node that it may use has the CPU and criu that it needs");
		return;
	}
	FAIL_POINT("daemon/recovery/restore");
	JOB_STEP(j, PLACED, .node = n->number);
}

static void fail_to_start(struct job *j, int r)
{
	struct err e;

	err_sys(&e, r, "Cannot start it on %s", node_title(j->d, j->copy.node));
	recovery_failed(j, e.text);
}

void recovery_send(struct job *j)
{
	int r;

	log_info("Job %s is restored on %s", jobid_str(j->id).s, node_title(j->d, j->copy.node));
	r = job_send_start(j);
	if (r < 0)
		fail_to_start(j, r);
}

void recovery_note_failed_write(struct job *j, int r)
{
	struct err e;

	if (j->life.state != LIFE_RECOVERY_UNSAFE)
		return;
	err_sys(&e, r, "Its recovery waits until %s can write to " JOURNAL_DETACHED,
		node_title(j->d, j->d->config.self));
	deputy_send_notice(j, e.text);
}

/* The disk may take long, and an order that cannot be sent then would cost the job a try. */
void recovery_on_link_down(struct job *j)
{
	struct err why;

	if (j->life.state != LIFE_RECOVERY_UNSAFE || !may_recover(j))
		return;
	err_set(&why, 0, "%s", j->end.reason);
	job_end(j, NULL, why.text);
}

void recovery_record(struct job *j, const struct node *n)
{
	const uint32_t gen = j->search ? job_search_record(j)->gen : j->copy.gen;
	int r = 0;

	j->checkpoints.lost_on = find_lost_node(j);
	j->checkpoints.died_with_home |= j->search != NULL;
	if (j->search)
		job_refuse_late_changes(j);
	job_search_end(j);
	j->copy = (struct handover_job){
		.job = j->id, .gen = gen + GENERATION_LEAP, .node = n->number};
	j->start.epoch = node_epoch(n);
	j->usage.earlier_cpu_usec += j->usage.cpu_usec;
	j->usage.earlier_net_bytes += j->usage.net_bytes;
	j->usage.cpu_usec = j->usage.net_bytes = 0;
	j->checkpoints.is_seen_running = false;
	j->checkpoints.recoveries++;
	/* A CPU with other registers counts only once it has taken the job. */
	if (!compatibility_changes_registers(&j->cpu_features, n))
		r = job_note_cpu(j, node_info(n));
	if (r == 0)
		r = job_write_record(j);
	if (r < 0)
		fail_to_start(j, r);
	else if (!j->record.pending_writes)
		JOB_STEP(j, STORED);
}

void recovery_tick(struct job *j)
{
	uint32_t facts = 0;

	if (!job_awaits_recovery(j) || j->d->admin.goes_down)
		return;
	/* Only a tick needs this fact, for which home looks at all jobs. */
	if (j->spec->spread && !j->spec->parent &&
	    (copies_find(j->d, j->id, j->copy.gen) || family_has_children(j)))
		facts = LIFE_IF_FAMILY_LINGERS;
	JOB_STEP(j, TICK, .facts = facts, .text = "its family goes back to its last checkpoint");
}
