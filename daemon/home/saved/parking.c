/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows a parked job from the end of its saved copy until the next copy runs (parking.h). The
 * table in policy/life/ decides each step.
 */
#include "daemon/home/saved/parking.h"

#include <errno.h>
#include <signal.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/clients.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/own_nfs.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parked_files.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/ways.h"
#include "job/container/private_mounts.h"

#define RECORD_RETRY_SECONDS 1.0
#define MODEST_AFTER_MS TEST_NUMBER("park/modest-ms", 600000)
#define AWAITS_HOME_MS 300000 /* after which the other program may have ended */
#define BACKOFF_MAX_SECONDS 600u

struct parking {
	ProtobufCBinaryData packed; /* j->checkpoints.parked, for the record */
	struct requester who;       /* waits for the parking or the resume */
	int64_t since_ms;
	int64_t needs_home_until_ms;
	uint64_t grant;
	uint64_t journal; /* NodeInfo.journal of the node on which it resumes; 0 = not known */
	uint64_t pass;    /* the first one that must have found the image, if it is there */
	uint32_t backoff_s;
	bool is_recorded;
	bool was_refused;   /* the node had no room for the last try, which is no failure */
	struct err trouble; /* of the last try */
	struct err problem; /* what the user has been told of a failed try */
	struct ev_timer review, backoff;
};

static const struct requester nobody = {.by_daemon = true};

/* ------------------------------------------------------------------ questions */

/* Returns the first pending signal that would have ended the running job, or 0. */
static uint32_t fatal_signal(const struct job *j)
{
	const uint64_t fatal = j->checkpoints.parked->fatal_signals;

	for (unsigned int i = 0; i < j->signals.count; i++)
		if (!j->signals.pids[i] &&
		    (j->signals.list[i] == SIGKILL || fatal >> (j->signals.list[i] - 1) & 1))
			return j->signals.list[i];
	return j->life.is_killed ? SIGKILL : 0;
}

bool job_wants_resume(const struct job *j)
{
	return j->life.state == LIFE_PARKED && !job_is_frozen(j, LIFE_FROZEN_BY_USER) &&
	       !fatal_signal(j) && !j->d->admin.goes_down;
}

uint64_t job_parked_memory(const struct job *j)
{
	const Mosix__Parking *facts = j->checkpoints.parked;
	uint64_t declared = j->spec->memory_hint;

	/* Room to grow may never come free: those who hold it may be waiting for this job. */
	if (clock_ms() - j->checkpoints.parking->since_ms >= MODEST_AFTER_MS)
		return MAX(MIN(facts->memory, facts->size * 9 / 8), j->spec->queue ? declared : 0);
	/* Only the queue has made sure that a node can grant as much. */
	if (!j->spec->queue)
		declared = MIN(declared, facts->room);
	return MAX(facts->memory, declared);
}

bool parking_is_main_pid(const struct job *j, uint32_t pid)
{
	return job_is_parked(j) && pid == j->checkpoints.parked->main_pid;
}

const char *job_parked_why(const struct job *j)
{
	const struct parking *p = j->checkpoints.parking;

	return *p->problem.text ? p->problem.text : j->checkpoints.parked->why;
}

bool parking_has_saved(const struct job *j, uint32_t gen)
{
	return j->checkpoints.parked && j->checkpoints.parked->gen == gen;
}

/*
 * A node keeps a copy that has run until home acknowledges its end, and home forgets p->journal
 * before it does. So if the node still has that journal and lacks the copy, the copy has not run.
 */
bool parking_trusts_journal(const struct job *j, uint64_t journal)
{
	return job_is_parked(j) && journal && journal == j->checkpoints.parking->journal;
}

uint32_t parking_facts(const struct job *j)
{
	const struct parking *p = j->checkpoints.parking;

	if (!p)
		return 0;
	return LIFE_IF_HAS_IMAGE | (p->is_recorded ? 0 : LIFE_IF_UNSTORED) |
	       (*p->trouble.text ? LIFE_IF_HAS_TROUBLE : 0) |
	       (p->journal ? LIFE_IF_KNOWS_JOURNAL : 0);
}

