/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathers the facts for the table, and hands its actions out; see life.h. */
#include "daemon/home/life.h"

#include <assert.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "common/net/message.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/process.h"
#include "daemon/base/storage/journal.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/fences.h"
#include "daemon/home/job_search.h"
#include "daemon/home/orders.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/twins.h"

static uint32_t facts_of(const struct job *j)
{
	uint32_t facts = job_start_facts(j) | recovery_facts(j) | parking_facts(j);

	if (j->record.pending_writes || (job_has_ended(j) && !j->record.has_end))
		facts |= LIFE_IF_UNSTORED;
	if (j->copy.node)
		facts |= LIFE_IF_HAS_NODE;
	if (j->move.arbiter)
		facts |= LIFE_IF_HAS_ARBITER;
	return facts;
}

static void repeat_as(struct job *j, struct job_event ev, enum life_event kind)
{
	ev.kind = kind;
	job_step(j, ev);
}

static void catch_up(struct job *j)
{
	job_send_settings(j);
	job_send_signals(j);
	former_job_catch_up(j);
	twins_catch_up(j);
	job_link_update(j);
}

static void record_kill(struct job *j, const char *why)
{
	log_info("Job %s is killed: %s", jobid_str(j->id).s, why);
	job_refuse_late_changes(j);
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot record that it was killed", jobid_str(j->id).s);
}

/* This is one switch, so that the compiler asks for each new action. */
static void perform(struct job *j, enum life_action action, const struct job_event *ev)
{
	switch (action) {
	case LIFE_DO_AS_EXITED:
		repeat_as(j, *ev, LIFE_ON_EXITED);
		break;
	case LIFE_DO_AS_SAVED:
		repeat_as(j, *ev, LIFE_ON_SAVED);
		break;
	case LIFE_DO_AS_LOST:
		repeat_as(j, *ev, LIFE_ON_LOST);
		break;
	case LIFE_DO_SEND_START:
		job_order_start(j);
		break;
	case LIFE_DO_WATCH_START:
		job_arm_start_timeout(j);
		break;
	case LIFE_DO_NOTE_STARTED:
		job_note_started(j);
		break;
	case LIFE_DO_FAIL_START:
		job_note_failed_start(j, ev);
		break;
	case LIFE_DO_CATCH_UP:
		catch_up(j);
		break;
	case LIFE_DO_RECORD_KILL:
		record_kill(j, ev->text);
		break;
	case LIFE_DO_SEND_KILL:
		job_send_kill(j);
		break;
	case LIFE_DO_ABORT_MOVE:
		PUBLISH(j->d, moving_job_killed, j, ev->text);
		break;
	case LIFE_DO_FAIL_CHECKPOINT:
		checkpoint_fail(j, CAUSE_ENDED, "It has ended");
		break;
	case LIFE_DO_END:
		job_note_end(j, ev->report, ev->text);
		break;
	case LIFE_DO_ACK:
		jobs_send_ack(j->d, ev->node, j->id, ev->gen);
		break;
	case LIFE_DO_WITHHOLD_ACK:
		j->record.withholds_ack = true;
		break;
	case LIFE_DO_REMOVE:
		job_remove(j);
		break;
	case LIFE_DO_BEGIN_SEARCH:
		job_search_begin(j);
		break;
	case LIFE_DO_END_SEARCH:
		job_search_end(j);
		break;
	case LIFE_DO_PLAN_RECOVERY:
		recovery_plan(j, ev);
		break;
	case LIFE_DO_TAKE_FAMILY_BACK:
		recovery_plan_for_child(j, ev);
		break;
	case LIFE_DO_CHOOSE_NODE:
		recovery_choose_node(j);
		break;
	case LIFE_DO_RECORD_RESTORE:
		recovery_record(j, nodes_find(j->d, ev->node));
		break;
	case LIFE_DO_SEND_RESTORE:
		recovery_send(j);
		break;
	case LIFE_DO_GIVE_UP_RECOVERY:
		recovery_give_up(j);
		break;
	case LIFE_DO_PARK:
		assert(ev->parking);
		parking_begin(j, ev->report, steal_ptr(*ev->parking));
		break;
	case LIFE_DO_PLAN_REVIEW:
		parking_review(j);
		break;
	case LIFE_DO_RECORD_PARKING:
		parking_record(j);
		break;
	case LIFE_DO_ACK_SAVED_COPY:
		parking_ack_saved_copy(j);
		break;
	case LIFE_DO_CONFIRM_PARKING:
		parking_confirm(j);
		break;
	case LIFE_DO_TELL_QUEUE:
		PUBLISH(j->d, parking_changed, j);
		break;
	case LIFE_DO_RESUME:
		parking_resume(j, nodes_find(j->d, ev->node));
		break;
	case LIFE_DO_NOTE_TROUBLE:
		parking_note_trouble(j, ev->text);
		break;
	case LIFE_DO_TAKE_BACK:
		parking_take_back(j);
		break;
	case LIFE_DO_FORGET_JOURNAL:
		parking_forget_journal(j);
		break;
	case LIFE_DO_DISTRUST_RECORD:
		parking_distrust_record(j);
		break;
	case LIFE_DO_BACK_OFF:
		parking_back_off(j);
		break;
	case LIFE_DO_FORGET_COPY:
		parking_forget_copy(j, ev->gen);
		break;
	case LIFE_DO_NOTE_RESUMED:
		parking_note_resumed(j);
		break;
	case LIFE_DO_UNPARK:
		parking_leave(j, NULL);
		break;
	case LIFE_DO_UNPARK_FAILED:
		parking_leave(j, ev->text);
		break;
	case LIFE_DO_NOTHING:
	case LIFE_ACTIONS:
		break;
	}
}

