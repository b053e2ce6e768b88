/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A move away: look whether it can be, freeze, hand stdio and images to the engine, vote, obey.
 *
 *	begin ── walks? ── movable? ── engine ready ── freeze ── dump ── dumped (vote) ── decision
 *	  └───────┴──────────┴────────────┴─────────────┴─────────┴─ failed: runs on
 *
 * A checkpoint goes the same way, but needs no vote: the job always stays.
 */
#include "ckpt/memory/write_watch.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "job/guest/guest.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GIVE_UP_SECONDS 2.0
#define LOOK_SECONDS 0.5  /* so long what was found counts */
#define WALK_SECONDS 0.02 /* until it is looked again */
#define SHORT_SECONDS 0.002
#define DOUBT_SECONDS 0.01
#define FREEZE_MS 5000
#define DOUBTS_MAX 5 /* in a row */

static void thaw(struct guest *g)
{
	int r;

	r = stdio_thaw(&g->stdio);
	if (r < 0)
		log_err("Job %s: what was typed ahead is lost: %s", jobid_str(g->job).s,
			strerror(-r));
	r = g->lease.expired ? 0 : calls_thaw(g->cgroup, &g->waits);
	if (r < 0)
		log_err("Job %s: cannot be thawed as it was: %s", jobid_str(g->job).s,
			strerror(-r));
	g->frozen = false;
}

/* While its memory is copied, the job stands still for a moment now and then. */
static void pause_job(struct guest *g, pid_t unwatched)
{
	g->move.paused = true;
	watch_pause(g->move.engine, g->cgroup, &g->waits, unwatched);
}

static void go_on(struct guest *g)
{
	int r = g->move.paused ? watch_go_on(g->cgroup, &g->waits) : 0;

	if (r < 0)
		log_err("Job %s: cannot go on as it was: %s", jobid_str(g->job).s, strerror(-r));
	g->move.paused = false;
}

/* The job runs on here, whatever has happened. */
static void resume(struct guest *g)
{
	go_on(g);
	if (g->frozen)
		thaw(g);
	g->state = MOSIX__GUEST_STATE__GUEST_RUNNING;
	guest_job_look(g);
}

/* Worker and criu are dead, and the job stays here. */
static void tidy(struct guest *g)
{
	if (g->move.died && g->frozen && g->init && cgroup_freeze(g->cgroup, FREEZE_MS) >= 0)
		engine_tidy(g->init, g->cgroup);
	g->move.died = false;
}

static void failed(struct guest *g, bool refused, const char *text)
{
	const bool idle = g->move.engine && !g->move.dumps;
	Mosix__MoveFailed m;

	if (!idle)
		guest_move_release(g);
	tidy(g);
	resume(g);
	if (idle) {
		engine_give_up(g->move.engine, text);
		guest_move_release(g);
	}
	guest_move_fill(g, &m, refused, (char *)text);
	if (g->save.uses_engine)
		guest_save_failed(g, text);
	else
		guest_send(g, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &m.base);
	guest_move_over(g, false);
}

void guest_source_give_up(struct guest *g, const char *why)
{
	if (g->save.uses_engine || g->state == MOSIX__GUEST_STATE__GUEST_DUMPING)
		failed(g, false, why);
}

/* ------------------------------------------------------------------ before the freeze */

static void refuse_reasons(struct guest *g, const struct movable *m)
{
	char text[ERR_MAX];
	size_t len = 0;

	for (size_t i = 0; i < m->count && len < sizeof(text) - 1; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s", i ? " " : "",
					m->reasons[i]);
	failed(g, true, text);
}

/* If not, it has said so, and the move is over. */
static bool can_move(struct guest *g)
{
	struct movable m = {0};
	bool can;
	int r;

	if (!g->init || g->main_ended) {
		failed(g, true, "the job has just ended");
		return false;
	}
	if (g->input_skip) {
		failed(g, true, "the job still skips the input that it had before its checkpoint");
		return false;
	}
	/* The job runs, and processes come and go: what is found twice is there. */
	r = guest_check(g, &m);
	if (r >= 0 && m.count) {
		movable_done(&m);
		r = guest_check(g, &m);
	}
	if (r < 0)
		failed(g, true, "the job's processes cannot be looked at");
	else if (m.count)
		refuse_reasons(g, &m);
	can = r >= 0 && !m.count;
	movable_done(&m);
	return can;
}

