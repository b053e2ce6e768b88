/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Source and destination share this code. It runs the worker, handles its events, reports progress
 * and ends a move.
 */
#include "job/guest/move/move.h"

#include <string.h>

#include "common/job_id.h"
#include "common/log.h"
#include "job/guest/move/family_steps.h"
#include "job/guest/move/later_writes.h"

#define PROGRESS_SECONDS 0.2
#define PULSE_SECONDS 5.0
#define PULSES_MAX 120 /* the worker may never finish */

static struct {
	struct engine *engine;
	enum engine_role role;
	worker_event_fn *on_event;
	ev_io io;
	struct steps steps;           /* since the last report */
	ev_tstamp reported_at;        /* the last ENGINE_PROGRESS that was passed on */
	Mosix__MoveProgress reported; /* and its contents */
	ev_timer pulse;
	unsigned int pulses;
	uint64_t used_usec; /* the worker's CPU time at the last pulse */
} move;

/* ------------------------------------------------------------------------------- reports */

void move_begin(void)
{
	move.steps.count = 0;
	move_note_step("asked");
}

void move_note_step(const char *name)
{
	steps_add(&move.steps, name);
}

void move_report(struct guest *g, const Mosix__MoveProgress *m)
{
	Mosix__MoveStep steps[STEPS_MAX], *list[STEPS_MAX];
	Mosix__MoveProgress whole = *m;

	if (!g->copy.machine.move) {
		checkpoint_report_progress(g, m->bytes);
		return;
	}
	for (unsigned int i = 0; i < move.steps.count; i++) {
		mosix__move_step__init(&steps[i]);
		steps[i].name = move.steps.list[i].name;
		steps[i].has_usec = true;
		steps[i].usec = move.steps.list[i].usec;
		list[i] = &steps[i];
	}
	whole.has_move = whole.has_job = whole.has_bytes = true;
	whole.move = g->copy.machine.move;
	whole.job = g->copy.job;
	whole.steps = list;
	whole.n_steps = move.steps.count;
	move.steps.count = 0;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_PROGRESS, &whole.base);
	daemon_flush(g->daemon);
}

void move_report_phase(struct guest *g, const char *phase, uint64_t bytes)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	m.phase = (char *)phase;
	m.bytes = bytes;
	move_report(g, &m);
}

static void send_warning(struct guest *g, const char *text, bool harms)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	log_info("Job %s: %s", jobid_str(g->copy.job).s, text);
	if (harms && !g->copy.machine.move)
		daemon_tell_user(g->daemon, "%s", text);
	m.warning = (char *)text;
	m.has_harms = m.harms = harms;
	move_report(g, &m);
}

void move_warn(struct guest *g, const char *text)
{
	send_warning(g, text, false);
}

void move_warn_of_harm(struct guest *g, const char *text)
{
	send_warning(g, text, true);
}

static void report_progress(struct guest *g, const struct engine_event *ev)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	if (ev_time() < move.reported_at + PROGRESS_SECONDS)
		return;
	move.reported_at = ev_time();
	m.phase = (char *)(move.role == ENGINE_SOURCE ? "sending" : "restoring");
	m.bytes = ev->bytes;
	m.has_left = m.has_round = ev->round > 0;
	m.left = ev->bytes_left;
	m.round = ev->round;
	move.reported = m;
	move_report(g, &m);
}

/* Repeats the last report if the worker is silent but has run. */
static void on_pulse(struct ev_loop *loop, ev_timer *w, int revents)
{
	const uint64_t before = move.used_usec;

	move.used_usec = engine_used_usec(move.engine);
	if (move.used_usec > before && ev_time() >= move.reported_at + PULSE_SECONDS &&
	    move.pulses++ < PULSES_MAX)
		move_report(w->data, &move.reported);
}

void move_follow_copy(struct guest *g)
{
	mosix__move_progress__init(&move.reported);
	move.reported.phase = (char *)"sending";
	move.pulses = 0;
	move.used_usec = 0;
	ev_timer_init(&move.pulse, on_pulse, PULSE_SECONDS, PULSE_SECONDS);
	move.pulse.data = g;
	ev_timer_start(event_loop, &move.pulse);
}

static Mosix__MoveRef move_ref(const struct guest *g, const struct guest_event *ev)
{
	Mosix__MoveRef m = MOSIX__MOVE_REF__INIT;

	m.has_move = m.has_job = m.has_gen = true;
	m.move = ev->move;
	m.job = g->copy.job;
	m.gen = ev->gen;
	return m;
}

void move_send_ref(struct guest *g, uint16_t type, const struct guest_event *ev)
{
	const Mosix__MoveRef m = move_ref(g, ev);

	daemon_send(g->daemon, type, &m.base);
}

