/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The actions of the guest as source of a move or checkpoint: checks that the job can move, copies
 * its memory, freezes it, hands it to the worker for the dump, and thaws or kills it.
 *
 * A short-lived obstacle postpones the freeze for a limited time; a lasting one refuses the move.
 * One inspector searches for them throughout, so that none has to be started during the downtime.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <termios.h>

#include "ckpt/engine/write_watch.h"
#include "ckpt/locks/lock_outcome.h"
#include "ckpt/process/pending_signals.h"
#include "ckpt/state/lost_restrictions.h"
#include "ckpt/state/own_terminals.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/preamble.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/freeze_mark.h"
#include "job/container/job_spec.h"
#include "job/guest/carried/travel.h"
#include "job/guest/family/borrowed.h"
#include "job/guest/family/splitter.h"
#include "job/guest/lent_files.h"
#include "job/guest/lent_pipes.h"
#include "job/guest/measure/stats.h"
#include "job/guest/move/family_steps.h"
#include "job/guest/move/later_writes.h"
#include "job/guest/move/move.h"
#include "job/guest/move/obstacles.h"
#include "job/guest/proc/of_home.h"
#include "job/guest/proc/served.h"
#include "job/guest/system_log.h"

#define GIVE_UP_SECONDS 2.0
#define CROWD_SECONDS 8.0 /* more after doubts; see retry_or_give_up() */
#define WALK_SECONDS 0.02 /* delay before the next check during a walk */
#define SHORT_SECONDS 0.002
#define FREEZING_SECONDS 0.001
#define QUICK_FREEZE_MS 10 /* after which a thread may be waiting for the guest */
#define UNLOCK_MS 200      /* for which the frozen threads wait for one that unlocks */
#define REFREEZE_MS 100    /* after an aborted dump */
/* How long a job that comes home may stay frozen for its output; see await_output(). */
#define OUTPUT_MS 100
#define FILE_OUTPUT_MS 3000 /* more for a file, which has no reader that could hold it up */
#define LOCKED_OUTPUT_MS TEST_NUMBER("source/output-ms", 3000)
#define SETTLE_MS 1000 /* for which a frozen job waits for its deputy */
#define DOUBT_SECONDS 0.01
#define LOCK_SECONDS 0.05 /* how long a move waits for write locks to end */
#define LOCK_HOME_SECONDS 1.0
/* How long a check that the job can move stays valid. */
#define LOOK_SECONDS (TEST_NUMBER("source/look-ms", 500) / 1000.0)
#define TIDY_MS 10000
#define DOUBTS_MAX 5 /* in a row */
#define WALKER_DOUBTS_MAX 20
#define FILE_MOMENTS_MAX 100
#define RAN_USEC 1000 /* more CPU time than a thaw and a freeze take */

static struct {
	/* Where the job goes, and how. */
	struct target {
		char address[64]; /* of the destination's daemon, or the checkpoint's name */
		uint8_t token[PREAMBLE_TOKEN];
		uint8_t key[ENGINE_KEY_SIZE];
		uint16_t port;
		uint32_t node;
		bool is_live, urgent;         /* see MoveBegin */
		bool unless_listening;        /* likewise */
		bool forwards_ports;          /* likewise */
		bool may_stash;               /* see CheckpointRequest */
		uint32_t bandwidth, downtime; /* Mbit/s and ms; [moves] in mosixd.conf(5) */
	} to;

	struct inspector inspector; /* searches for obstacles */
	ev_timer retry;             /* waits for a better moment */
	ev_tstamp checked_at;       /* time of the last check that the job can move */
	ev_tstamp give_up_at;       /* when waiting for a better moment fails the move */
	unsigned int doubts;        /* checks in a row that ended in doubt */
	unsigned int file_moments;  /* checks that ended in MOMENT_FILE */
	ev_tstamp at_file_at;       /* time of the last such check */
	bool walks;                 /* a check has found the job in a walk */
	bool has_doubted;           /* a check has ended in doubt */
	uint64_t faults;            /* page faults at the last check */
	uint64_t cpu_usec;          /* the job's CPU time at the last check that counted */

	ev_timer freezing;
	int64_t frozen_at_usec;
	struct obstacles found; /* in the frozen job */
	ev_timer settling;
	int64_t settles_until_ms;
	ev_timer delivering;
	int64_t delivers_until_ms;
	bool uses_locks;
	struct call_waits waits; /* of the job's threads, at the last freeze */
	bool pledges_lock;       /* see struct moment */
	struct known_disks disks;
	struct own_terminals terminals;
	struct own_settings settings;
	bool has_begun_dump;                   /* since the last freeze */
	bool lacks_updated_files, lacks_locks; /* see struct engine_dump */
	int pledges;                           /* the connection of lock_outcome_bind(), or -1 */
} source = {.pledges = -1};

/* --------------------------------------------------------------------------- the request */

void guest_source_begin(struct guest *g, const Mosix__MoveBegin *m)
{
	const bool valid = m->job == g->copy.job && m->gen == g->copy.gen + 1 && m->address &&
			   strlen(m->address) < sizeof(source.to.address) && m->port &&
			   m->port <= 65535 && m->token.len == sizeof(source.to.token) &&
			   m->key.len == sizeof(source.to.key);

	GUEST_STEP(g, BEGIN, .move = m->move, .gen = m->gen, .valid = valid, .refused = true,
		   .text = "the job is not running here", .detail = m);
}