/* Looks again a little later, or says why it has given up. Never for a doubt: that ends by itself,
 * and in a job of a thousand processes some looks take seconds. */
static void wait_for(struct guest *g, const struct guest_moment *m)
{
	struct err e;

	if (!m->doubt && ev_time() >= g->move.give_up) {
		guest_moment_explain(m, &e);
		failed(g, true, e.text);
		return;
	}
	g->move.retry.repeat = m->walk ? WALK_SECONDS : m->doubt ? DOUBT_SECONDS : SHORT_SECONDS;
	ev_now_update(g->loop); /* the looks took their time */
	ev_timer_again(g->loop, &g->move.retry);
}

static void prepare(struct guest *g)
{
	struct guest_moment m;
	struct err e = {0};

	if (guest_sockets_busy(g) || guest_late_waits(g) || g->lease.expired) {
		g->move.retry.repeat = WALK_SECONDS;
		ev_timer_again(g->loop, &g->move.retry);
		return;
	}
	if (!guest_check_moment(g, &m) && m.walk) {
		wait_for(g, &m);
		free(m.walk);
		return;
	}
	if (!can_move(g))
		return;
	g->move.looked = ev_time();
	steps_add(&g->move.steps, "looked at");
	if (guest_move_spawn(g, ENGINE_SOURCE, &e) < 0)
		failed(g, true, e.text);
}

static void begin_source(struct guest *g)
{
	struct guest_move *mv = &g->move;

	guest_sockets_stop(g);
	guest_probes_stop(g);
	mv->dumps = false;
	mv->steps.count = 0;
	steps_add(&mv->steps, "asked");
	mv->give_up = ev_time() + GIVE_UP_SECONDS;
	mv->doubts = 0;
	g->state = MOSIX__GUEST_STATE__GUEST_DUMPING;
	prepare(g);
}

void guest_source_save(struct guest *g, const char *name)
{
	struct guest_move *mv = &g->move;

	snprintf(mv->address, sizeof(mv->address), "%s", name);
	mv->gen = g->gen + 1;
	mv->takes_pages = true;
	mv->stream_version = 1; /* mosix-store compares and compresses the pages itself */
	mv->bandwidth = mv->downtime = 0;
	mv->urgent = false;
	begin_source(g);
}

void guest_source_begin(struct guest *g, const Mosix__MoveBegin *m)
{
	struct guest_move *mv = &g->move;
	bool ok = m->job == g->job && m->gen == g->gen + 1 && m->address &&
		  strlen(m->address) < sizeof(mv->address) && m->port && m->port <= 65535 &&
		  m->token.len == sizeof(mv->token) && m->key.len == sizeof(mv->key);

	if (mv->id) {
		log_warn("Job %s: it is being moved already", jobid_str(g->job).s);
		return;
	}
	guest_save_cancel(g, "The job has to move; try again");
	mv->id = m->move;
	mv->gen = m->gen;
	if (!ok || g->state != MOSIX__GUEST_STATE__GUEST_RUNNING) {
		Mosix__MoveFailed f;

		guest_move_fill(g, &f, true, (char *)"the job is not running here");
		guest_send(g, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &f.base);
		mv->id = 0;
		return;
	}
	strcpy(mv->address, m->address);
	mv->port = (uint16_t)m->port;
	memcpy(mv->token, m->token.data, sizeof(mv->token));
	memcpy(mv->key, m->key.data, sizeof(mv->key));
	mv->takes_pages = m->takes_pages;
	mv->stream_version = m->stream_version;
	mv->bandwidth = m->bandwidth;
	mv->downtime = m->downtime;
	mv->urgent = m->urgent;
	begin_source(g);
}

