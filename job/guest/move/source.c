/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest as source of a move: checks that the job can move, copies its memory, freezes it, hands
 * it to the engine for the dump, votes, and obeys the decision.
 *
 *	begin ── walks? ── movable? ── engine ready ── freeze ── dump ── dumped (vote) ── decision
 *	  └───────┴──────────┴────────────┴─────────────┴─────────┴─ failed: runs on
 *
 * A short-lived obstacle postpones the freeze for a limited time; a lasting one refuses the move.
 * One inspector searches for them throughout, so that none has to be started during the downtime.
 * A checkpoint takes the same steps but needs no vote: the job always stays.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ckpt/engine/write_watch.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/system/child_call.h"
#include "job/container/job_spec.h"
#include "job/guest/guest.h"
#include "job/guest/obstacles.h"

#define GIVE_UP_SECONDS 2.0
#define LOOK_SECONDS 0.5  /* how long a check that the job can move stays valid */
#define WALK_SECONDS 0.02 /* delay before the next check during a walk */
#define SHORT_SECONDS 0.002
#define DOUBT_SECONDS 0.01
#define FREEZE_MS 5000
#define TIDY_MS 10000
#define DOUBTS_MAX 5 /* in a row */

static void thaw_job(struct guest *g)
{
	int r;

	network_run(g->network);
	streams_thaw(g->streams);
	r = lease_is_expired(g->lease) ? 0 : calls_thaw(g->copy.cgroup, &g->waits);
	if (r < 0)
		log_err("Job %s: cannot thaw it cleanly: %s", jobid_str(g->copy.job).s,
			strerror(-r));
	g->copy.frozen = false;
}

/* Pauses the job briefly, as the worker asks now and then while it copies the memory. */
static void pause_job(struct guest *g, pid_t unwatched)
{
	g->move.paused = true;
	write_watch_pause(g->move.engine, g->copy.cgroup, &g->waits, unwatched);
}

static void unpause_job(struct guest *g)
{
	int r = g->move.paused ? write_watch_resume(g->copy.cgroup, &g->waits) : 0;

	if (r < 0)
		log_err("Job %s: cannot resume it cleanly after a pause: %s",
			jobid_str(g->copy.job).s, strerror(-r));
	g->move.paused = false;
}

/* Lets the job run on here, whether it is paused, frozen or neither. */
static void resume_job(struct guest *g)
{
	unpause_job(g);
	if (g->copy.frozen)
		thaw_job(g);
	g->copy.state = MOSIX__GUEST_STATE__GUEST_RUNNING;
	guest_job_read_state(g);
}

static int tidy_files(void *arg)
{
	const struct guest *g = arg;

	engine_tidy(g->copy.init, g->copy.cgroup);
	return 0;
}

/* Removes what a dead worker and its criu left behind, once the job is certain to stay. */
static void tidy_after_dead_worker(struct guest *g)
{
	int r = 0;

	if (g->move.engine_died && g->copy.frozen && g->copy.init &&
	    cgroup_freeze(g->copy.cgroup, FREEZE_MS) >= 0)
		r = child_call("mosix-tidy", tidy_files, g, TIDY_MS);
	if (r < 0)
		log_warn("Job %s: cannot remove the temporary files of its move: %s",
			 jobid_str(g->copy.job).s, strerror(-r));
	g->move.engine_died = false;
}

static void source_failed(struct guest *g, bool refused, const char *text)
{
	const bool idle = g->move.engine && !g->move.dump_requested;
	Mosix__MoveFailed m;

	if (!idle)
		guest_move_release(g);
	tidy_after_dead_worker(g);
	resume_job(g);
	if (idle) {
		engine_give_up(g->move.engine, text);
		guest_move_release(g);
	}
	guest_move_fill_failure(g, &m, refused, (char *)text);
	if (g->copy.saving)
		guest_save_failed(g, text);
	else
		daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &m.base);
	guest_move_end(g, false);
}

void guest_source_give_up(struct guest *g, const char *why)
{
	if (g->copy.saving || g->copy.state == MOSIX__GUEST_STATE__GUEST_DUMPING)
		source_failed(g, false, why);
}