static void take_move_target(const Mosix__MoveBegin *m)
{
	source.to = (struct target){
		.port = (uint16_t)m->port,
		.node = m->destination,
		.is_live = m->is_live,
		.may_stash = true,
		.urgent = m->urgent,
		.unless_listening = m->unless_listening,
		.forwards_ports = m->forwards_ports,
		.bandwidth = m->bandwidth,
		.downtime = m->downtime,
	};
	snprintf(source.to.address, sizeof(source.to.address), "%s", m->address);
	memcpy(source.to.token, m->token.data, sizeof(source.to.token));
	memcpy(source.to.key, m->key.data, sizeof(source.to.key));
}

static void take_checkpoint_target(struct guest *g, const Mosix__CheckpointRequest *m)
{
	source.to = (struct target){.is_live = true, .may_stash = m->may_stash};
	snprintf(source.to.address, sizeof(source.to.address), "%s", basename(m->path));
	later_writes_watch(g, m);
}

static void begin_waiting(void)
{
	source.give_up_at = ev_time() + GIVE_UP_SECONDS;
	source.doubts = source.file_moments = 0;
	source.walks = source.has_doubted = false;
}

/* Such a job must not run even for a moment: it would take the memory that its dump needs. */
static bool awaits_memory(const struct job_copy *c)
{
	return freeze_mark_is_set(c->cgroup, MARK_MEMORY);
}

void guest_source_freeze_for_memory(struct guest *g)
{
	const bool owns_freezer = job_copy_state(&g->copy) == MOSIX__GUEST_STATE__GUEST_DUMPING ||
				  g->copy.machine.state == GUEST_STORING;

	if (owns_freezer && !job_copy_is_frozen(&g->copy) && awaits_memory(&g->copy))
		(void)cgroup_freeze(g->copy.cgroup, 0);
}

/* A thread in a held call, or at the barrier, freezes only when we have answered. */
static void wake_threads(void *guest)
{
	struct guest *g = guest;

	tether_restart_calls(g->tether);
	output_barrier_serve_now(g->barrier);
}

static void begin_source(struct guest *g, const struct guest_event *ev)
{
	if (ev->move)
		take_move_target(ev->detail);
	else
		take_checkpoint_target(g, ev->detail);
	socket_names_stop(g->socket_names);
	probes_stop_measuring(g->probes);
	source.waits.wake = wake_threads;
	source.waits.arg = g;
	guest_source_freeze_for_memory(g);
	move_begin();
	begin_waiting();
}

/* ---------------------------------------------------------------------- before the freeze */

/* Fails the move and returns true if it is one of balancing, and could harm the job. */
static bool refuse_if_harmful(struct guest *g, const struct obstacles *o)
{
	if (!source.to.unless_listening || !o->harm.text[0])
		return false;
	GUEST_STEP(g, FAILED, .refused = true, .text = o->harm.text);
	return true;
}

static void warn_of_harms(struct guest *g, const struct obstacles *o)
{
	static bool has_saved_job_control; /* a series would repeat the warning */
	const bool is_checkpoint = job_copy_is_saving(&g->copy) && !g->copy.parking;
	struct err e;

	if (o->has_job_control && !(is_checkpoint && has_saved_job_control))
		daemon_tell_user(g->daemon, "a process " MOVABLE_JOB_CONTROL "%s",
				 is_checkpoint ? "" : "; mosix-run -h keeps a job at home");
	has_saved_job_control |= o->has_job_control && is_checkpoint;
	if (o->shares_with_family)
		move_warn_of_harm(g, "It may share a mapping, lock or pipe with its family, which "
				     "works only at home.");
	if (o->pipe.text[0]) {
		err_set(&e, 0,
			MOVABLE_PIPE_AT_HOME("%s") ", so they will miss the job or wait for it.",
			o->pipe.text);
		move_warn_of_harm(g, e.text);
	}
	if (!o->listening.text[0] || job_copy_is_saving(&g->copy))
		return;
	if (o->listening.on_tcp && source.to.forwards_ports)
		err_set(&e, 0,
			"%s: clients at home still reach the job through localhost, at the TCP "
			"ports that it had there. Clients that use another address or machine, UDP "
			"or a unix socket will not find it. mosix-run -p keeps a port at home.",
			o->listening.text);
	else
		err_set(&e, 0,
			"%s: clients that look for it on the node that it leaves will not find it. "
			"mosix-run -p keeps a port at home.",
			o->listening.text);
	move_warn_of_harm(g, e.text);
}

/* Returns true if the search has found that the job can move. Otherwise it fails the move. */
static bool accept_or_refuse(struct guest *g, const struct obstacles *o)
{
	const bool has_ended = guest_job_has_ended(g);
	char reasons[ERR_MAX] = "";
	const char *text = reasons;
	size_t len = 0;

	if (has_ended)
		text = "the job has just ended";
	else if (streams_is_skipping(g->streams))
		text = "the job is still skipping the input that it read before its checkpoint";
	else if (!o)
		text = OBSTACLES_UNKNOWN;
	else if (o->stays_away.text[0] &&
		 (g->copy.parking || source.to.node == jobid_home(g->copy.job)))
		text = o->stays_away.text;
	else
		for (size_t i = 0; i < o->count && len < sizeof(reasons) - 1; i++)
			len += (size_t)snprintf(reasons + len, sizeof(reasons) - len, "%s%s",
						i ? " " : "", o->reasons[i]);
	if (*text)
		GUEST_STEP(g, FAILED, .refused = true, .text = text,
			   .cause = has_ended ? CAUSE_ENDED : CAUSE_OTHER);
	return !*text && !refuse_if_harmful(g, o);
}

