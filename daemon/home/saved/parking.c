/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows a parked job from the end of its saved copy until the next copy runs (parking.h).
 *
 * Home never guesses whether that copy has run. After a failure, and in any doubt, it tries to take
 * the image back (ckpt/checkpoint/parked_image.h). If that succeeds, the copy has not run and never
 * will.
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
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/job_search.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parked_files.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/ways.h"

#define RECORD_RETRY_SECONDS 1.0
#define MODEST_AFTER_MS TEST_NUMBER("park/modest-ms", 600000)
#define BACKOFF_MAX_SECONDS 600u

enum parking_state {
	PARKING_RECORDING, /* the saved copy keeps its report until the record is safe */
	PARKING_WAITING,
	PARKING_BACKING_OFF,
	PARKING_RESUMING,

	/* In the rest, home tries to take the image back. If the new copy has taken it, … */
	PARKING_DOUBTED,  /* … the resume goes on */
	PARKING_REBOOTED, /* … job_search.c finds that copy */
	PARKING_LOST,     /* … the job is lost with that copy */
	PARKING_FAILED,   /* … home takes it all the same: that copy is known not to have run */
};

struct parking {
	enum parking_state state;
	Mosix__Parking *facts;
	ProtobufCBinaryData packed; /* the facts, for the record */
	struct requester who;       /* waits for the parking or the resume */
	int64_t since_ms;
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

bool job_is_parked(const struct job *j)
{
	return j->checkpoints.parking;
}

static bool is_in_state(const struct job *j, enum parking_state state)
{
	return job_is_parked(j) && j->checkpoints.parking->state == state;
}

/* Returns the first pending signal that would have ended the running job, or 0. */
static uint32_t fatal_signal(const struct job *j)
{
	const uint64_t fatal = j->checkpoints.parking->facts->fatal_signals;

	for (unsigned int i = 0; i < j->signals.count; i++)
		if (j->signals.list[i] == SIGKILL || fatal >> (j->signals.list[i] - 1) & 1)
			return j->signals.list[i];
	return j->killed ? SIGKILL : 0;
}

bool job_wants_resume(const struct job *j)
{
	return is_in_state(j, PARKING_WAITING) && !j->frozen && !fatal_signal(j);
}

uint64_t job_parked_memory(const struct job *j)
{
	const Mosix__Parking *facts = j->checkpoints.parking->facts;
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
	return job_is_parked(j) && pid == j->checkpoints.parking->facts->main_pid;
}

const char *job_parked_why(const struct job *j)
{
	const struct parking *p = j->checkpoints.parking;

	return *p->problem.text ? p->problem.text : p->facts->why;
}

bool parking_awaits_record(const struct job *j)
{
	return is_in_state(j, PARKING_RECORDING);
}

bool parking_needs_report(const struct job *j, uint32_t gen)
{
	if (is_in_state(j, PARKING_LOST))
		return gen == j->copy.gen && j->checkpoints.parking->journal;
	return parking_awaits_record(j) && gen == j->checkpoints.parking->facts->gen;
}

static int check_node(const struct job *j, const struct node *n, struct err *e)
{
	const Mosix__Parking *facts = j->checkpoints.parking->facts;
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
	if (r == 0 && !node_info(n)->queue)
		r = err_set(e, -ENOTSUP, "%s has a MOSIX without parking; upgrade it",
			    node_title(j->d, n->number));
	if (r == 0)
		r = job_spec_check_node(j->spec, n, e);
	return r < 0 ? r : compatibility_check_saved(&saver, n, &j->cpu_features, e);
}

bool job_can_resume_on(const struct job *j, const struct node *n)
{
	const int r = check_node(j, n, NULL);

	return r == 0 || r == -EAGAIN;
}

/* ------------------------------------------------------------------ changes of state */

static void enter(struct job *j, enum parking_state state)
{
	struct parking *p = j->checkpoints.parking;

	p->state = state;
	if (state > PARKING_RESUMING)
		p->pass = parked_files_request_pass();
	PUBLISH(j->d, parking_changed, j);
}

static void doubt_resume(struct job *j, enum parking_state state, const char *why)
{
	struct parking *p = j->checkpoints.parking;

	if (p->state < PARKING_RESUMING || p->state >= state)
		return;
	err_set(&p->trouble, 0, "%s", why ? why : "no reason was given");
	enter(j, state);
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

static void release_saved_copy(const struct job *j)
{
	const Mosix__Parking *facts = j->checkpoints.parking->facts;

	jobs_send_ref(j->d, facts->node, MOSIX__MSG_TYPE__MSG_GUEST_EXITED_ACK, j->id, facts->gen);
}

static void parking_free(struct job *j)
{
	struct parking *p = steal_ptr(j->checkpoints.parking);

	if (!p)
		return;
	ev_timer_stop(j->d->loop, &p->review);
	ev_timer_stop(j->d->loop, &p->backoff);
	msg_free(p->facts);
	free(p->packed.data);
	free(p);
}

/* Home acknowledges the end of a lost copy only after this; see parking_on_copy_missing(). */
static void forget_journal(struct job *j)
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

	forget_journal(j);
	if (p->journal)
		parked_files_discard((struct parked_image){j->id, p->facts->gen, j->copy.gen});
}

static void leave_parking(struct job *j, const char *failure)
{
	if (j->spec->recover && j->checkpoints.parking->journal)
		rule_out_second_resume(j);
	if (is_in_state(j, PARKING_RECORDING))
		release_saved_copy(j);
	answer(j, failure);
	parking_free(j);
	parked_files_request_pass();
	PUBLISH(j->d, parking_changed, j);
}

void parking_tell_deputy(const struct job *j, const char *text)
{
	Mosix__JobNotice m = MOSIX__JOB_NOTICE__INIT;

	m.text = (char *)text;
	m.parking = j->checkpoints.parking->facts;
	if (j->client)
		conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_NOTICE, &m.base, -1);
}