void guest_source_job_ended(struct guest *g)
{
	if (g->copy.state == MOSIX__GUEST_STATE__GUEST_DUMPING)
		source_failed(g, true, "the job has just ended");
}

/* ------------------------------------------------------------------ before the freeze */

/* Returns true if the search has found that the job can move. Otherwise it ends the move. */
static bool accept_or_refuse(struct guest *g, const struct obstacles *o)
{
	char text[ERR_MAX] = "";
	size_t len = 0;

	if (!g->copy.init || g->main_ended)
		strcpy(text, "the job has just ended");
	else if (streams_is_skipping(g->streams))
		strcpy(text,
		       "the job is still skipping the input that it read before its checkpoint");
	else if (!o)
		strcpy(text, OBSTACLES_UNKNOWN);
	else
		for (size_t i = 0; i < o->count && len < sizeof(text) - 1; i++)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s",
						i ? " " : "", o->reasons[i]);
	if (*text)
		source_failed(g, true, text);
	return !*text;
}

static void retry_after(struct guest *g, double seconds)
{
	g->move.retry.repeat = seconds;
	ev_now_update(event_loop); /* the thaw may have taken long */
	ev_timer_again(event_loop, &g->move.retry);
}

/*
 * Schedules another check, or fails the move if the time is up. A doubt never fails it: doubts end
 * by themselves, and a few checks of a job with a thousand processes take seconds.
 */
static void retry_or_give_up(struct guest *g, const struct moment *m)
{
	if (m->kind == MOMENT_DOUBT) {
		retry_after(g, DOUBT_SECONDS);
	} else if (ev_time() < g->move.give_up_at) {
		retry_after(g, m->kind == MOMENT_WALK ? WALK_SECONDS : SHORT_SECONDS);
	} else {
		source_failed(g, true, m->why.text);
		if (m->kind == MOMENT_VFORK)
			stats_suspect_stop(g->stats);
	}
}

static void on_first_search(void *arg, void *answer)
{
	struct guest *g = arg;
	const struct obstacles *o = obstacles_from(answer);
	struct err e = {0};

	if (o && o->moment.kind == MOMENT_WALK) {
		retry_or_give_up(g, &o->moment);
		return;
	}
	if (!accept_or_refuse(g, o))
		return;
	g->move.checked_at = ev_time();
	steps_add(&g->move.steps, "looked at");
	if (guest_move_spawn(g, ENGINE_SOURCE, &e) < 0)
		source_failed(g, true, e.text);
}

static void prepare_source(struct guest *g)
{
	if (socket_names_is_busy(g->socket_names) || late_memory_is_pending(g->late) ||
	    lease_is_expired(g->lease) || explain_is_busy(g->explain) ||
	    probes_is_tracing(g->probes))
		retry_after(g, WALK_SECONDS);
	else
		obstacles_search(&g->move.inspector, streams_stdio(g->streams), SEARCH_BEFORE_MOVE,
				 on_first_search);
}

static void begin_source(struct guest *g)
{
	struct guest_move *mv = &g->move;

	socket_names_stop(g->socket_names);
	probes_stop_measuring(g->probes);
	mv->dump_requested = false;
	mv->steps.count = 0;
	steps_add(&mv->steps, "asked");
	mv->give_up_at = ev_time() + GIVE_UP_SECONDS;
	mv->doubts = 0;
	g->copy.state = MOSIX__GUEST_STATE__GUEST_DUMPING;
	prepare_source(g);
}

void guest_source_save(struct guest *g, const char *name)
{
	struct guest_move *mv = &g->move;

	snprintf(mv->address, sizeof(mv->address), "%s", name);
	mv->gen = g->copy.gen + 1;
	mv->takes_pages = true;
	mv->stream_version = 1; /* mosix-store compares and compresses the pages itself */
	mv->bandwidth = mv->downtime = 0;
	mv->urgent = false;
	begin_source(g);
}