static void on_retry_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	ev_timer_stop(loop, w);
	GUEST_STEP(w->data, TIMER);
}

static void retry_after(double seconds)
{
	source.retry.repeat = seconds;
	ev_now_update(event_loop); /* the thaw may have taken long */
	ev_timer_again(event_loop, &source.retry);
}

/*
 * Schedules another check, or fails the move if the time is up. A doubt never fails it: doubts end
 * by themselves, and a few checks of a job with a thousand processes take seconds. So do those of a
 * worker on a crowded home, whose split must not fail just because it then fetches its next task.
 * Nor must a short walk fail a move whose time went into waiting for cp(1).
 */
static void retry_or_give_up(struct guest *g, const struct moment *m)
{
	const bool was_delayed = (source.has_doubted && job_copy_is_borrowed(&g->copy)) ||
				 ev_time() < source.at_file_at + GIVE_UP_SECONDS;
	const double grace = was_delayed ? CROWD_SECONDS : 0;

	if (m->kind == MOMENT_FILE)
		source.at_file_at = ev_time();
	if (m->kind == MOMENT_DOUBT || m->kind == MOMENT_FILE) {
		source.has_doubted = true;
		retry_after(DOUBT_SECONDS);
	} else if (ev_time() < source.give_up_at + grace) {
		retry_after(m->kind == MOMENT_WALK ? WALK_SECONDS : SHORT_SECONDS);
	} else {
		GUEST_STEP(g, FAILED, .refused = true, .text = m->why.text);
		if (m->kind == MOMENT_VFORK)
			stats_suspect_stop(g->stats);
	}
}

static void start_search(struct guest *g, enum obstacle_search search, inspector_done_fn *done)
{
	obstacles_search(&source.inspector, streams_stdio(g->streams), search, done);
}

static void on_first_search(void *g, void *answer)
{
	const struct obstacles *o = obstacles_from(answer);

	if (o && o->moment.kind == MOMENT_WALK)
		retry_or_give_up(g, &o->moment);
	else if (accept_or_refuse(g, o))
		GUEST_STEP(g, MOVABLE);
}

static void search_first(struct guest *g, const struct guest_event *ev)
{
	if (socket_names_is_busy(g->socket_names) || lease_is_expired(g->lease) ||
	    explain_is_busy(g->explain) || probes_is_tracing(g->probes) || later_writes_is_busy() ||
	    splitter_is_busy())
		retry_after(WALK_SECONDS);
	else
		start_search(g, SEARCH_BEFORE_MOVE, on_first_search);
}

static void mute_network(struct guest *g)
{
	struct err e;

	if (network_mute(g->network, &e) < 0)
		GUEST_STEP(g, FAILED, ERR_FIELDS(e));
	else if (move_call_has_failed(engine_continue(move_engine())))
		GUEST_STEP(g, FAILED, .text = "cannot tell the migration worker to continue");
}

static void vote_if_safe(struct guest *g)
{
	source.pledges = engine_take_loans(move_engine());
	if (source.pledges_lock && lock_outcome_bind(source.pledges) < 0)
		GUEST_STEP(g, FAILED, .text = "mosix-mfsd ended while it guarded the job's locks");
	else if (job_copy_is_borrowed(&g->copy) && borrowed_has_signal(&g->copy))
		GUEST_STEP(g, FAILED, .text = "the process has just got a signal");
	else
		GUEST_STEP(g, DUMPED);
}

static void park_if_unchanged(struct guest *g, const struct engine_event *ev)
{
	const uint64_t bytes = MIN(ev->bytes, park_check_memory_max(&g->copy));
	uint64_t digest;

	FAIL_POINT("source/parked");
	digest = pending_signals_digest(g->copy.cgroup);
	if (ev->data_len != sizeof(digest) || memcmp(ev->data, &digest, sizeof(digest)) != 0) {
		GUEST_STEP(g, FAILED, .text = "the job got signals while it was saved: try again");
		return;
	}
	(void)cgroup_kill(g->copy.cgroup, 0); /* at once, because any further signal is lost */
	g->copy.parking->memory = MAX(g->copy.parking->memory, bytes);
	g->copy.parking->has_size = true;
	g->copy.parking->size = bytes;
	GUEST_STEP(g, PARKED);
}

static void on_worker_event(struct guest *g, const struct engine_event *ev)
{
	struct err e;

	/* The dump has written the job's mapped pages back, and has flushed its files. */
	if (ev->kind == ENGINE_DUMPED && obstacles_has_lost_writes(&g->copy, &e)) {
		GUEST_STEP(g, FAILED, .refused = true, ERR_FIELDS(e));
	} else if (ev->kind == ENGINE_DUMPED &&
		   (g->copy.parking || !job_copy_is_saving(&g->copy)) && !system_log_is_idle()) {
		GUEST_STEP(g, FAILED, .cause = CAUSE_TRANSIENT,
			   .text = "its lines have not reached the system log yet; try again");
	} else if (ev->kind == ENGINE_PAUSE) {
		GUEST_STEP(g, PAUSE, .detail = ev);
	} else if (ev->kind == ENGINE_GO_ON) {
		GUEST_STEP(g, GO_ON);
	} else if (ev->kind == ENGINE_COPIED) {
		if (ev->text[0])
			move_warn(g, ev->text);
		GUEST_STEP(g, COPIED);
	} else if (ev->kind == ENGINE_NETWORK) {
		mute_network(g);
	} else if (ev->kind == ENGINE_DUMPED && g->copy.parking) {
		park_if_unchanged(g, ev);
	} else if (ev->kind == ENGINE_DUMPED) {
		move_report_phase(g, "sent", ev->bytes);
		family_steps_reach(g, vote_if_safe);
	}
}

