/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends GuestStart, repeats it, and gives it up; see start_order.h. */
#include "daemon/home/start/start_order.h"

#include <errno.h>
#include <stdio.h>
#include <sys/wait.h>

#include "ckpt/files/stat_shim.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/link_room.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/peer_clocks.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/start/arguments.h"
#include "daemon/home/start/job_admission.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/mfs/barrier.h"
#include "daemon/mfs/sealed_trees.h"
#include "job/cpus/seen_cpus.h"
#include "policy/balance/balance.h"
#include "policy/reconcile.h"

#define START_SECONDS TEST_NUMBER("job/start-seconds", 30)

/* True if no command waits to hear whether the job starts. */
static bool is_unattended(const struct job *j)
{
	return j->spec->queue && j->spec->detach;
}

/* After a power cut, such a job would start a second time if it had no record. */
static bool needs_record_first(const struct job *j)
{
	return is_unattended(j) || j->spec->ended_job;
}

uint64_t job_node_journal(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && node_info(n) ? node_info(n)->journal : 0;
}

uint32_t job_start_facts(const struct job *j)
{
	const bool may_rerun = j->spec->automatic && !j->spec->split && !j->end.never_ran;

	return (needs_record_first(j) ? LIFE_IF_NEEDS_DISK : 0) |
	       (may_rerun ? LIFE_IF_MAY_RERUN : 0);
}

void job_note_never_ran(struct job *j, enum never_ran never_ran)
{
	if (job_is_starting(j))
		j->end.never_ran = never_ran;
}

void job_note_node(struct job *j)
{
	if (!j->spec->queue)
		j->queued.node_journal = job_node_journal(j);
}

/* Writes the record if the journal has changed. Returns 0 or a negative errno. */
static int job_note_start(struct job *j)
{
	const uint64_t before = j->queued.node_journal;

	if (job_is_starting(j))
		job_note_node(j);
	return j->queued.node_journal == before ? 0 : job_write_record(j);
}

enum reconcile_start job_judge_start(const struct job *j, const struct node *n)
{
	return reconcile_start((struct reconcile_path){j->start.epoch, j->queued.node_journal},
			       (struct reconcile_path){n ? n->link_epoch : 0, job_node_journal(j)});
}

void job_note_missing(struct job *j, enum reconcile_start start)
{
	if (parking_trusts_journal(j, job_node_journal(j)))
		JOB_STEP(j, NEVER_CAME, .text = "the link to that node was down");
	if (start == RECONCILE_START_LOST)
		job_note_never_ran(j, NEVER_RAN_FOR_NODE);
}

void job_note_started(struct job *j)
{
	ev_timer_stop(j->d->loop, &j->start.timer);
	job_drop_arguments(j);
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot write its record", jobid_str(j->id).s);
	if (!j->spec->automatic)
		log_info("Job %s (%s) of user %u runs on %s", jobid_str(j->id).s, j->spec->name,
			 j->spec->uid, node_title(j->d, j->copy.node));
	j->d->counters.started[j->copy.node != j->d->config.self]++;
	former_job_abandon(j);
	/* Confirm the start of a detached job only when its record is on disk. */
	if (j->record.pending_writes)
		j->record.withholds_start = true;
	else
		job_send_start_result(j, 0, NULL);
	job_send_settings(j);
	job_link_update(j);
}

void job_note_failed_start(struct job *j, const struct job_event *ev)
{
	const uint32_t status = ev->status;
	const char *text = ev->text;

	if (ev->before == LIFE_RECORDING)
		j->end.never_ran = NEVER_RAN_FOR_HOME;
	if (ev->kind != LIFE_ON_START_FAILED)
		j->end.lost = j->spec->queue && !j->end.never_ran && !j->life.is_killed;
	if (j->copy.node)
		log_info("Job %s was not started: %s", jobid_str(j->id).s, text);
	ev_timer_stop(j->d->loop, &j->start.timer);
	job_drop_arguments(j);
	j->end.status = status;
	snprintf(j->end.reason, sizeof(j->end.reason), "%s", text ? text : "");
	PUBLISH(j->d, job_ending, j);
	if (j->end.returns) {
		deputy_send_waits(j->client, j->id, 0, false);
	} else {
		job_send_start_result(j, WIFEXITED(status) ? WEXITSTATUS(status) : 128 + status,
				      text);
		job_waiters_notify(j);
	}
	if (is_unattended(j))
		j->record.has_end = job_write_record(j) >= 0;
	PUBLISH(j->d, job_ended, j);
	if (is_unattended(j))
		job_archive_end(j);
	else
		JOB_STEP(j, RELEASE);
}