/* While the job runs. */
static void copy(struct guest *g)
{
	struct guest_move *mv = &g->move;
	const struct engine_dump d = {
		.init = g->init,
		.cgroup = g->cgroup,
		.mounts = g->container.mounts,
		.mount_count = g->container.mount_count,
		.address = mv->address,
		.port = mv->port,
		.token = mv->token,
		.key = mv->key,
		.bandwidth = mv->bandwidth,
		.downtime = mv->downtime,
		.urgent = mv->urgent,
		.stream_version = mv->stream_version,
		.checkpoint = g->save.uses_engine,
		.store = g->store.stream,
	};
	struct err e = {0};
	int r;

	if (mv->takes_pages)
		watch_begin(mv->engine, g->cgroup, &g->waits);
	r = engine_copy(mv->engine, &d, mv->takes_pages);
	g->store.stream = fd_close(g->store.stream);
	if (guest_move_refused(r)) {
		err_sys(&e, r, "cannot copy the job's memory");
		failed(g, true, e.text);
	}
}

/* ---------------------------------------------------------------------------- the freeze */

static void freeze(struct guest *g);

/* That may have taken minutes, in which the job did something else. */
static void copied(struct guest *g)
{
	struct guest_move *mv = &g->move;

	if (ev_time() > mv->looked + LOOK_SECONDS && !can_move(g))
		return;
	mv->give_up = ev_time() + GIVE_UP_SECONDS;
	mv->doubts = 0;
	freeze(g);
}

static int dump(struct guest *g, struct err *e)
{
	struct guest_move *mv = &g->move;
	_cleanup_free_ uint8_t *state = NULL;
	const char *ttys[1] = {g->stdio.tty_key};
	size_t state_len;
	int r;
	struct engine_dump d = {
		.init = g->init,
		.cgroup = g->cgroup,
		.mounts = g->container.mounts,
		.mount_count = g->container.mount_count,
		.external_ttys = ttys,
		.external_tty_count = stdio_has_tty(&g->stdio),
		.address = mv->address,
		.port = mv->port,
		.token = mv->token,
		.key = mv->key,
		.waits = &g->waits,
		.checkpoint = g->save.uses_engine,
	};

	r = stdio_freeze(&g->stdio, g->ep);
	if (r < 0)
		return err_sys(e, r, "cannot take the job's terminal along");
	r = guest_state_pack(g, &state, &state_len);
	if (r == -EFBIG)
		return err_set(e, r, "too much waits in the job's pipes; try again");
	if (r < 0)
		return err_sys(e, r, "cannot take the job's standard input and output along");
	d.state = state;
	d.state_len = state_len;
	mv->dumps = true;
	r = engine_dump(mv->engine, &d);
	return guest_move_refused(r) ? err_sys(e, r, "cannot start the dump") : 0;
}

/*
 * What computes is hardly ever stopped in a system call, so whether it begins a walk is in doubt at
 * each look. A program goes from its first look at a directory to the next call at once, unless it
 * waits for a page of its code or data. So after some doubts in a row without that, there is none.
 * What waits for pages all the time has to go one day, too: perhaps for its sake memory is wanted.
 */
static bool doubt_is_over(struct guest_move *mv, const struct guest_moment *m)
{
	bool waits = m->faults != mv->faults && ev_time() < mv->give_up - GIVE_UP_SECONDS / 2;

	mv->doubts = !m->doubt ? 0 : waits ? 1 : mv->doubts + 1;
	mv->faults = m->faults;
	return mv->doubts > DOUBTS_MAX;
}

/* Lets the job run on for a little: now is no good moment. */
static bool bad_moment(struct guest *g)
{
	struct guest_moment m;

	if (guest_check_moment(g, &m) || doubt_is_over(&g->move, &m))
		return false;
	resume(g);
	g->state = MOSIX__GUEST_STATE__GUEST_DUMPING;
	wait_for(g, &m);
	free(m.walk);
	return true;
}

static void freeze(struct guest *g)
{
	struct err e = {0};
	int r;

	g->frozen = true;
	g->move.frozen_usec = clock_usec();
	guest_relay_stop(g);
	r = calls_freeze(g->cgroup, &g->waits, FREEZE_MS);
	if (r < 0) {
		err_sys(&e, r, "the job cannot be frozen");
		failed(g, false, e.text);
		return;
	}
	guest_job_look(g);
	if (g->main_ended || !g->init) {
		failed(g, true, "the job has just ended");
		return;
	}
	if (bad_moment(g))
		return;
	steps_add(&g->move.steps, "frozen");
	guest_move_tell(g, "frozen", 0);
	if (dump(g, &e) < 0)
		failed(g, false, e.text);
	else if (FAIL_POINT("source/frozen") < 0)
		failed(g, false, "fail point");
}