static void start_worker(struct guest *g, const struct guest_event *ev)
{
	struct err e = {0};

	source.checked_at = ev_time();
	move_note_step("looked at");
	if (move_start_worker(g, ENGINE_SOURCE, on_worker_event, &e) < 0)
		GUEST_STEP(g, FAILED, .refused = true, ERR_FIELDS(e));
}

/* Returns the fields that engine_copy() and engine_dump() both use. */
static struct engine_dump describe_dump(const struct job_copy *c)
{
	return (struct engine_dump){
		.init = c->init,
		.cgroup = c->cgroup,
		.mounts = c->container.mounts,
		.mount_count = c->container.mount_count,
		.first_start_usec = c->spec->first_start_usec,
		.address = source.to.address,
		.port = source.to.port,
		.token = source.to.token,
		.key = source.to.key,
		.checkpoint = job_copy_is_saving(c),
		.parks = c->parking != NULL,
	};
}

static void fail_watch(struct guest *g, int r)
{
	struct err e = {0};

	err_sys(&e, r, "cannot resume the job cleanly after a pause");
	GUEST_STEP(g, FAILED, ERR_FIELDS(e));
}

static void copy_memory(struct guest *g, const struct guest_event *ev)
{
	struct engine_dump d = describe_dump(&g->copy);
	struct err e = {0};
	int r = 0;

	move_note_step("criu is ready");
	d.bandwidth_mbit = source.to.bandwidth;
	d.downtime_ms = source.to.downtime;
	d.urgent = source.to.urgent;
	d.may_stash = source.to.may_stash;
	if (source.to.is_live && !d.parks && !awaits_memory(&g->copy))
		r = write_watch_begin(move_engine(), g->copy.cgroup, &source.waits, !d.checkpoint);
	if (r < 0) {
		fail_watch(g, r);
		return;
	}
	d.store_fd = store_process_take_stream(g->store);
	move_follow_copy(g);
	r = engine_copy(move_engine(), &d, source.to.is_live);
	fd_close(d.store_fd);
	if (move_call_has_failed(r)) {
		err_sys(&e, r, "cannot copy the job's memory");
		GUEST_STEP(g, FAILED, .refused = true, ERR_FIELDS(e));
	}
}

static void pause_job(struct guest *g, const struct guest_event *ev)
{
	const struct engine_event *request = ev->detail;
	const int r = write_watch_pause(move_engine(), g->copy.cgroup, &source.waits,
					awaits_memory(&g->copy) ? 0 : request->pid);

	if (r < 0)
		fail_watch(g, r);
}

static void unpause_job(struct guest *g, const struct guest_event *ev)
{
	int r;

	if (awaits_memory(&g->copy))
		return;
	r = write_watch_resume(g->copy.cgroup, &source.waits);
	if (r < 0)
		log_err("Job %s: cannot resume it cleanly after a pause: %s",
			jobid_str(g->copy.job).s, strerror(-r));
}

static void ask_for_freeze(struct guest *g)
{
	begin_waiting();
	GUEST_STEP(g, MOVABLE);
}

static void on_second_search(void *g, void *answer)
{
	if (accept_or_refuse(g, obstacles_from(answer)))
		ask_for_freeze(g);
}

/* Copying the memory may have taken minutes, so the first search may be out of date. */
static void search_again(struct guest *g, const struct guest_event *ev)
{
	if (ev_time() > source.checked_at + LOOK_SECONDS)
		start_search(g, SEARCH_LASTING, on_second_search);
	else
		ask_for_freeze(g);
}

/* ---------------------------------------------------------------------------- the freeze */

/* On a busy node, a thawed job may get no CPU before the next freeze. */
static bool has_run_since_last_check(const struct job_copy *c)
{
	uint64_t usec;

	if (c->stopped || cgroup_cpu_usec(c->cgroup, &usec) < 0)
		return true;
	if (usec - source.cpu_usec < RAN_USEC)
		return false;
	source.cpu_usec = usec;
	return true;
}

/* Each thaw would let the job grow on a node that has no memory left. */
static bool must_ignore_doubt(const struct job_copy *c, const struct moment *m)
{
	return m->kind == MOMENT_DOUBT && !source.walks &&
	       (awaits_memory(c) || (c->parking && c->parking->memory));
}

/*
 * Counts doubts, and returns true when there were enough to rule out a walk.
 *
 * A computing thread is hardly ever stopped in a system call, so each check leaves in doubt whether
 * it is beginning a walk. But a program goes from its first stat() of a directory to the next call
 * at once, unless it waits for a CPU or for a page of its code or data. So several doubts in a row
 * without such a wait mean that no walk begins. Waits count only for a while: a job that faults all
 * the time must be able to move too, perhaps just because memory is short.
 *
 * A job that is found at a file's name again and again must move too. It gets a moment of doubt if
 * there is one, which is far less likely to lie between a stat() and an fstat(). That does
 * not hold for a job that has just been found in a walk, whose doubts may well hide the next one.
 */