bool job_step(struct job *j, struct job_event ev)
{
	const enum life_action *action;
	enum life_state state;

	ev.before = j->life.state;
	action = life_step(&j->life, ev.kind, ev.facts | facts_of(j));
	if (!action)
		return false;
	state = j->life.state;
	if (state != ev.before)
		log_debug("Job %s: %s -> %s", jobid_str(j->id).s, life_state_name(ev.before),
			  life_state_name(state));
	for (; *action != LIFE_DO_NOTHING; action++)
		perform(j, *action, &ev);
	if (state != ev.before && job_is_parked(j))
		PUBLISH(j->d, parking_changed, j);
	return true;
}

bool job_accepts(const struct job *j, enum life_event kind)
{
	return life_accepts(&j->life, kind, facts_of(j));
}

/* ------------------------------------------------------------------ events with details */

void job_kill(struct job *j, const char *why)
{
	JOB_STEP(j, KILL, .text = why);
}

void job_count_try(struct job *j)
{
	j->queued.ran_ms = 0;
	j->spec->queue->has_tries = true;
	j->spec->queue->tries++;
	j->d->counters.retries++;
	(void)job_write_record(j);
}

void job_refuse_late_changes(const struct job *j)
{
	const uint32_t node = j->search ? job_search_record(j)->node : j->copy.node;
	const struct node *n = nodes_find(j->d, node);
	const int r = n && !node_is_linked(n) ? lost_copy_add(node, jobid_seq(j->id)) : 0;

	if (r < 0)
		log_warn("Job %s may change its files again if %s returns: %s", jobid_str(j->id).s,
			 node_title(j->d, node), strerror(-r));
}

void job_end(struct job *j, const Mosix__GuestExited *m, const char *text)
{
	_cleanup_(msg_freep) Mosix__Parking *parking =
		m && m->parking ? msg_copy(&m->parking->base) : NULL;
	struct job_event ev = {.kind = LIFE_ON_LOST,
			       .text = m && m->text ? m->text : text,
			       .report = m,
			       .parking = &parking,
			       .status = EXIT_FAILED << 8};
	struct err why;

	for (size_t i = 0; m && i < m->n_notices; i++) {
		if (j->spec->queue && j->spec->queue->leader)
			deputy_send_notice(j, m->notices[i]);
		else
			notices_keep(j, m->notices[i]);
	}
	if (parking && parking->why)
		ev.kind = LIFE_ON_SAVED;
	else if (m && !m->lost && recovery_takes_retry(j, m->status, &why))
		ev.text = why.text;
	else if (m && !m->lost)
		ev.kind = LIFE_ON_EXITED;
	else if (m && m->never_ran)
		job_note_never_ran(j, NEVER_RAN_FOR_NODE);
	/* A search takes the copy back if it finds it before the recovery has begun. */
	if (!m && !(j->search && j->spec->recover && !j->life.is_killed))
		job_refuse_late_changes(j);
	job_step(j, ev);
}

void job_start_failed(struct job *j, enum never_ran never_ran, uint32_t status, const char *text)
{
	job_note_never_ran(j, never_ran);
	JOB_STEP(j, START_FAILED, .status = status << 8, .text = text);
}

void job_acknowledge_end(struct job *j, uint32_t node, uint32_t gen)
{
	uint32_t facts = parking_has_saved(j, gen) ? LIFE_IF_SAVED_COPY : 0;

	if (j->copy.node == node && j->copy.gen == gen) {
		facts |= LIFE_IF_OWN_COPY;
		if (job_has_ended(j) && !j->record.has_end)
			j->record.has_end = job_write_record(j) >= 0;
	}
	JOB_STEP(j, REPORT, .facts = facts, .node = node, .gen = gen);
}

/*
 * The disk may still show an ended job as running, and the next daemon would search for it. A job
 * that waits for its network will have to know that its record is missing.
 */
static bool outwaits_failed_write(const struct job *j)
{
	return life_has(&j->life, LIFE_AWAITS_DISK) || job_looks_unstarted(j) ||
	       (j->spec->queue && j->network.awaits);
}

bool job_stored(struct mosixd *d, uint64_t job, unsigned int writes, int r)
{
	struct job *j = jobs_find(d, job);
	struct err e;

	if (j && r < 0 && outwaits_failed_write(j)) {
		recovery_note_failed_write(j, r);
		return false;
	}
	if (!j || j->record.pending_writes < writes)
		return true;
	j->record.pending_writes -= writes;
	if (j->record.pending_writes)
		return true;
	if (j->record.withholds_start)
		job_send_start_result(j, 0, NULL);
	j->record.withholds_start = false;
	err_sys(&e, r, "cannot write the job's record to " JOURNAL_DETACHED);
	job_step(j, (struct job_event){.kind = r < 0 ? LIFE_ON_STORE_FAILED : LIFE_ON_STORED,
				       .text = j->life.is_killed ? "The job was killed" : e.text,
				       .status = EXIT_FAILED << 8});
	return true;
}

void job_note_dead_deputy(struct job *j)
{
	ev_io_stop(j->d->loop, &j->deputy_died);
	process_close(&j->deputy);
	/* Its acknowledgement may still be unread; deputy_detach() follows the last frame. */
	if (job_awaits_deputy(j) && j->client) {
		(void)shutdown(client_fd(j->client), SHUT_RD);
	} else if (!job_release(j, NULL)) {
		fences_watch(j);
		job_kill(j, "its deputy (mosix-run) has died");
	}
}

static void on_deputy_died(struct ev_loop *loop, struct ev_io *w, int revents)
{
	job_note_dead_deputy(w->data);
}

void job_watch_deputy(struct job *j)
{
	reader_start(j->d->loop, &j->deputy_died, on_deputy_died, j, j->deputy.pidfd);
}