void guest_source_begin(struct guest *g, const Mosix__MoveBegin *m)
{
	struct guest_move *mv = &g->move;
	bool ok = m->job == g->copy.job && m->gen == g->copy.gen + 1 && m->address &&
		  strlen(m->address) < sizeof(mv->address) && m->port && m->port <= 65535 &&
		  m->token.len == sizeof(mv->token) && m->key.len == sizeof(mv->key);

	if (mv->id) {
		log_warn("Job %s: ignoring a second move while one is under way",
			 jobid_str(g->copy.job).s);
		return;
	}
	guest_save_cancel(g, "The job has to move; try again");
	mv->id = m->move;
	mv->gen = m->gen;
	if (!ok || g->copy.state != MOSIX__GUEST_STATE__GUEST_RUNNING) {
		Mosix__MoveFailed f;

		guest_move_fill_failure(g, &f, true, (char *)"the job is not running here");
		daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &f.base);
		mv->id = 0;
		return;
	}
	strcpy(mv->address, m->address);
	mv->port = (uint16_t)m->port;
	mv->destination = m->destination;
	memcpy(mv->token, m->token.data, sizeof(mv->token));
	memcpy(mv->key, m->key.data, sizeof(mv->key));
	mv->takes_pages = m->takes_pages;
	mv->stream_version = m->stream_version;
	mv->bandwidth = m->bandwidth;
	mv->downtime = m->downtime;
	mv->urgent = m->urgent;
	begin_source(g);
}

/* Starts to copy the job's memory while the job runs. */
static void start_memory_copy(struct guest *g)
{
	struct guest_move *mv = &g->move;
	const int store = store_process_take_stream(g->store);
	const struct engine_dump d = {
		.init = g->copy.init,
		.cgroup = g->copy.cgroup,
		.mounts = g->copy.container.mounts,
		.mount_count = g->copy.container.mount_count,
		.address = mv->address,
		.port = mv->port,
		.token = mv->token,
		.key = mv->key,
		.bandwidth_mbit = mv->bandwidth,
		.downtime_ms = mv->downtime,
		.urgent = mv->urgent,
		.stream_version = mv->stream_version,
		.checkpoint = g->copy.saving,
		.store_fd = store,
	};
	struct err e = {0};
	int r;

	if (mv->takes_pages)
		write_watch_begin(mv->engine, g->copy.cgroup, &g->waits);
	r = engine_copy(mv->engine, &d, mv->takes_pages);
	fd_close(store);
	if (guest_engine_call_failed(r)) {
		err_sys(&e, r, "cannot copy the job's memory");
		source_failed(g, true, e.text);
	}
}

/* ---------------------------------------------------------------------------- the freeze */

static void freeze_job(struct guest *g);

static void begin_freezing(struct guest *g)
{
	g->move.give_up_at = ev_time() + GIVE_UP_SECONDS;
	g->move.doubts = 0;
	freeze_job(g);
}

static void on_second_search(void *arg, void *answer)
{
	struct guest *g = arg;

	if (accept_or_refuse(g, obstacles_from(answer)))
		begin_freezing(g);
}

/*
 * Freezes the job after its memory is copied. Copying may have taken minutes, so it first checks
 * again that the job can move.
 */
static void on_memory_copied(struct guest *g)
{
	if (ev_time() > g->move.checked_at + LOOK_SECONDS)
		obstacles_search(&g->move.inspector, streams_stdio(g->streams), SEARCH_LASTING,
				 on_second_search);
	else
		begin_freezing(g);
}

static int start_dump(struct guest *g, struct err *e)
{
	struct guest_move *mv = &g->move;
	_cleanup_free_ uint8_t *state = NULL;
	const char *ttys[1] = {streams_stdio(g->streams)->tty_key};
	size_t state_len;
	int r;
	struct engine_dump d = {
		.init = g->copy.init,
		.cgroup = g->copy.cgroup,
		.mounts = g->copy.container.mounts,
		.mount_count = g->copy.container.mount_count,
		.external_ttys = ttys,
		.external_tty_count = stdio_has_tty(streams_stdio(g->streams)),
		.address = mv->address,
		.port = mv->port,
		.token = mv->token,
		.key = mv->key,
		.waits = &g->waits,
		.user = job_spec_user(g->copy.spec),
		.own_network = g->copy.spec->network != NULL,
		.checkpoint = g->copy.saving,
	};

	r = streams_freeze(g->streams);
	if (r < 0)
		return err_sys(e, r, "cannot save the state of the job's terminal");
	r = network_take(g->network, e);
	if (r < 0)
		return r;
	r = guest_state_pack(g, &state, &state_len);
	if (r == -EFBIG)
		return err_set(e, r,
			       "too much data waits in the job's pipes and sockets; try again");
	if (r < 0)
		return err_sys(e, r, "cannot save the job's standard input and output");
	d.state = state;
	d.state_len = state_len;
	mv->dump_requested = true;
	r = engine_dump(mv->engine, &d);
	return guest_engine_call_failed(r) ? err_sys(e, r, "cannot start the dump") : 0;
}