static bool count_doubt(const struct job_copy *c, const struct moment *m)
{
	const bool patient = ev_time() < source.give_up_at - GIVE_UP_SECONDS / 2;
	const bool waits = patient && m->faults != source.faults;

	source.walks |= m->walks;
	if (must_ignore_doubt(c, m))
		return true;
	if (!has_run_since_last_check(c) && patient)
		return false;
	if (m->kind == MOMENT_DOUBT)
		source.doubts = waits ? 1 : source.doubts + 1;
	else
		source.doubts = 0;
	source.faults = m->faults;
	if (m->kind == MOMENT_FILE)
		return ++source.file_moments > FILE_MOMENTS_MAX;
	if (source.walks)
		return source.doubts > WALKER_DOUBTS_MAX;
	return source.doubts > (source.file_moments > FILE_MOMENTS_MAX / 2 ? 0 : DOUBTS_MAX);
}

/*
 * A job that locks files briefly moves best between two locks. The old copy would prolong a lock,
 * and a POSIX lock can neither come home nor leave while another program there has the file open.
 */
static bool awaits_unlock(const struct job_copy *c, const struct moment *m)
{
	const bool needs_gate = m->pledges_lock || source.to.node == jobid_home(c->job);

	return m->offers_lock &&
	       ev_time() < source.give_up_at - GIVE_UP_SECONDS +
				   (needs_gate ? LOCK_HOME_SECONDS : LOCK_SECONDS);
}

/*
 * If this is a bad moment to dump, tells the machine and returns true. Otherwise the relay holds
 * the job's input from now on.
 */
static bool postpone_if_bad_moment(struct guest *g, const struct moment *m)
{
	struct moment of_guest = {.kind = MOMENT_BAD};

	relayed_files_give_up_offsets(g->relayed,
				      tether_needs_home() && !job_copy_is_saving(&g->copy) &&
					      source.to.node == jobid_home(g->copy.job));
	if (!tether_lets_go(g->tether, &of_guest.why) ||
	    !relayed_files_let_go(g->relayed, &of_guest.why)) {
		m = &of_guest;
	} else if (awaits_unlock(&g->copy, m)) {
		of_guest.kind = MOMENT_DOUBT;
		m = &of_guest;
	} else if (m->kind == MOMENT_GOOD || count_doubt(&g->copy, m)) {
		const bool is_traced = tether_may_trace(g->tether);
		const int r = is_traced ? -EAGAIN : network_hold(g->network, &of_guest.why);

		if (is_traced)
			of_guest.kind = MOMENT_DOUBT;
		if (r < 0 && r != -EAGAIN)
			GUEST_STEP(g, FAILED, .text = of_guest.why.text);
		if (r != -EAGAIN)
			return r < 0;
		m = &of_guest;
	}
	GUEST_STEP(g, BAD_MOMENT, .detail = m);
	return true;
}

static void retry_later(struct guest *g, const struct guest_event *ev)
{
	retry_or_give_up(g, ev->detail);
}

static int pack_state(struct guest *g, uint8_t **ret, size_t *ret_len, struct err *e)
{
	int r = streams_freeze(g->streams);

	if (r < 0)
		return err_sys(e, r, "cannot save the state of the job's terminal");
	r = job_copy_is_borrowed(&g->copy) ? borrowed_tell_descendants(&g->copy, g->streams) : 0;
	if (r < 0)
		return err_sys(e, r, "cannot list the descendants of the process");
	r = network_take(g->network, e);
	if (r < 0)
		return r;
	lent_pipes_copy_sizes();
	r = carried_state_pack(g, &source.disks, ret, ret_len);
	if (r == -EFBIG)
		return err_set(e, r,
			       "too much data waits in the job's pipes and sockets; try again");
	return r < 0 ? err_sys(e, r, "cannot save the job's standard input and output") : 0;
}

/* Tells home and the deputy how the user can end the job while it is parked. */
static void note_signals(struct guest *g, const struct park_signals *signals)
{
	const int tty = streams_stdio(g->streams)->master;
	Mosix__Parking *m = g->copy.parking;
	struct termios modes;

	m->has_fatal_signals = m->has_ignored_signals = m->has_interrupt_key = true;
	m->has_main_pid = true;
	m->main_pid = (uint32_t)signals->pid;
	m->fatal_signals = signals->fatal;
	m->ignored_signals = signals->ignored;
	if (tty >= 0 && tcgetattr(tty, &modes) == 0 && modes.c_lflag & ISIG)
		m->interrupt_key = modes.c_cc[VINTR];
}

static int find_own_settings(struct guest *g, struct own_settings *s, struct err *e)
{
	const struct job_copy *c = &g->copy;
	const int r = own_settings_find(s, c->cgroup, c->init, FREEZE_MS);

	return r < 0 ? err_sys(e, r, "cannot read the settings of the job's threads") : 0;
}

/* Refusals belong here: once the dump has begun, the destination no longer learns their reason. */
static void pack_for_dump(struct guest *g)
{
	_cleanup_free_ uint8_t *state = NULL;
	struct engine_dump d = describe_dump(&g->copy);
	struct err e = {0};

	if (job_spec_never_moves(g->copy.spec) &&
	    lost_restrictions_check(g->copy.cgroup, g->copy.init, FREEZE_MS, &e) < 0) {
		GUEST_STEP(g, FAILED, .refused = true, ERR_FIELDS(e));
		return;
	}
	if (find_own_settings(g, &source.settings, &e) < 0 ||
	    pack_state(g, &state, &d.state_len, &e) < 0) {
		GUEST_STEP(g, FAILED, ERR_FIELDS(e));
		return;
	}
	if (own_terminals_take(&source.terminals, g->copy.cgroup, &e) < 0) {
		GUEST_STEP(g, FAILED, .refused = true, ERR_FIELDS(e));
		return;
	}
	d.settings = source.settings;
	d.state = state;
	GUEST_STEP(g, PACKED, .detail = &d);
}