void guest_source_retry(struct guest *g)
{
	ev_timer_stop(g->loop, &g->move.retry);
	if (g->move.engine)
		freeze(g);
	else
		prepare(g);
}

/* ---------------------------------------------------------------------------- the engine */

static void finish(struct guest *g);

/* After the vote neither the end nor the death of the worker changes what is to be done. */
static void worker_gone(struct guest *g, const struct engine_event *ev)
{
	bool voted = g->state == MOSIX__GUEST_STATE__GUEST_DUMPED;

	if (!voted && !g->move.decided) {
		failed(g, ev->refused,
		       ev->text[0] ? ev->text : "the process that dumps the job was killed");
		return;
	}
	guest_move_release(g);
	if (g->move.decided) {
		finish(g);
		return;
	}
	log_warn("Job %s: the migration worker is gone after its work was done: %s",
		 jobid_str(g->job).s, ev->text[0] ? ev->text : "killed");
	if (cgroup_freeze(g->cgroup, FREEZE_MS) < 0)
		log_err("Job %s: cannot be frozen again", jobid_str(g->job).s);
}

static void tell_progress(struct guest *g, const struct engine_event *ev)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	m.phase = (char *)"sending";
	m.bytes = ev->bytes;
	m.has_left = m.has_round = ev->round > 0;
	m.left = ev->left;
	m.round = ev->round;
	guest_move_progress(g, &m);
}

static void dumped(struct guest *g, uint64_t bytes)
{
	guest_move_tell(g, "sent", bytes);
	g->state = MOSIX__GUEST_STATE__GUEST_DUMPED;
	if (!g->save.uses_engine) {
		guest_move_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_DUMPED);
		return;
	}
	g->move.decided = true;
	g->move.commit = false;
	guest_source_decided(g, false);
}

void guest_source_event(struct guest *g, struct engine_event *ev)
{
	switch (ev->kind) {
	case ENGINE_READY:
		steps_add(&g->move.steps, "criu is ready");
		copy(g);
		break;
	case ENGINE_COPIED:
		if (ev->text[0])
			guest_move_warn(g, ev->text);
		copied(g);
		break;
	case ENGINE_PROGRESS:
		tell_progress(g, ev);
		break;
	case ENGINE_PAUSE:
		pause_job(g, ev->pid);
		break;
	case ENGINE_GO_ON:
		go_on(g);
		break;
	case ENGINE_DUMPED:
		if (!g->move.decided)
			dumped(g, ev->bytes);
		break;
	case ENGINE_FINISHED:
		guest_move_release(g);
		finish(g);
		break;
	case ENGINE_DIED:
		g->move.died = true;
		worker_gone(g, ev);
		break;
	case ENGINE_FAILED:
		worker_gone(g, ev);
		break;
	case ENGINE_STATE:
	case ENGINE_RESTORED:
		break;
	}
}

/* -------------------------------------------------------------------------- the decision */

static void leave(struct guest *g)
{
	Mosix__MoveRef m = MOSIX__MOVE_REF__INIT;

	if (!guest_kill_all(g))
		return; /* said as finished only when nothing is left; the arbiter asks again */
	guest_link_down(g);
	m.has_move = m.has_job = m.has_gen = true;
	m.move = g->move.id;
	m.job = g->job;
	m.gen = g->move.gen;
	guest_farewell(g, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED, &m.base);
}

static void finish(struct guest *g)
{
	if (g->move.commit) {
		leave(g);
		g->move.decided = !!g->farewell;
		return;
	}
	tidy(g);
	resume(g);
	if (g->save.uses_engine)
		guest_save_resumed(g);
	else
		guest_move_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED);
	guest_move_over(g, false);
}

void guest_source_decided(struct guest *g, bool commit)
{
	bool voted = g->state == MOSIX__GUEST_STATE__GUEST_DUMPED;

	if (voted && g->move.engine && engine_decide(g->move.engine, commit) >= 0)
		return;
	/* The worker is gone, or it is not yet asked anything that it could answer. */
	guest_move_release(g);
	finish(g);
}