static int check_node(const struct job *j, const struct node *n, struct err *e)
{
	const Mosix__Parking *facts = j->checkpoints.parked;
	const Mosix__NodeInfo saver = {.criu_version = facts->criu_version};
	const char *title = node_title(j->d, n->number);
	int r;

	if (j->spec->lock && n->number != facts->node)
		return err_set(e, -EPERM, "it is locked to %s (see mosixctl unlock)",
			       node_title(j->d, facts->node));
	if (j->spec->home_only ? !n->self
			       : n->number != facts->node && !job_spec_allows(j->spec, n->number))
		return err_set(e, -EPERM, "it is not allowed to run on %s", title);
	r = checkpoint_check_node(n, e);
	if (r == 0)
		r = job_spec_check_node(j->spec, n, e);
	return r < 0 ? r : compatibility_check_saved(&saver, n, &j->cpu_features, e);
}

bool job_can_resume_on(const struct job *j, const struct node *n)
{
	const int r = check_node(j, n, NULL);

	/* Only the job's user may try those. */
	if (!n->self && clock_ms() < j->checkpoints.parking->needs_home_until_ms)
		return false;
	if (compatibility_lacks_consent(j->spec, &j->cpu_features, n) ||
	    (j->keeps_registers && compatibility_changes_registers(&j->cpu_features, n)))
		return false;
	return r == 0 || r == -EAGAIN;
}

/* ------------------------------------------------------------------ changes of state */

void parking_note_trouble(struct job *j, const char *why)
{
	err_set(&j->checkpoints.parking->trouble, 0, "%s", why ? why : "no reason was given");
}

void parking_take_back(struct job *j)
{
	j->checkpoints.parking->pass = parked_files_request_pass();
}

void parking_distrust_record(struct job *j)
{
	struct parking *p = j->checkpoints.parking;

	p->is_recorded = true;
	p->journal = 0; /* the disk may have missed parking_forget_journal() */
	if (!j->copy.node)
		j->copy.node = j->d->config.self;
}

/* Answers the user who waits, if one does. @failure is NULL for success. */
static void answer(struct job *j, const char *failure)
{
	struct parking *p = j->checkpoints.parking;
	struct err done;

	err_set(&done, 0, "It has resumed on %s", node_title(j->d, j->copy.node));
	if (failure)
		request_fail(j->d, &p->who, EIO, "Job %s: %s", jobid_str(j->id).s, failure);
	else
		request_done(j->d, &p->who, j->copy.node ? done.text : NULL);
	p->who = nobody;
}

void parking_ack_saved_copy(const struct job *j)
{
	const Mosix__Parking *facts = j->checkpoints.parked;

	jobs_send_ack(j->d, facts->node, j->id, facts->gen);
}

static void parking_free(struct job *j)
{
	struct parking *p = steal_ptr(j->checkpoints.parking);

	if (!p)
		return;
	ev_timer_stop(j->d->loop, &p->review);
	ev_timer_stop(j->d->loop, &p->backoff);
	msg_free(steal_ptr(j->checkpoints.parked));
	free(p->packed.data);
	free(p);
}

/* Home acknowledges the end of a lost copy only after this; see parking_trusts_journal(). */
void parking_forget_journal(struct job *j)
{
	struct parking *p = j->checkpoints.parking;
	const uint64_t journal = p->journal;

	p->journal = 0;
	if (job_write_record(j) < 0)
		p->journal = journal;
}

/*
 * The end of a copy that is recovered gets no record, so home acknowledges it even if /run is full.
 * The next daemon would then take the image for one that has not run.
 */
static void rule_out_second_resume(struct job *j)
{
	const struct parking *p = j->checkpoints.parking;

	parking_forget_journal(j);
	if (p->journal)
		parked_files_discard(
			(struct parked_image){j->id, j->checkpoints.parked->gen, j->copy.gen});
}

void parking_leave(struct job *j, const char *failure)
{
	if (j->spec->recover && j->checkpoints.parking->journal)
		rule_out_second_resume(j);
	answer(j, failure);
	parking_free(j);
	parked_files_request_pass();
	PUBLISH(j->d, parking_changed, j);
}

/* Tells the user and the log that the job @does, followed by @detail. */
static void announce(const struct job *j, const char *does, const char *detail)
{
	struct err e;

	log_info("Job %s %s %s", jobid_str(j->id).s, does, detail);
	err_set(&e, 0, "job %s %s %s", jobid_str(j->id).s, does, detail);
	deputy_send_parked(j, e.text);
	notices_keep(j, e.text);
}

/* ------------------------------------------------------------------ while it is parked */