/*
 * Counts doubts, and returns true when there were enough to rule out a walk.
 *
 * A computing thread is hardly ever stopped in a system call, so each check leaves in doubt whether
 * it is beginning a walk. But a program goes from its first stat() of a directory to the next call
 * at once, unless it waits for a page of its code or data. So several doubts in a row without a
 * page fault mean that no walk begins. Faults count only for a while: a job that faults all the
 * time must be able to move too, perhaps just because memory is short.
 */
static bool count_doubt(struct guest_move *mv, const struct moment *m)
{
	bool waits = m->faults != mv->faults && ev_time() < mv->give_up_at - GIVE_UP_SECONDS / 2;

	mv->doubts = m->kind != MOMENT_DOUBT ? 0 : waits ? 1 : mv->doubts + 1;
	mv->faults = m->faults;
	return mv->doubts > DOUBTS_MAX;
}

/*
 * If this is a bad moment to dump, thaws the job, schedules another try or fails the move, and
 * returns true. Otherwise the relay holds the job's input from now on.
 */
static bool postpone_if_bad_moment(struct guest *g, const struct moment *m)
{
	static const struct moment inner_closing = {
		.kind = MOMENT_BAD,
		.why.text = "it has closed a connection to itself whose data is not read yet; try "
			    "again in a moment",
	};
	struct err e;

	if (m->kind == MOMENT_GOOD || count_doubt(&g->move, m)) {
		const int r = network_hold(g->network, &e);

		if (r < 0 && r != -EAGAIN)
			source_failed(g, false, e.text);
		if (r != -EAGAIN)
			return r < 0;
		m = &inner_closing;
	}
	resume_job(g);
	g->copy.state = MOSIX__GUEST_STATE__GUEST_DUMPING;
	retry_or_give_up(g, m);
	return true;
}

static void on_frozen_search(void *arg, void *answer)
{
	struct guest *g = arg;
	const struct obstacles *o = obstacles_from(answer);
	struct err e = {0};

	if (!o) {
		source_failed(g, true, OBSTACLES_UNKNOWN);
		return;
	}
	if (postpone_if_bad_moment(g, &o->moment))
		return;
	steps_add(&g->move.steps, "frozen");
	guest_move_report_frozen(g);
	if (start_dump(g, &e) < 0)
		source_failed(g, false, e.text);
	else if (FAIL_POINT("source/frozen") < 0)
		source_failed(g, false, "fail point");
}

static void freeze_job(struct guest *g)
{
	struct err e = {0};
	int r;

	g->copy.frozen = true;
	g->move.frozen_usec = clock_usec();
	streams_stop(g->streams);
	r = calls_freeze(g->copy.cgroup, &g->waits, FREEZE_MS);
	if (r < 0) {
		err_sys(&e, r, "the job cannot be frozen");
		source_failed(g, false, e.text);
		return;
	}
	guest_job_read_state(g);
	if (g->main_ended || !g->copy.init)
		source_failed(g, true, "the job has just ended");
	else
		obstacles_search(&g->move.inspector, streams_stdio(g->streams), SEARCH_FROZEN,
				 on_frozen_search);
}

void guest_source_retry(struct guest *g)
{
	ev_timer_stop(event_loop, &g->move.retry);
	if (g->move.engine)
		freeze_job(g);
	else
		prepare_source(g);
}

/* ---------------------------------------------------------------------------- the engine */

static void carry_out_decision(struct guest *g);