/* Counts ticks, so that a hang of this node does not use the time up either. */
static void on_start_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct job *j = w->data;
	const struct node *n = nodes_find(j->d, j->copy.node);
	char text[ERR_MAX];

	/* After an outage, the node's list says whether the job has begun; or the node dies. */
	if (n && (!node_is_linked(n) || n->link_epoch != j->start.wait.epoch)) {
		j->start.wait.epoch = n->link_epoch;
		j->start.wait.seconds = 0;
	}
	if (j->start.wait.for_room || ++j->start.wait.seconds < START_SECONDS)
		return;
	ev_timer_stop(loop, w);
	snprintf(text, sizeof(text), "%s did not start the job within %u s; try another node",
		 node_title(j->d, j->copy.node), START_SECONDS);
	if (recovery_takes_family_back(j, text))
		return;
	job_kill(j, text);
	job_send_start_result(j, EXIT_FAILED, text);
	job_drop_arguments(j);
}

void job_arm_start_timeout(struct job *j)
{
	/* A large checkpoint takes long to restore, so only its worker watches for a stall. */
	if (j->spec->restore_file || needs_record_first(j))
		return;
	ev_timer_stop(j->d->loop, &j->start.timer);
	j->start.wait.seconds = 0;
	timer_start(j->d->loop, &j->start.timer, on_start_tick, j, 1.0, 1.0);
}

static void describe_unreachable(const struct node *n, char text[ERR_MAX])
{
	snprintf(text, ERR_MAX, "%s cannot be reached%s%.300s (see mosixctl nodes)",
		 node_title(n->d, n->number), n->link_problem[0] ? ": " : "", n->link_problem);
}

void jobs_link_failed(struct node *n)
{
	char text[ERR_MAX];
	struct job *j, *tmp;

	describe_unreachable(n, text);
	HASH_ITER (hh, n->d->jobs->table, j, tmp) {
		/* A GuestStart that went over an earlier link may have arrived. */
		if (!job_is_starting(j) || j->copy.node != n->number ||
		    j->start.epoch != node_epoch(n))
			continue;
		if (!j->life.is_killed && job_start_elsewhere(j, text))
			continue;
		job_start_failed(j, NEVER_RAN_FOR_NODE, EXIT_FAILED, text);
	}
}

/*
 * A job gets the clocks of its deputy, which differ from home's inside a restored job. One of the
 * queue gets home's, like its parts. A saved job keeps its own, unless it belongs to a family. A
 * split is at home in its parent job's namespace.
 */
static Mosix__StartClocks *describe_clocks(const struct job *j, struct start_clocks *c)
{
	const Mosix__JobSpec *s = j->spec;
	const bool is_saved = s->restore_file || job_is_under_way(j) || job_is_parked(j);
	bool differ;

	if (is_saved ? !s->parent || !j->deputy.pid : s->split != NULL)
		return NULL;
	differ = start_clocks_describe(c, s->queue && !s->parent ? 0 : j->deputy.pid);
	c->m.home_boot_id = j->d->own_info->boot_id;
	return differ || is_saved || j->copy.node != j->d->config.self ? &c->m : NULL;
}