static void mark_files(struct guest *g)
{
	later_writes_mark(g, pack_for_dump);
}

static void await_family(struct guest *g)
{
	family_steps_reach(g, mark_files);
}

/* Returns true if all output in pipes is at home, and sends more of it otherwise. */
static bool deliver_output(struct streams *s)
{
	struct output_mark mark;

	streams_take_output(s);
	streams_mark_output(s, &mark);
	mark.offsets[LINK_TTY_OUT] = 0;
	return !streams_bytes_before(s, &mark);
}

static void on_delivering(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;
	const bool is_delivered = deliver_output(g->streams);
	const int64_t file_ms = lent_files_await_output(&g->copy, g->streams) ? FILE_OUTPUT_MS : 0;

	if (!is_delivered && clock_ms() < source.delivers_until_ms + file_ms)
		return;
	ev_timer_stop(loop, w);
	if (!is_delivered && source.uses_locks)
		daemon_tell_user(g->daemon,
				 "the job comes home before its output has been read, so its "
				 "unlocks no longer wait for that; its lines may mix with those of "
				 "other writers");
	await_family(g);
}

/* At home the job gets the user's pipe only if nothing must enter that first (lent_pipes.h). */
static void await_output(struct guest *g)
{
	if (source.to.node != jobid_home(g->copy.job) || !streams_has_output(g->streams)) {
		await_family(g);
		return;
	}
	source.delivers_until_ms =
		clock_ms() + (int64_t)(source.uses_locks ? LOCKED_OUTPUT_MS : OUTPUT_MS);
	ev_timer_again(event_loop, &source.delivering);
}

static void report_frozen(struct guest *g, const struct obstacles *o)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	warn_of_harms(g, o);
	if (g->copy.parking)
		note_signals(g, &o->signals);
	if (must_ignore_doubt(&g->copy, &o->moment))
		move_warn_of_harm(g, "the job must stop at once; a find -xdev, du -x or the like "
				     "that it began at this instant may miss files.");
	source.pledges_lock = o->moment.pledges_lock;
	source.uses_locks = o->moment.has_locks || output_barrier_has_seen_unlock(g->barrier) ||
			    tether_has_locked(g->tether);
	source.disks = o->disks;
	source.lacks_updated_files = !o->has_updated_file;
	source.lacks_locks = !o->moment.has_locks;
	/* Home counts the downtime from the freeze. */
	move_note_step("frozen");
	m.phase = (char *)"frozen";
	m.has_stopped_usec = true;
	m.stopped_usec = (uint32_t)source_frozen_usec();
	m.has_listens_on_tcp = m.listens_on_tcp = o->listening.on_tcp;
	m.has_has_locks = m.has_locks = o->moment.has_locks;
	move_report(g, &m);
	later_writes_flush(g, await_output);
}

static void on_settling(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;
	struct moment m = {.kind = MOMENT_BAD};
	int r = travel_settle(g->travel, &m.why);

	/* The next copy would send the job's later output ahead of a post that is under way. */
	if (r == 0 && !job_copy_is_saving(&g->copy) && streams_is_posting(g->streams))
		r = err_set(&m.why, -EAGAIN,
			    "its deputy has yet to post a semaphore; is it stopped?");
	if (r == -EAGAIN && clock_ms() < source.settles_until_ms) {
		ev_timer_again(loop, w);
		return;
	}
	ev_timer_stop(loop, w);
	if (r < 0)
		GUEST_STEP(g, BAD_MOMENT, .detail = &m);
	else
		report_frozen(g, &source.found);
}

static void on_frozen_search(void *arg, void *answer)
{
	const struct obstacles *o = obstacles_from(answer);
	struct guest *g = arg;

	if (!o || o->count) {
		GUEST_STEP(g, FAILED, .refused = true,
			   .text = o ? o->reasons[0] : OBSTACLES_UNKNOWN);
		return;
	}
	if (refuse_if_harmful(g, o) || postpone_if_bad_moment(g, &o->moment))
		return;
	source.found = *o;
	source.settles_until_ms = clock_ms() + SETTLE_MS;
	travel_begin(g->travel, &o->carried,
		     job_copy_is_saving(&g->copy) || source.to.node == jobid_home(g->copy.job));
	ev_invoke(event_loop, &source.settling, EV_TIMER);
}

static void end_freeze(struct guest *g, int r)
{
	struct moment m = {.kind = of_home_will_let_go() ? MOMENT_DOUBT : MOMENT_BAD};
	struct err e = {0};

	calls_finish_freeze(&source.waits);
	if (r < 0) {
		err_sys(&e, r, "the job cannot be frozen");
		GUEST_STEP(g, FAILED, ERR_FIELDS(e));
		return;
	}
	guest_job_read_state(g);
	if (guest_job_has_ended(g))
		GUEST_STEP(g, FAILED, .refused = true, .text = "the job has just ended",
			   .cause = CAUSE_ENDED);
	else if (!of_home_lets_go(&m.why))
		GUEST_STEP(g, BAD_MOMENT, .detail = &m);
	else
		start_search(g, SEARCH_FROZEN, on_frozen_search);
}

bool guest_source_is_freezing(void)
{
	return ev_is_active(&source.freezing);
}