/* Handles a worker that failed or died. After the vote that changes nothing: the decision rules. */
static void on_worker_gone(struct guest *g, const struct engine_event *ev)
{
	bool voted = g->copy.state == MOSIX__GUEST_STATE__GUEST_DUMPED;

	if (!voted && !g->move.decided) {
		source_failed(g, ev->refused,
			      ev->text[0] ? ev->text : "the process that dumps the job was killed");
		return;
	}
	guest_move_release(g);
	if (g->move.decided) {
		carry_out_decision(g);
		return;
	}
	log_warn("Job %s: the migration worker ended after the dump, before the decision: %s",
		 jobid_str(g->copy.job).s, ev->text[0] ? ev->text : "killed");
	if (cgroup_freeze(g->copy.cgroup, FREEZE_MS) < 0)
		log_err("Job %s: cannot freeze it again", jobid_str(g->copy.job).s);
}

static void report_sending(struct guest *g, const struct engine_event *ev)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	m.phase = (char *)"sending";
	m.bytes = ev->bytes;
	m.has_left = m.has_round = ev->round > 0;
	m.left = ev->bytes_left;
	m.round = ev->round;
	guest_move_progress(g, &m);
}

static void on_network(struct guest *g)
{
	struct err e;

	if (network_mute(g->network, &e) < 0)
		source_failed(g, false, e.text);
	else if (guest_engine_call_failed(engine_continue(g->move.engine)))
		source_failed(g, false, "cannot tell the migration worker to continue");
}

static void on_dumped(struct guest *g, uint64_t bytes)
{
	guest_move_report_phase(g, "sent", bytes);
	g->copy.state = MOSIX__GUEST_STATE__GUEST_DUMPED;
	if (!g->copy.saving) {
		guest_move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_DUMPED);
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
		start_memory_copy(g);
		break;
	case ENGINE_COPIED:
		if (ev->text[0])
			guest_move_warn(g, ev->text);
		on_memory_copied(g);
		break;
	case ENGINE_PROGRESS:
		report_sending(g, ev);
		break;
	case ENGINE_PAUSE:
		pause_job(g, ev->pid);
		break;
	case ENGINE_GO_ON:
		unpause_job(g);
		break;
	case ENGINE_NETWORK:
		on_network(g);
		break;
	case ENGINE_DUMPED:
		if (!g->move.decided)
			on_dumped(g, ev->bytes);
		break;
	case ENGINE_FINISHED:
		guest_move_release(g);
		carry_out_decision(g);
		break;
	case ENGINE_DIED:
		g->move.engine_died = true;
		on_worker_gone(g, ev);
		break;
	case ENGINE_FAILED:
		on_worker_gone(g, ev);
		break;
	case ENGINE_STATE:
	case ENGINE_RESTORED:
		break;
	}
}

/* -------------------------------------------------------------------------- the decision */

static void leave_node(struct guest *g)
{
	if (!guest_kill_all(g))
		return; /* confirm only when nothing can run; the arbiter asks again */
	streams_link_down(g->streams);
	guest_move_farewell(g);
}

static void carry_out_decision(struct guest *g)
{
	if (g->move.commit) {
		leave_node(g);
		g->move.decided = daemon_has_farewell(g->daemon);
		return;
	}
	tidy_after_dead_worker(g);
	resume_job(g);
	if (g->copy.saving)
		guest_save_resumed(g);
	else
		guest_move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED);
	guest_move_end(g, false);
}

void guest_source_decided(struct guest *g, bool commit)
{
	bool voted = g->copy.state == MOSIX__GUEST_STATE__GUEST_DUMPED;

	if (commit)
		network_leave(g->network, g->move.destination);
	if (voted && g->move.engine && engine_decide(g->move.engine, commit) >= 0)
		return;
	/* The worker is gone, or has not reached the point where it waits for a decision. */
	guest_move_release(g);
	carry_out_decision(g);
}

void guest_source_job_killed(struct guest *g)
{
	guest_source_give_up(g, "The job was killed");
	if (g->copy.state != MOSIX__GUEST_STATE__GUEST_DUMPED || !g->move.decided || g->move.commit)
		return;
	/* Do not wait for the worker to take the dump back. */
	guest_move_release(g);
	carry_out_decision(g);
}