static int send_start(struct job *j)
{
	Mosix__GuestStart m = MOSIX__GUEST_START__INIT;
	const struct node *n = nodes_find(j->d, j->copy.node);
	struct start_clocks clocks;
	int r;

	/* The link may have changed while the start waited, and its list would lack the copy. */
	if (n)
		j->start.epoch = node_epoch(n);
	/* Late changes of a lost copy there are ahead of all that the new one can send. */
	lost_copy_remove(j->copy.node, jobid_seq(j->id));
	j->spec->has_mfs_device = true;
	j->spec->mfs_device = stat_shim_mfs_device();
	m.has_grant = job_is_starting(j) && j->queued.grant;
	m.grant = j->queued.grant;
	m.has_job = m.has_gen = m.has_placed = m.has_claimed_load = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.spec = j->spec;
	sealed_trees_update(j->d, m.spec);
	seen_cpus_update(m.spec, job_is_starting(j) && !j->spec->restore_file);
	m.placed = j->placement.by_policy && j->copy.node != j->d->config.self;
	m.claimed_load = j->placement.claimed_load;
	m.has_deputy = j->copy.node == j->d->config.self;
	m.deputy = j->deputy.pid;
	m.has_first_input = j->start.first_input.len > 0;
	m.first_input = j->start.first_input;
	r = job_note_start(j);
	if (r < 0)
		return r;
	m.clocks = describe_clocks(j, &clocks);
	return job_is_parked(j) ? parking_send_start(j, m) : checkpoint_send_start(j, &m);
}

static void on_send_failed(struct job *j, int r)
{
	const struct node *n = nodes_find(j->d, j->copy.node);
	struct err e;

	if (job_start_elsewhere(j, "the link to it is down"))
		return;
	if (n && r == -ENOTCONN)
		describe_unreachable(n, e.text);
	else
		err_sys(&e, r, "Cannot start the job on %s", node_title(j->d, j->copy.node));
	job_note_never_ran(j, NEVER_RAN_FOR_NODE);
	job_end(j, NULL, e.text);
}

static void on_start_is_due(struct mosixd *d, uint64_t job, uint64_t gen)
{
	struct job *j = jobs_find(d, job);
	int r;

	if (!j || job_has_ended(j) || j->copy.gen != gen)
		return;
	/* Without a link the kill went nowhere, and no node reports a copy that it never got. */
	if (j->life.is_killed) {
		if (job_is_starting(j))
			job_end(j, NULL, "The job was killed before it started");
		return;
	}
	r = send_start(j);
	if (r < 0)
		on_send_failed(j, r);
}

static void on_link_works(struct mosixd *d, uint64_t job, uint64_t gen);

/* A link that has gone has no backlog either. */
static void on_room(struct mosixd *d, uint64_t job, uint64_t gen)
{
	struct job *j = jobs_find(d, job);

	if (!j || j->copy.gen != gen)
		return;
	j->start.wait.for_room = false;
	if (!link_wait(nodes_find(d, j->copy.node), on_link_works, job, gen))
		on_start_is_due(d, job, gen);
}

static bool awaits_room(struct job *j)
{
	j->start.wait.for_room =
		link_room_wait(j->d, j->copy.node, j->spec->uid, job_arguments_bytes(j->spec),
			       on_room, j->id, j->copy.gen);
	return j->start.wait.for_room;
}

static void on_link_works(struct mosixd *d, uint64_t job, uint64_t gen)
{
	struct job *j = jobs_find(d, job);

	if (j && j->copy.gen == gen && !awaits_room(j))
		on_start_is_due(d, job, gen);
}

static void on_barrier_passed(struct mosixd *d, uint64_t job, uint64_t gen)
{
	const struct job *j = jobs_find(d, job);

	if (j && !link_wait(nodes_find(d, j->copy.node), on_link_works, job, gen))
		on_link_works(d, job, gen);
}

/* After a move the job would use home's mount, which may miss its new files for a minute. */
static int lock_to_own_nfs(struct job *j)
{
	if (!j->spec->n_nfs_mounts || j->spec->restore_file || j->copy.node == j->d->config.self)
		return 0;
	j->spec->has_lock = j->spec->lock = true;
	return job_write_record(j);
}

/*
 * Another node must first see the earlier changes to this node's files (daemon/mfs/barrier.h). Even
 * at home, a job that has run before must wait until the locks of its lost copy have ended.
 */
static bool awaits_barrier(const struct job *j)
{
	if (j->copy.node != j->d->config.self)
		return mfs_barrier_polling(j->d, on_barrier_passed, j->id, j->copy.gen);
	return (job_is_under_way(j) || (j->spec->queue && j->spec->queue->tries)) &&
	       mfs_barrier(j->d, on_barrier_passed, j->id, j->copy.gen);
}