void parking_record(struct job *j)
{
	struct parking *p = j->checkpoints.parking;

	if (!p->is_recorded)
		p->is_recorded = job_write_record(j) == 0;
	if (!p->is_recorded || j->record.pending_writes)
		timer_restart(j->d->loop, &p->review, RECORD_RETRY_SECONDS, 0.0);
	else
		JOB_STEP(j, STORED);
}

void parking_confirm(struct job *j)
{
	FAIL_POINT("daemon/park/recorded");
	answer(j, NULL);
	(void)job_write_record(j); /* or the next daemon would wait for the disk again */
}

static void on_review(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct job *j = w->data;
	const Mosix__Parking *facts = j->checkpoints.parked;
	Mosix__GuestExited end = {.status = fatal_signal(j), .max_rss = facts->max_rss};

	if (facts->left_in_shm)
		end.text = (char *)"the job was killed while it was parked, so the files in its "
				   "own /dev/shm are lost";
	if (end.status)
		JOB_STEP(j, FATAL_SIGNAL, .report = &end, .text = "it was killed");
	else
		JOB_STEP(j, REVIEW);
}

void parking_review(struct job *j)
{
	struct parking *p = j->checkpoints.parking;

	/* A record that has failed waits for its timer. */
	if (p && (p->is_recorded || !ev_is_active(&p->review)))
		timer_restart(j->d->loop, &p->review, 0.0, 0.0);
}

static void on_backoff_over(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	JOB_STEP(w->data, TIMER);
}

/* Takes @facts, which may be NULL. Returns false if they are incomplete, or memory is short. */
static bool parking_new(struct job *j, Mosix__Parking *facts)
{
	struct parking *p = facts && facts->why ? calloc(1, sizeof(*p)) : NULL;

	if (!p || msg_pack(&facts->base, &p->packed.data, &p->packed.len) < 0) {
		msg_free(facts);
		free(p);
		return false;
	}
	j->checkpoints.parked = facts;
	p->since_ms = clock_ms();
	/* Balancing would not have taken the job away either. */
	if (facts->node == j->d->config.self && private_mounts_find(j->spec, &(struct err){0}))
		p->needs_home_until_ms = INT64_MAX;
	p->who = nobody;
	timer_init(&p->review, on_review, j);
	timer_init(&p->backoff, on_backoff_over, j);
	j->checkpoints.parking = p;
	return true;
}

static void forget_copy(struct job *j, uint32_t next_gen)
{
	job_link_down(j);
	j->copy = (struct handover_job){.job = j->id, .gen = next_gen};
	j->usage.cpu_usec = j->usage.net_bytes = j->usage.net_rate = j->usage.rss = 0;
	life_set_freeze(&j->life, LIFE_FROZEN_FOR_MEMORY, false);
	j->usage.demand = j->usage.used = j->usage.processes = 0;
}

void parking_begin(struct job *j, const Mosix__GuestExited *m, Mosix__Parking *facts)
{
	FAIL_POINT("daemon/park/reported");
	facts->has_node = facts->has_gen = facts->has_max_rss = true;
	facts->node = j->copy.node;
	facts->gen = j->copy.gen;
	facts->max_rss = m->max_rss;
	/* The guest keeps its report for the next daemon. */
	if (!parking_new(j, facts)) {
		log_err("Out of memory");
		abort();
	}
	if (job_is_parking(j)) {
		j->checkpoints.parking->who = j->checkpoints.who;
		j->checkpoints.req = 0;
	}
	j->checkpoints.last_save = (struct last_save){};
	if (facts->by_user)
		life_set_freeze(&j->life, LIFE_FROZEN_BY_USER, true);
	j->usage.earlier_cpu_usec += m->cpu_usec;
	j->usage.earlier_net_bytes += j->usage.net_bytes;
	forget_copy(j, facts->gen + 1);
	j->d->counters.parkings[true]++;
	ways_add(j, (struct way_move){.cause = WAY_PARK, .from = facts->node});
	announce(j, "is parked:", facts->why);
	parking_review(j);
}

/* ------------------------------------------------------------------ the resume */

