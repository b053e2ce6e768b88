/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts checkpoints and answers home. source.c saves the job, as it would in a move. Home gets its
 * reply when the job runs again and the file is on disk, or at the first failure. A job that is
 * parked does not run again, and the end of its copy is the reply.
 */
#include <errno.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "job/guest/move/family_steps.h"
#include "job/guest/move/move.h"

static struct {
	uint64_t req;          /* 0 = none */
	uint64_t bytes;        /* size of the checkpoint file */
	int64_t downtime_usec; /* how long the job was frozen */
	struct err warning;    /* from mosix-store */
} checkpoint;

static void send_result(struct guest *g, uint64_t req, Mosix__CheckpointResult *m)
{
	m->has_req = m->has_job = m->has_gen = m->has_more = true;
	m->has_bytes = m->has_downtime_usec = true;
	m->req = req;
	m->job = g->copy.job;
	m->gen = g->copy.gen;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_CHECKPOINT_RESULT, &m->base);
}

static void send_error(struct guest *g, uint64_t req, enum cause cause, const char *text)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.error = (char *)text;
	m.has_cause = true;
	m.cause = cause;
	m.has_is_ending = m.is_ending =
		g->copy.spec && g->copy.spec->parent && guest_job_has_ended(g);
	send_result(g, req, &m);
}

void checkpoint_report_progress(struct guest *g, uint64_t bytes)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.more = true;
	m.bytes = bytes;
	if (checkpoint.req)
		send_result(g, checkpoint.req, &m);
}

void checkpoint_report_step(struct guest *g, Mosix__FamilyStep step, Mosix__SavedFamily *family)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.more = m.has_family_step = true;
	m.family_step = step;
	m.family = family;
	if (step == MOSIX__FAMILY_STEP__FAMILY_RUN && g->copy.spec->parent) {
		m.bytes = checkpoint.bytes;
		m.warning = *checkpoint.warning.text ? checkpoint.warning.text : NULL;
	}
	send_result(g, checkpoint.req, &m);
}

void checkpoint_fail(struct guest *g, enum cause cause, const char *text)
{
	store_process_cancel(g->store);
	msg_free(steal_ptr(g->copy.parking));
	send_error(g, checkpoint.req, cause, text);
	checkpoint.req = 0;
}

/* -------------------------------------------------------------------------------- events */

void guest_save_order(struct guest *g, const Mosix__CheckpointRequest *m)
{
	if (m->path)
		GUEST_STEP(g, SAVE, .detail = m);
	else if (m->family_step)
		family_steps_obey(g, m);
	else
		GUEST_STEP(g, CANCEL, .text = "It was cancelled");
}

void guest_save_stored(void *g, const Mosix__CheckpointResult *result)
{
	if (!result) {
		GUEST_STEP(g, CANCEL, .text = "The process that writes the checkpoint was killed");
	} else if (result->error) {
		GUEST_STEP(g, CANCEL, .text = result->error, .cause = result->cause);
	} else {
		checkpoint.bytes = result->bytes;
		err_set(&checkpoint.warning, 0, "%s", result->warning ? result->warning : "");
		family_steps_note_stored(g);
		GUEST_STEP(g, STORED);
	}
}

/* ------------------------------------------------------------------------------- actions */

static void refuse_save(struct guest *g, const struct guest_event *ev)
{
	const Mosix__CheckpointRequest *m = ev->detail;

	send_error(g, m->req, CAUSE_BUSY, "The job is starting, moving or ending; try again");
}

static int spawn_store(struct guest *g, const Mosix__CheckpointRequest *m, struct err *e)
{
	int r;

	if (!m->parking)
		return store_process_start(g->store, "save", m, e);
	g->copy.parking = msg_copy(&m->parking->base);
	if (!g->copy.parking)
		return err_set(e, -ENOMEM, "out of memory");
	r = store_process_start(g->store, "park", m, e);
	if (r < 0)
		msg_free(steal_ptr(g->copy.parking));
	return r;
}

static void start_store(struct guest *g, const struct guest_event *ev)
{
	const Mosix__CheckpointRequest *m = ev->detail;
	struct err e;

	if (store_process_pid(g->store)) {
		send_error(g, m->req, CAUSE_BUSY,
			   "The previous checkpoint is still being written; try again");
	} else if (spawn_store(g, m, &e) < 0) {
		send_error(g, m->req, e.cause, e.text);
	} else {
		checkpoint.req = m->req;
		GUEST_STEP(g, STORE_STARTED, .detail = m);
	}
}

static void yield_to_move(struct guest *g, const struct guest_event *ev)
{
	GUEST_STEP(g, CANCEL, .text = "The job has to move; try again", .cause = CAUSE_BUSY);
	guest_step(g, *ev);
}

static void await_store(struct guest *g, const struct guest_event *ev)
{
	checkpoint.downtime_usec = source_frozen_usec();
	if (!store_process_pid(g->store))
		GUEST_STEP(g, STORED);
}

static void send_saved(struct guest *g, const struct guest_event *ev)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.bytes = checkpoint.bytes;
	m.warning = *checkpoint.warning.text ? checkpoint.warning.text : NULL;
	m.downtime_usec = (uint64_t)checkpoint.downtime_usec;
	send_result(g, checkpoint.req, &m);
	checkpoint.req = 0;
}

guest_action_fn *const guest_save_actions[GUEST_ACTIONS] = {
	[GUEST_DO_REPORT_STEP] = family_steps_report,
	[GUEST_DO_TAKE_STEP] = family_steps_take_next,
	[GUEST_DO_REFUSE_SAVE] = refuse_save,
	[GUEST_DO_START_STORE] = start_store,
	[GUEST_DO_YIELD] = yield_to_move,
	[GUEST_DO_AWAIT_STORE] = await_store,
	[GUEST_DO_SEND_SAVED] = send_saved,
};