static void on_admitted(struct job *j)
{
	if (!awaits_barrier(j))
		on_barrier_passed(j->d, j->id, j->copy.gen);
}

int job_send_start(struct job *j)
{
	const int r = lock_to_own_nfs(j);

	if (r < 0)
		return r;
	if (job_admission_wait(j, on_admitted) || awaits_barrier(j))
		return 0;
	if (link_wait(nodes_find(j->d, j->copy.node), on_link_works, j->id, j->copy.gen) ||
	    awaits_room(j))
		return 0;
	return send_start(j);
}

void job_order_start(struct job *j)
{
	int r;

	FAIL_POINT("daemon/job/recorded");
	r = job_send_start(j);
	if (r < 0)
		on_send_failed(j, r);
}

static int choose_again(struct job *j, uint32_t *ret, struct balance_decision *dec, struct err *e)
{
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	struct mosixd *d = j->d;
	int r;

	m.spec = j->spec;
	m.best = j->placement.best;
	m.or_home = j->placement.or_home;
	PUBLISH(d, place_refused, d, j->id, j->copy.node);
	r = ASK(d, place_job, d, &m, ret, dec, e);
	if (r < 0 || (*ret != j->copy.node && j->placement.retries < PLACE_TRIES))
		return r;
	*ret = d->config.self;
	*dec = (struct balance_decision){.reason = BALANCE_ONLY, .to = *ret};
	return job_spec_allows(j->spec, *ret) || j->placement.or_home ? 0 : -EAGAIN;
}

/* Assigns the job to @n as a new generation and records that. Returns 0 or a negative errno. */
static int place_at(struct job *j, const struct node *n, const struct balance_decision *dec)
{
	int r;

	j->copy.gen++;
	j->copy.node = n->number;
	j->start_node = n->number;
	j->start.epoch = node_epoch(n);
	job_note_node(j);
	j->placement.retries++;
	j->placement.claimed_load = balance_claim(dec, j->placement.retries);
	cpu_done(&j->cpu_features);
	r = job_note_cpu(j, node_info(n));
	return r < 0 ? r : job_write_record(j);
}

bool job_start_elsewhere(struct job *j, const char *why)
{
	struct balance_decision dec;
	struct node *n;
	struct err e;
	uint32_t node;

	if (!j->placement.by_policy || !j->spec->n_argv || j->copy.node == j->d->config.self)
		return false;
	log_info("Job %s was refused by %s: %s", jobid_str(j->id).s, node_title(j->d, j->copy.node),
		 why ? why : "?");
	if (choose_again(j, &node, &dec, &e) < 0)
		return false;
	n = nodes_find(j->d, node);
	if (!n || (n->self && j->spec->automatic) || place_at(j, n, &dec) < 0)
		return false;
	job_note_placement(j, &dec);
	return job_send_start(j) >= 0 || job_start_elsewhere(j, "the link to it is down");
}

bool job_start_despite_load(struct job *j, const struct node *n)
{
	const struct balance_decision dec = {.reason = BALANCE_ONLY, .to = n->number};

	if (!j->placement.by_policy || !j->spec->n_argv || j->placement.claimed_load == UINT32_MAX)
		return false;
	j->placement.retries = PLACE_TRIES; /* balance_claim() then tolerates any load */
	return place_at(j, n, &dec) >= 0 && job_send_start(j) >= 0;
}

/* The deputy of an automatic child runs its program at home, and the queue has its own way. */
bool job_start_again(struct job *j)
{
	if (!j->end.never_ran || j->life.is_killed || j->spec->queue || j->spec->restore_file ||
	    !j->spec->n_argv)
		return false;
	j->end.never_ran = MAY_HAVE_RUN;
	job_arm_start_timeout(j);
	if (job_start_elsewhere(j, "its start was lost with the link") ||
	    (!j->spec->automatic && job_send_start(j) >= 0))
		return true;
	j->end.never_ran = NEVER_RAN_FOR_NODE;
	return false;
}