int parking_send_start(const struct job *j, Mosix__GuestStart m)
{
	const struct parking *p = j->checkpoints.parking;
	struct parked_path path = parked_path(
		(struct parked_image){j->id, j->checkpoints.parked->gen, j->copy.gen}, "");
	Mosix__CheckpointRequest order = MOSIX__CHECKPOINT_REQUEST__INIT;
	Mosix__Parking facts = *j->checkpoints.parked;
	Mosix__JobSpec spec = *m.spec;

	/* The order may have waited for a barrier, and home is taking the image back by now. */
	if (j->life.state != LIFE_RESUMING)
		return 0;
	/* The node reserves this much, long before the copy has it. */
	spec.has_memory_hint = true;
	spec.memory_hint = job_parked_memory(j);
	m.spec = &spec;
	order.path = path.s;
	facts.has_home_has_booted = true;
	facts.home_has_booted = facts.home_journal != j->d->own_info->journal;
	order.parking = &facts;
	m.has_grant = p->grant != 0;
	m.grant = p->grant;
	return checkpoint_send_restore(j, &m, &order);
}

void parking_resume(struct job *j, const struct node *n)
{
	struct parking *p = j->checkpoints.parking;
	struct err e;
	int r;

	p->journal = node_info(n)->journal;
	p->was_refused = false;
	j->copy.node = n->number;
	j->start.epoch = node_epoch(n);
	j->placement.by_policy = false;
	/* A job that uses its node's own mounts of NFS is locked to it. No other may begin to. */
	if (!j->spec->lock)
		own_nfs_clear(j->spec);
	r = job_write_record(j);
	FAIL_POINT("daemon/resume/recorded");
	if (r == 0)
		r = job_send_start(j);
	if (r < 0) {
		err_sys(&e, r, "cannot record or send the order");
		JOB_STEP(j, START_FAILED, .text = e.text);
	}
}

bool job_resume(struct job *j, const struct node *n, uint64_t grant)
{
	if (check_node(j, n, NULL) < 0)
		return false;
	j->checkpoints.parking->grant = grant;
	return JOB_STEP(j, RESUME, .node = n->number) && j->life.state == LIFE_RESUMING;
}

void job_resume_for_user(struct job *j, struct node *n, const struct requester *who)
{
	struct err e;
	int r = check_node(j, n, &e);

	if (r == -EAGAIN)
		link_make(n);
	if (!job_accepts(j, LIFE_ON_RESUME))
		r = err_set(&e, -EBUSY, "it is being parked or resumed; try again");
	if (r < 0) {
		request_fail(j->d, who, -r, "Cannot resume job %s: %s", jobid_str(j->id).s, e.text);
		return;
	}
	j->checkpoints.parking->who = *who;
	life_set_freeze(&j->life, LIFE_FROZEN_BY_USER, false);
	(void)job_resume(j, n, 0);
}

void parking_note_resumed(struct job *j)
{
	FAIL_POINT("daemon/resume/reported");
	(void)job_note_cpu(j, node_info(nodes_find(j->d, j->copy.node)));
	j->keeps_registers = false;
	j->d->counters.resumes[true]++;
	ways_add(j, (struct way_move){.cause = WAY_RESUME, .to = j->copy.node});
	announce(j, "has resumed on", node_title(j->d, j->copy.node));
	parking_leave(j, NULL);
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot write its record", jobid_str(j->id).s);
}

void parking_on_start_result(struct job *j, const Mosix__GuestStartResult *m)
{
	if (m->error) {
		j->checkpoints.parking->was_refused = m->refused;
		if (checkpoint_needs_home(j, m->cause))
			j->checkpoints.parking->needs_home_until_ms = clock_ms() + AWAITS_HOME_MS;
		j->keeps_registers |= m->cause == CAUSE_REGISTERS;
		JOB_STEP(j, START_FAILED, .text = m->text);
		return;
	}
	JOB_STEP(j, RUNS);
	JOB_STEP(j, CONTACT);
}

/* Tells the user of each new problem once, and makes each try wait twice as long as the last. */
void parking_back_off(struct job *j)
{
	struct parking *p = j->checkpoints.parking;
	struct err e;

	err_set(&e, 0, "it cannot resume on %s: %s", node_title(j->d, j->copy.node),
		p->trouble.text);
	answer(j, e.text);
	if (!p->was_refused && !fatal_signal(j)) {
		if (!strstr(p->problem.text, p->trouble.text))
			announce(j, "stays parked:", e.text);
		p->problem = e;
		p->backoff_s = MIN(2 * MAX(p->backoff_s, 1), BACKOFF_MAX_SECONDS);
		j->d->counters.resumes[false]++;
	}
	timer_restart(j->d->loop, &p->backoff, MAX(p->backoff_s, 1), 0.0);
}

/* ------------------------------------------------------------------ the images */

static enum parked_verdict judge_file(struct mosixd *d, const struct parked_file *f)
{
	const struct job *j = jobs_find(d, f->image.job);
	const struct parking *p = j ? j->checkpoints.parking : NULL;