/* Tells the user and the log that the job @does, followed by @detail. */
static void announce(const struct job *j, const char *does, const char *detail)
{
	struct err e;

	log_info("Job %s %s %s", jobid_str(j->id).s, does, detail);
	err_set(&e, 0, "job %s %s %s", jobid_str(j->id).s, does, detail);
	parking_tell_deputy(j, e.text);
	notices_keep(j, e.text);
}

/* ------------------------------------------------------------------ while it is parked */

static void end_by_signal(struct job *j, uint32_t signal)
{
	const Mosix__Parking *facts = j->checkpoints.parking->facts;
	Mosix__GuestExited end = {.status = signal, .max_rss = facts->max_rss};

	if (facts->left_in_shm)
		end.text = (char *)"the job was killed while it was parked, so the files in its "
				   "own /dev/shm are lost";
	leave_parking(j, "it was killed");
	job_end(j, &end, NULL);
}

static void complete_record(struct job *j)
{
	struct parking *p = j->checkpoints.parking;

	if (!p->is_recorded)
		p->is_recorded = job_write_record(j) == 0;
	if (!p->is_recorded || j->record.pending_writes) {
		timer_restart(j->d->loop, &p->review, RECORD_RETRY_SECONDS, 0.0);
		return;
	}
	FAIL_POINT("daemon/park/recorded");
	release_saved_copy(j);
	answer(j, NULL);
	enter(j, PARKING_WAITING);
	(void)job_write_record(j); /* or the next daemon would wait for the disk again */
}

static void on_review(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct job *j = w->data;
	const uint32_t signal = fatal_signal(j);

	if (signal && j->checkpoints.parking->state < PARKING_RESUMING)
		end_by_signal(j, signal);
	else if (signal)
		doubt_resume(j, PARKING_DOUBTED, "it was killed");
	else if (is_in_state(j, PARKING_RECORDING))
		complete_record(j);
	else
		PUBLISH(j->d, parking_changed, j);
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
	if (is_in_state(w->data, PARKING_BACKING_OFF))
		enter(w->data, PARKING_WAITING);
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
	p->facts = facts;
	p->since_ms = clock_ms();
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
	j->usage.demand = j->usage.used = j->usage.processes = 0;
}

static bool park(struct job *j, const Mosix__GuestExited *m)
{
	Mosix__Parking facts = *m->parking;

	FAIL_POINT("daemon/park/reported");
	facts.has_node = facts.has_gen = facts.has_max_rss = true;
	facts.node = j->copy.node;
	facts.gen = j->copy.gen;
	facts.max_rss = m->max_rss;
	if (!parking_new(j, msg_copy(&facts.base)))
		return false;
	if (job_is_parking(j)) {
		j->checkpoints.parking->who = j->checkpoints.who;
		j->checkpoints.req = 0;
	}
	j->checkpoints.awaits_recovery = false;
	j->frozen |= facts.by_user;
	j->usage.earlier_cpu_usec += m->cpu_usec;
	j->usage.earlier_net_bytes += j->usage.net_bytes;
	forget_copy(j, facts.gen + 1);
	j->d->counters.parkings[true]++;
	ways_add(j, (struct way_move){.cause = WAY_PARK, .from = facts.node});
	announce(j, "is parked:", facts.why);
	parking_review(j);
	enter(j, PARKING_RECORDING);
	return true;
}

