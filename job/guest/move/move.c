/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest code that source and destination of a move share: the engine's events, progress reports
 * and the arbiter's decision. After its vote (MoveDumped, MoveReady) a copy stays frozen until the
 * decision arrives, however long that takes.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "job/guest/guest.h"

#define PROGRESS_SECONDS 0.2

static bool is_destination(const struct guest *g)
{
	return g->move.gen == g->copy.gen;
}

static void guest_move_watch(struct guest *g)
{
	watch_poll(&g->move.engine_io, engine_fd(g->move.engine), engine_events(g->move.engine));
}

static void engine_event(struct ev_loop *loop, ev_io *w, int revents)
{
	struct guest *g = w->data;
	struct engine_event ev;
	int r = 1;

	while (g->move.engine && (r = engine_next(g->move.engine, &ev)) > 0) {
		for (unsigned int i = 0; i < ev.steps.count; i++)
			steps_add_at(&g->move.steps, ev.steps.list[i].name, ev.steps.list[i].usec);
		if (is_destination(g))
			guest_destination_event(g, &ev);
		else
			guest_source_event(g, &ev);
	}
	if (g->move.engine && r < 0) {
		ev = (struct engine_event){.kind = ENGINE_DIED};
		if (is_destination(g))
			guest_destination_event(g, &ev);
		else
			guest_source_event(g, &ev);
	}
	if (g->move.engine)
		guest_move_watch(g);
}

int guest_move_spawn(struct guest *g, enum engine_role role, struct err *e)
{
	int r = engine_spawn(&g->move.engine, role,
			     role == ENGINE_DESTINATION ? g->copy.cgroup : NULL, NULL, e);

	if (r >= 0)
		guest_move_watch(g);
	return r;
}

static Mosix__MoveRef current_move_ref(const struct guest *g)
{
	Mosix__MoveRef m = MOSIX__MOVE_REF__INIT;

	m.has_move = m.has_job = m.has_gen = true;
	m.move = g->move.id;
	m.job = g->copy.job;
	m.gen = g->move.gen;
	return m;
}

void guest_move_send_ref(struct guest *g, uint16_t type)
{
	const Mosix__MoveRef m = current_move_ref(g);

	daemon_send(g->daemon, type, &m.base);
}

void guest_move_farewell(struct guest *g)
{
	const Mosix__MoveRef m = current_move_ref(g);

	daemon_farewell(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED, &m.base);
}

/* Sends @m together with the steps recorded since the last report. */
static void send_with_steps(struct guest *g, const Mosix__MoveProgress *m)
{
	struct steps *s = &g->move.steps;
	Mosix__MoveProgress whole = *m;
	Mosix__MoveStep steps[STEPS_MAX], *list[STEPS_MAX];

	for (unsigned int i = 0; i < s->count; i++) {
		mosix__move_step__init(&steps[i]);
		steps[i].name = s->list[i].name;
		steps[i].has_usec = true;
		steps[i].usec = s->list[i].usec;
		list[i] = &steps[i];
	}
	whole.steps = list;
	whole.n_steps = s->count;
	s->count = 0;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_PROGRESS, &whole.base);
}

static void send_progress(struct guest *g, const Mosix__MoveProgress *from)
{
	Mosix__MoveProgress m = *from;

	if (!g->move.id) {
		guest_save_progress(g, m.bytes);
		return;
	}
	m.has_move = m.has_job = m.has_bytes = true;
	m.move = g->move.id;
	m.job = g->copy.job;
	send_with_steps(g, &m);
	daemon_flush(g->daemon);
}

void guest_move_report_phase(struct guest *g, const char *phase, uint64_t bytes)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	m.phase = (char *)phase;
	m.bytes = bytes;
	send_progress(g, &m);
}

void guest_move_report_frozen(struct guest *g)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	m.phase = (char *)"frozen";
	m.has_stopped_usec = true;
	m.stopped_usec = (uint32_t)(clock_usec() - g->move.frozen_usec);
	send_progress(g, &m);
}

void guest_move_progress(struct guest *g, const Mosix__MoveProgress *m)
{
	if (ev_time() < g->move.reported_at + PROGRESS_SECONDS)
		return;
	g->move.reported_at = ev_time();
	send_progress(g, m);
}

void guest_move_warn(struct guest *g, const char *text)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	log_info("Job %s: %s", jobid_str(g->copy.job).s, text);
	m.warning = (char *)text;
	send_progress(g, &m);
}

void guest_move_fill_failure(const struct guest *g, Mosix__MoveFailed *m, bool refused, char *text)
{
	mosix__move_failed__init(m);
	m->has_move = m->has_job = m->has_gen = m->has_refused = true;
	m->move = g->move.id;
	m->job = g->copy.job;
	m->gen = g->move.gen;
	m->refused = refused;
	m->text = text;
}

void guest_move_release(struct guest *g)
{
	struct guest_move *mv = &g->move;

	ev_io_stop(event_loop, &mv->engine_io);
	ev_timer_stop(event_loop, &mv->retry);
	inspector_stop(&mv->inspector);
	mv->engine = engine_free(mv->engine);
	for (size_t i = 0; i < mv->inherit_count; i++)
		fd_close(mv->inherit[i].fd);
	mv->inherit_count = 0;
	free(mv->state);
	mv->state = NULL;
}

void guest_move_end(struct guest *g, bool commit)
{
	guest_move_release(g);
	socket_names_schedule(g->socket_names);
	if (g->move.id) {
		g->last_move_id = g->move.id;
		g->last_move_committed = commit;
	}
	g->move.id = 0;
	g->move.decided = false;
	explicit_bzero(g->move.key, sizeof(g->move.key));
}

/*
 * Confirms a repeated decision again, because the first MoveFinished may have gone to a daemon that
 * has died. Returns true if @m was such a repeat.
 */
static bool confirm_if_repeated(struct guest *g, const Mosix__MoveDecision *m)
{
	if (g->move.id || m->move != g->last_move_id || m->commit != g->last_move_committed)
		return false;
	g->move.id = m->move;
	g->move.gen = m->gen;
	guest_move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED);
	g->move.id = 0;
	return true;
}

void guest_move_decision(struct guest *g, const Mosix__MoveDecision *m)
{
	bool voted = g->copy.state == MOSIX__GUEST_STATE__GUEST_DUMPED ||
		     g->copy.state == MOSIX__GUEST_STATE__GUEST_READY;

	if (m->job != g->copy.job || confirm_if_repeated(g, m))
		return;
	if (!g->move.id || m->move != g->move.id || m->gen != g->move.gen || g->move.decided ||
	    daemon_has_farewell(g->daemon)) {
		log_debug("Job %s: ignoring a decision on move %llu, which is not under way here",
			  jobid_str(g->copy.job).s, (unsigned long long)m->move);
		return;
	}
	if (m->commit && !voted) {
		log_err("Job %s: ignoring a commit for which this node has not voted",
			jobid_str(g->copy.job).s);
		return;
	}
	g->move.decided = true;
	g->move.commit = m->commit;
	if (is_destination(g))
		guest_destination_decided(g, m->commit);
	else
		guest_source_decided(g, m->commit);
}

static void retry_event(struct ev_loop *loop, ev_timer *w, int revents)
{
	guest_source_retry(w->data);
}

void guest_move_init(struct guest *g)
{
	ev_io_init(&g->move.engine_io, engine_event, -1, 0);
	ev_timer_init(&g->move.retry, retry_event, 0.02, 0.02);
	g->move.engine_io.data = g->move.retry.data = g;
	g->move.inspector = (struct inspector){.copy = &g->copy, .arg = g};
}