/* A thread at the barrier, at a relayed file or in /proc freezes only when we have answered. */
static void on_freezing(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;
	const bool is_blocked = !streams_take_file_results(g->streams);
	const bool is_busy = relayed_files_is_busy(g->relayed);
	const int r = cgroup_freeze(g->copy.cgroup, 0);
	const bool is_unlocking = output_barrier_holds_unlock(g->barrier);
	const int limit_ms = is_unlocking ? UNLOCK_MS : FREEZE_MS;
	struct moment m = {.kind = MOMENT_BAD};

	tether_restart_calls(g->tether);
	if ((is_busy ? !is_blocked : r == -ETIMEDOUT) && source_frozen_usec() < limit_ms * 1000)
		return;
	ev_timer_stop(loop, w);
	if (!is_busy && !is_unlocking) {
		end_freeze(g, r);
		return;
	}
	calls_finish_freeze(&source.waits);
	if (is_unlocking)
		err_set(&m.why, 0,
			"it gives up a lock once its output has been read; try again in a moment");
	else
		(void)relayed_files_let_go(g->relayed, &m.why);
	GUEST_STEP(g, BAD_MOMENT, .detail = &m);
}

static void freeze_job(struct guest *g, const struct guest_event *ev)
{
	const bool must_serve = relayed_files_exist(g->relayed);
	const bool may_wait = output_barrier_may_hold(g->barrier) || served_proc_is_attached();
	const int timeout_ms = may_wait ? QUICK_FREEZE_MS : FREEZE_MS;
	int r;

	FAIL_POINT("source/freezing");
	source.frozen_at_usec = clock_usec();
	streams_stop(g->streams);
	r = calls_begin_freeze(g->copy.cgroup, &source.waits, must_serve ? 0 : timeout_ms);
	if (must_serve || (may_wait && r == -ETIMEDOUT))
		ev_timer_again(event_loop, &source.freezing);
	else
		end_freeze(g, r);
}

static void start_dump(struct guest *g, const struct guest_event *ev)
{
	struct engine_dump d = *(const struct engine_dump *)ev->detail;
	const struct stdio *stdio = streams_stdio(g->streams);
	const char *ttys[1] = {stdio->tty_key};
	struct err e = {0};
	int r;

	d.external_ttys = ttys;
	d.external_tty_count = stdio_has_tty(stdio);
	d.waits = &source.waits;
	d.user = job_spec_user(g->copy.spec);
	d.own_network = g->copy.spec->network != NULL;
	d.renumber_files = g->copy.spec->renumber_files;
	d.keeps_numbers = job_copy_keeps_numbers(&g->copy);
	if (d.keeps_numbers)
		d.view = g->copy.view;
	d.lacks_updated_files = source.lacks_updated_files && !job_copy_is_saving(&g->copy);
	d.lacks_locks = source.lacks_locks && !job_copy_is_saving(&g->copy);
	d.terminals = &source.terminals;
	d.carried = source.found.carried.files;
	d.carried_count = source.found.carried.count;
	d.lent_count = job_copy_is_borrowed(&g->copy) ? borrowed_list_lent(&g->copy, &d.lent)
						      : lent_files_list(&d.lent);
	source.has_begun_dump = true;
	r = engine_dump(move_engine(), &d);
	if (move_call_has_failed(r)) {
		err_sys(&e, r, "cannot start the dump");
		GUEST_STEP(g, FAILED, ERR_FIELDS(e));
	} else if (FAIL_POINT("source/frozen") < 0) {
		GUEST_STEP(g, FAILED, .text = "fail point");
	}
}

/* -------------------------------------------------------------- the vote and the decision */

static void send_dumped(struct guest *g, const struct guest_event *ev)
{
	stats_send_cpu(g->stats);
	move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_DUMPED, ev);
}

static void hold_job(struct guest *g, const struct guest_event *ev)
{
	log_warn("Job %s: the migration worker ended after the dump, before the decision: %s",
		 jobid_str(g->copy.job).s, ev->kind == GUEST_ON_WORKER_DIED ? "killed" : ev->text);
	if (cgroup_freeze(g->copy.cgroup, FREEZE_MS) < 0)
		log_err("Job %s: cannot freeze it again", jobid_str(g->copy.job).s);
}

static void pass_packets(struct guest *g, const struct guest_event *ev)
{
	network_leave(g->network, source.to.node);
}

/* The worker kills nothing after an abort, and leaves the job frozen. */
static void tell_worker(struct guest *g, const struct guest_event *ev)
{
	if (engine_decide(move_engine(),
			  ev->kind == GUEST_ON_COMMIT && !job_copy_is_borrowed(&g->copy)) < 0)
		GUEST_STEP(g, FAILED, .text = "cannot tell the migration worker the decision");
}

static void end_copy(struct guest *g)
{
	if (guest_kill_all(g))
		GUEST_STEP(g, KILLED);
	else
		GUEST_STEP(g, SURVIVED);
}

/* If there are signals to pass on, the worker has killed the processes already. */
static void kill_copy(struct guest *g, const struct guest_event *ev)
{
	passed_signals_send(g, end_copy);
}

/* -------------------------------------------------------------------------- the job stays */

static void dismiss_worker(struct guest *g, const struct guest_event *ev)
{
	if (move_engine())
		engine_give_up(move_engine(), ev->text);
	move_release();
}

static int tidy_files(void *arg)
{
	const struct job_copy *c = arg;

	engine_tidy(c->init, c->cgroup);
	return 0;
}