bool parking_on_copy_end(struct job *j, const Mosix__GuestExited *m, const char *text)
{
	if (job_is_parked(j) && j->copy.node && (!m || (m->lost && !m->parking))) {
		doubt_resume(j, PARKING_LOST, m && m->text ? m->text : text);
		if (is_in_state(j, PARKING_LOST))
			forget_journal(j);
		return true;
	}
	if (job_is_parked(j))
		leave_parking(j, j->copy.node ? NULL : "it has ended");
	return m && m->parking && j->state == MOSIX__JOB_STATE__JOB_RUNNING && park(j, m);
}

/* ------------------------------------------------------------------ the resume */

int parking_send_start(const struct job *j, Mosix__GuestStart m)
{
	const struct parking *p = j->checkpoints.parking;
	struct parked_path path =
		parked_path((struct parked_image){j->id, p->facts->gen, j->copy.gen}, "");
	Mosix__CheckpointRequest order = MOSIX__CHECKPOINT_REQUEST__INIT;
	Mosix__JobSpec spec = *m.spec;

	/* The order may have waited for a barrier, and home is taking the image back by now. */
	if (p->state != PARKING_RESUMING)
		return 0;
	/* The node reserves this much, long before the copy has it. */
	spec.has_memory_hint = true;
	spec.memory_hint = job_parked_memory(j);
	m.spec = &spec;
	order.path = path.s;
	order.parking = p->facts;
	m.has_grant = p->grant != 0;
	m.grant = p->grant;
	return checkpoint_send_restore(j, &m, &order);
}

bool job_resume(struct job *j, const struct node *n, uint64_t grant)
{
	struct parking *p = j->checkpoints.parking;
	struct err e;
	int r;

	if (check_node(j, n, NULL) < 0)
		return false;
	p->grant = grant;
	p->journal = node_info(n)->journal;
	p->was_refused = false;
	j->copy.node = n->number;
	j->start.epoch = node_epoch(n);
	j->placement.by_policy = false;
	/* A job that uses its node's own mounts of NFS is locked to it. No other may begin to. */
	if (!j->spec->lock)
		own_nfs_clear(j->spec);
	enter(j, PARKING_RESUMING);
	r = job_write_record(j);
	FAIL_POINT("daemon/resume/recorded");
	if (r == 0)
		r = job_send_start(j);
	if (r < 0) {
		err_sys(&e, r, "cannot record or send the order");
		doubt_resume(j, PARKING_FAILED, e.text);
	}
	return r == 0;
}

void job_resume_for_user(struct job *j, struct node *n, const struct requester *who)
{
	struct err e;
	int r = check_node(j, n, &e);

	if (r == -EAGAIN)
		link_make(n);
	if (!is_in_state(j, PARKING_WAITING) && !is_in_state(j, PARKING_BACKING_OFF))
		r = err_set(&e, -EBUSY, "it is being parked or resumed; try again");
	if (r < 0) {
		request_fail(j->d, who, -r, "Cannot resume job %s: %s", jobid_str(j->id).s, e.text);
		return;
	}
	j->checkpoints.parking->who = *who;
	j->frozen = false;
	(void)job_resume(j, n, 0);
}

void parking_on_resumed(struct job *j)
{
	FAIL_POINT("daemon/resume/reported");
	(void)job_note_cpu(j, node_info(nodes_find(j->d, j->copy.node)));
	j->d->counters.resumes[true]++;
	ways_add(j, (struct way_move){.cause = WAY_RESUME, .to = j->copy.node});
	announce(j, "has resumed on", node_title(j->d, j->copy.node));
	leave_parking(j, NULL);
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot write its record", jobid_str(j->id).s);
}

void parking_on_start_result(struct job *j, const Mosix__GuestStartResult *m)
{
	if (m->error) {
		j->checkpoints.parking->was_refused = m->refused;
		doubt_resume(j, PARKING_FAILED, m->text);
		return;
	}
	parking_on_resumed(j);
	job_started(j);
	job_catch_up(j);
}

/*
 * A node keeps a copy that has run until home acknowledges its end, and home forgets p->journal
 * before it does. So if the node still has that journal and lacks the copy, the copy has not run.
 */
void parking_on_copy_missing(struct job *j, uint64_t journal)
{
	const struct parking *p = j->checkpoints.parking;

	if (journal && journal == p->journal && p->state < PARKING_LOST)
		doubt_resume(j, PARKING_FAILED, "the link to that node was down");
}