	if (!j || job_has_ended(j) || (!p && f->kind == PARKED_FILE_TAKEN))
		return PARKED_REMOVE;
	if (f->kind == PARKED_FILE_UNFINISHED)
		return job_is_parking(j) ? PARKED_KEEP : PARKED_REMOVE;
	if (f->kind == PARKED_FILE_OF_HOLDER && !p && !f->has_image && !job_is_parking(j))
		return PARKED_REMOVE;
	/* The report of a complete image may be under way for as long as its copy counts. */
	if (!p || f->image.saved_gen != j->checkpoints.parked->gen)
		return f->image.saved_gen >= j->copy.gen ? PARKED_KEEP : PARKED_REMOVE;
	if (f->kind == PARKED_FILE_OF_HOLDER)
		return PARKED_KEEP;
	if (life_has(&j->life,
		     f->kind == PARKED_FILE_TAKEN ? LIFE_TAKES_USED_IMAGE : LIFE_TAKES_IMAGE))
		return PARKED_TAKE_BACK;
	return PARKED_KEEP;
}

void parking_forget_copy(struct job *j, uint32_t next_gen)
{
	forget_copy(j, next_gen);
	(void)job_write_record(j); /* the next daemon reads the generation off the image */
	if (!fatal_signal(j))
		former_job_catch_up(j);
	parking_review(j);
}

static void on_taken_back(struct mosixd *d, struct parked_image renamed)
{
	struct job *j = jobs_find(d, renamed.job);

	if (!j || !job_is_parked(j))
		return;
	FAIL_POINT("daemon/resume/taken-back");
	JOB_STEP(j, TAKEN_BACK, .gen = renamed.next_gen);
}

static void on_pass_done(struct mosixd *d, uint64_t pass)
{
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		struct err why;

		if (!life_has(&j->life, LIFE_TAKES_IMAGE) || j->checkpoints.parking->pass > pass)
			continue;
		FAIL_POINT("daemon/resume/gone");
		why = j->checkpoints.parking->trouble;
		JOB_STEP(j, IMAGE_GONE,
			 .text = *why.text ? why.text : "Its image is missing from " PARKED_DIR);
	}
}

/* ------------------------------------------------------------------ events */

static void describe_job(const struct job *j, Mosix__JobRecord *record)
{
	const struct parking *p = j->checkpoints.parking;

	if (!p)
		return;
	record->has_parking = record->has_resume_journal = record->has_parking_unsafe = true;
	record->parking = p->packed;
	record->resume_journal = p->journal;
	record->parking_unsafe = j->life.state == LIFE_PARKED_UNSAFE;
}

static void on_job_loaded(struct job *j, const Mosix__JobRecord *record)
{
	if (!record->has_parking)
		return;
	if (!parking_new(j, msg_unpack(&mosix__parking__descriptor, record->parking.data,
				       record->parking.len))) {
		log_err("The record of the parked job %s cannot be used", jobid_str(j->id).s);
		return;
	}
	j->checkpoints.parking->journal = record->resume_journal;
	j->checkpoints.parking->is_recorded = !record->parking_unsafe;
}

void parking_start(struct mosixd *d)
{
	static const struct parked_files_owner owner = {judge_file, on_taken_back, on_pass_done};

	parked_files_start(d, &owner);
	/* The former daemon may have ordered a parking; see on_job_ended(). */
	for (struct job *j = jobs_first(d); j; j = j->hh.next)
		j->checkpoints.parks = job_is_under_way(j);
}

static void on_link_lost(struct node *n)
{
	for (struct job *j = jobs_first(n->d); j; j = j->hh.next)
		if (job_is_parked(j) && j->copy.node == n->number)
			JOB_STEP(j, LINK_LOST, .text = "the link to that node is down");
}

/* A parking that failed at its last step has left a complete image. */
static void on_job_ended(struct job *j)
{
	if (j->checkpoints.parks)
		parked_files_request_pass();
}

MESSAGE_HANDLER(parking_on_request)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_PARK_REQUEST, call_parking_on_request},
	{0},
};

const struct subscriptions parking_subscriptions = {
	.messages = messages,
	.link_down = on_link_lost,
	.link_failed = on_link_lost,
	.describe_job = describe_job,
	.job_loaded = on_job_loaded,
	.job_recorded = parking_review,
	.job_ended = on_job_ended,
	.job_dropped = parking_free,
};