static void tidy_up(struct guest *g, const struct guest_event *ev)
{
	int r = 0;

	if (g->copy.init && calls_wait_frozen(g->copy.cgroup, &source.waits, FREEZE_MS) >= 0)
		r = child_call("mosix-tidy", tidy_files, &g->copy, TIDY_MS);
	if (r < 0)
		log_warn("Job %s: cannot remove the temporary files of its move: %s",
			 jobid_str(g->copy.job).s, strerror(-r));
}

/* criu thaws the job. A thread that has gone on may wait for us, and would then never stop. */
static bool is_still_frozen(const struct guest *g)
{
	return cgroup_is_freeze_requested(g->copy.cgroup) &&
	       calls_wait_frozen(g->copy.cgroup, &source.waits, REFREEZE_MS) == 0;
}

/* A dump changes the original too. */
static void undo_dump(struct guest *g)
{
	if (!own_terminals_put_back(&source.terminals))
		daemon_tell_user(g->daemon,
				 "criu was interrupted, so a terminal that the job has made may "
				 "have lost unread data, or changed their order");
	if (own_settings_put_back(&source.settings, g->copy.cgroup, FREEZE_MS) < 0)
		daemon_tell_user(g->daemon, "a process may have stopped ignoring SIGTRAP");
	/* criu has put waiting threads before their calls, where a signal would not end those. */
	if (source.has_begun_dump && is_still_frozen(g) &&
	    calls_shorten(g->copy.cgroup, &(struct call_waits){0}) < 0)
		daemon_tell_user(g->daemon,
				 "a thread could not be put back into its system call, so "
				 "a signal from the time of the dump may not wake it");
	source.has_begun_dump = false;
}

static void thaw_job(struct guest *g, const struct guest_event *ev)
{
	int r;

	undo_dump(g);
	lock_outcome_keep(&source.pledges);
	network_run(g->network);
	travel_end(g->travel);
	streams_thaw(g->streams);
	r = lease_is_expired(g->lease) || awaits_memory(&g->copy)
		    ? 0
		    : calls_thaw(g->copy.cgroup, &source.waits);
	if (r < 0)
		log_err("Job %s: cannot thaw it cleanly: %s", jobid_str(g->copy.job).s,
			strerror(-r));
	guest_job_read_state(g);
}

static void send_move_failed(struct guest *g, const struct guest_event *ev)
{
	const Mosix__MoveFailed m = move_failure(g, ev);

	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &m.base);
}

static void send_failed(struct guest *g, const struct guest_event *ev)
{
	if (ev->move)
		send_move_failed(g, ev);
	else
		checkpoint_fail(g, ev->cause, ev->text);
}

guest_action_fn *const guest_source_actions[GUEST_ACTIONS] = {
	[GUEST_DO_REFUSE_MOVE] = send_move_failed,
	[GUEST_DO_BEGIN] = begin_source,
	[GUEST_DO_SEARCH] = search_first,
	[GUEST_DO_START_WORKER] = start_worker,
	[GUEST_DO_COPY] = copy_memory,
	[GUEST_DO_PAUSE] = pause_job,
	[GUEST_DO_UNPAUSE] = unpause_job,
	[GUEST_DO_SEARCH_AGAIN] = search_again,
	[GUEST_DO_FREEZE] = freeze_job,
	[GUEST_DO_RETRY] = retry_later,
	[GUEST_DO_DUMP] = start_dump,
	[GUEST_DO_SEND_DUMPED] = send_dumped,
	[GUEST_DO_HOLD] = hold_job,
	[GUEST_DO_PASS_PACKETS] = pass_packets,
	[GUEST_DO_TELL_COMMIT] = tell_worker,
	[GUEST_DO_TELL_ABORT] = tell_worker,
	[GUEST_DO_KILL] = kill_copy,
	[GUEST_DO_DISMISS] = dismiss_worker,
	[GUEST_DO_TIDY] = tidy_up,
	[GUEST_DO_THAW] = thaw_job,
	[GUEST_DO_SEND_FAILED] = send_failed,
};

int64_t source_frozen_usec(void)
{
	return clock_usec() - source.frozen_at_usec;
}

void source_release(void)
{
	ev_timer_stop(event_loop, &source.retry);
	ev_timer_stop(event_loop, &source.freezing);
	ev_timer_stop(event_loop, &source.settling);
	ev_timer_stop(event_loop, &source.delivering);
	inspector_stop(&source.inspector);
	later_writes_stop();
}

void source_forget(void)
{
	explicit_bzero(&source.to, sizeof(source.to));
}

/* The gate of a pledged lock admits only the descendants of the guest that has died. */
void guest_source_take_over(struct guest *g)
{
	if ((g->copy.machine.state == GUEST_DUMPING || g->copy.machine.state == GUEST_DUMP_HELD) &&
	    source.pledges_lock)
		GUEST_STEP(g, FAILED, .text = "the job's guest process was killed");
}

void guest_source_init(struct guest *g)
{
	ev_init(&source.retry, on_retry_timer);
	ev_timer_init(&source.freezing, on_freezing, 0, FREEZING_SECONDS);
	ev_timer_init(&source.delivering, on_delivering, 0, FREEZING_SECONDS);
	ev_timer_init(&source.settling, on_settling, 0, FREEZING_SECONDS);
	source.retry.data = source.settling.data = source.freezing.data = source.delivering.data =
		g;
	source.inspector = (struct inspector){.copy = &g->copy, .arg = g};
}