Mosix__MoveFailed move_failure(const struct guest *g, const struct guest_event *ev)
{
	Mosix__MoveFailed m = MOSIX__MOVE_FAILED__INIT;

	m.has_move = m.has_job = m.has_gen = m.has_refused = m.has_cause = true;
	m.move = ev->move;
	m.job = g->copy.job;
	m.gen = ev->gen;
	m.refused = ev->refused;
	m.text = (char *)ev->text;
	m.cause = ev->cause;
	return m;
}

/* ---------------------------------------------------------------------------- the worker */

static void handle_worker_event(struct guest *g, const struct engine_event *ev)
{
	const bool is_source = move.role == ENGINE_SOURCE;
	const char *killed = is_source ? "the process that dumps the job was killed"
				       : "the process that restores the job was killed";

	for (unsigned int i = 0; i < ev->steps.count; i++)
		steps_add_at(&move.steps, ev->steps.list[i].name, ev->steps.list[i].usec);
	if (ev->kind == ENGINE_COPIED)
		ev_timer_stop(event_loop, &move.pulse);
	if (ev->kind == ENGINE_DIED || ev->kind == ENGINE_FAILED)
		later_writes_release(g);
	if (ev->kind == ENGINE_FINISHED && ev->data_len)
		passed_signals_keep(g, ev);
	if (ev->kind == ENGINE_PROGRESS && ev->text[0])
		later_writes_warn(g, ev->text);
	else if (ev->kind == ENGINE_PROGRESS && ev->data_len)
		later_writes_note_file(ev);
	else if (ev->kind == ENGINE_PROGRESS)
		report_progress(g, ev);
	else if (ev->kind == ENGINE_READY)
		GUEST_STEP(g, WORKER_READY);
	else if (ev->kind == ENGINE_DIED)
		GUEST_STEP(g, WORKER_DIED, .text = killed);
	else if (ev->kind == ENGINE_FAILED || ev->kind == ENGINE_FINISHED)
		GUEST_STEP(g, WORKER_ENDED, .refused = is_source && ev->refused,
			   .text = ev->text[0] ? ev->text : killed, .cause = ev->cause);
	else
		move.on_event(g, ev);
}

static void watch_worker(void)
{
	if (move.engine)
		watch_poll(&move.io, engine_fd(move.engine), engine_events(move.engine));
}

static void on_worker_readable(struct ev_loop *loop, ev_io *w, int revents)
{
	struct engine_event ev;
	int r = 1;

	while (move.engine && (r = engine_next(move.engine, &ev)) > 0)
		handle_worker_event(w->data, &ev);
	if (move.engine && r < 0)
		handle_worker_event(w->data, &(struct engine_event){.kind = ENGINE_DIED});
	watch_worker();
}

int move_start_worker(struct guest *g, enum engine_role role, worker_event_fn *on_event,
		      struct err *e)
{
	const int r = engine_spawn(&move.engine, role,
				   role == ENGINE_DESTINATION ? g->copy.cgroup : NULL, NULL, e);

	if (r == 0 && role == ENGINE_SOURCE && relayed_files_exist(g->relayed))
		engine_wait_by(move.engine, relayed_files_serve_until, g->relayed);
	move.role = role;
	move.on_event = on_event;
	ev_io_init(&move.io, on_worker_readable, -1, 0);
	move.io.data = g;
	watch_worker();
	return r;
}

struct engine *move_engine(void)
{
	return move.engine;
}

bool move_call_has_failed(int r)
{
	return r < 0 && r != -EPIPE && r != -ECONNRESET;
}

void move_release(void)
{
	ev_io_stop(event_loop, &move.io);
	ev_timer_stop(event_loop, &move.pulse);
	source_release();
	family_steps_release();
	move.engine = engine_free(move.engine);
	destination_release();
}

/* ------------------------------------------------------------------------------- actions */

static void complain(struct guest *g, const struct guest_event *ev)
{
	if (ev->kind == GUEST_ON_BEGIN)
		log_warn("Job %s: ignoring a second move while one is under way",
			 jobid_str(g->copy.job).s);
	else
		log_err("Job %s: ignoring a commit for which this node has not voted",
			jobid_str(g->copy.job).s);
}

static void release_worker(struct guest *g, const struct guest_event *ev)
{
	move_release();
}

static void end_move(struct guest *g, const struct guest_event *ev)
{
	move_release();
	socket_names_schedule(g->socket_names);
	source_forget();
	destination_forget();
}

static void send_finished(struct guest *g, const struct guest_event *ev)
{
	move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED, ev);
}

static void leave_node(struct guest *g, const struct guest_event *ev)
{
	const Mosix__MoveRef m = move_ref(g, ev);

	streams_link_down(g->streams);
	daemon_farewell(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED, &m.base);
}

guest_action_fn *const guest_move_actions[GUEST_ACTIONS] = {
	[GUEST_DO_COMPLAIN] = complain, [GUEST_DO_RELEASE] = release_worker,
	[GUEST_DO_END] = end_move,      [GUEST_DO_SEND_FINISHED] = send_finished,
	[GUEST_DO_LEAVE] = leave_node,
};