/* Tells the user of each new problem once, and makes each try wait twice as long as the last. */
static void back_off(struct job *j)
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

enum parked_verdict parking_judge_file(struct mosixd *d, const struct parked_file *f)
{
	const struct job *j = jobs_find(d, f->image.job);
	const struct parking *p = j ? j->checkpoints.parking : NULL;

	if (!j || j->state == MOSIX__JOB_STATE__JOB_ENDED || (!p && f->kind == PARKED_FILE_TAKEN))
		return PARKED_REMOVE;
	if (f->kind == PARKED_FILE_UNFINISHED)
		return job_is_parking(j) ? PARKED_KEEP : PARKED_REMOVE;
	if (f->kind == PARKED_FILE_OF_HOLDER && !p && !f->has_image && !job_is_parking(j))
		return PARKED_REMOVE;
	/* The report of a complete image may be under way for as long as its copy counts. */
	if (!p || f->image.saved_gen != p->facts->gen)
		return f->image.saved_gen >= j->copy.gen ? PARKED_KEEP : PARKED_REMOVE;
	if (f->kind == PARKED_FILE_OF_HOLDER)
		return PARKED_KEEP;
	if (f->kind == PARKED_FILE_TAKEN ? p->state == PARKING_FAILED : p->state > PARKING_RESUMING)
		return PARKED_TAKE_BACK;
	return PARKED_KEEP;
}

void parking_on_taken_back(struct mosixd *d, struct parked_image renamed)
{
	struct job *j = jobs_find(d, renamed.job);
	bool has_failed;

	if (!j || !job_is_parked(j))
		return;
	FAIL_POINT("daemon/resume/taken-back");
	has_failed = *j->checkpoints.parking->trouble.text;
	if (has_failed)
		back_off(j);
	else
		release_saved_copy(j);
	job_send_kill(j);
	job_search_end(j);
	/* The search may have found the copy while it was starting. */
	ev_timer_stop(d->loop, &j->start.timer);
	job_set_state(j, MOSIX__JOB_STATE__JOB_RUNNING);
	forget_copy(j, renamed.next_gen);
	(void)job_write_record(j); /* the next daemon reads the generation off the image */
	if (!fatal_signal(j))
		former_job_catch_up(j);
	parking_review(j);
	enter(j, has_failed ? PARKING_BACKING_OFF : PARKING_WAITING);
}

static void on_image_gone(struct job *j)
{
	const struct err why = j->checkpoints.parking->trouble;

	FAIL_POINT("daemon/resume/gone");
	if (is_in_state(j, PARKING_DOUBTED)) {
		enter(j, PARKING_RESUMING);
	} else if (is_in_state(j, PARKING_REBOOTED)) {
		leave_parking(j, NULL);
	} else {
		leave_parking(j, why.text);
		job_end(j, NULL, *why.text ? why.text : "Its image is missing from " PARKED_DIR);
	}
}

void parking_on_pass_done(struct mosixd *d, uint64_t pass)
{
	struct job *j, *tmp;

	HASH_ITER (hh, d->jobs->table, j, tmp) {
		const struct parking *p = j->checkpoints.parking;

		if (p && p->state > PARKING_RESUMING && p->pass <= pass)
			on_image_gone(j);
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
	record->parking_unsafe = p->state == PARKING_RECORDING;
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

/* The last daemon may have renamed an image without recording that, so take all of them back. */
void parking_start(struct mosixd *d)
{
	parked_files_start(d);
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		struct parking *p = j->checkpoints.parking;

		/* The former daemon may have ordered a parking; see on_job_ended(). */
		j->checkpoints.parks = j->state == MOSIX__JOB_STATE__JOB_RUNNING;
		if (!p)
			continue;
		if (!p->is_recorded && !j->search) {
			parking_review(j); /* it goes on in PARKING_RECORDING */
			continue;
		}
		p->is_recorded = true;
		p->pass = parked_files_request_pass();
		if (j->search) {
			p->state = PARKING_REBOOTED;
			p->journal = 0; /* the disk may have missed forget_journal() */
			j->copy.node = j->copy.node ? j->copy.node : d->config.self;
		} else {
			p->state = j->copy.node ? PARKING_DOUBTED : PARKING_LOST;
		}
	}
}

static void on_link_lost(struct node *n)
{
	for (struct job *j = jobs_first(n->d); j; j = j->hh.next)
		if (job_is_parked(j) && j->copy.node == n->number)
			doubt_resume(j, PARKING_DOUBTED, "the link to that node is down");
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
