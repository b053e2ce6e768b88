/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest as destination of a move: builds the container, receives and restores the images,
 * votes, and then runs or discards the copy. A start from a checkpoint is a move from mosix-store,
 * without a move number and without a vote.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "ckpt/preload/environment.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "job/container/job_spec.h"
#include "job/container/usage.h"
#include "job/guest/guest.h"
#include "job/guest/move/filter_check.h"

#define FREEZE_MS 5000

/* Destroys the copy and reports the failure. The process then ends. */
static void destination_failed(struct guest *g, const char *text)
{
	Mosix__MoveFailed m;

	guest_move_release(g);
	guest_kill_all(g);
	if (!g->move.id) {
		guest_start_failed(g, EIO, false, text);
		return;
	}
	guest_move_fill_failure(g, &m, false, (char *)text);
	daemon_farewell(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &m.base);
}

/*
 * Starts the engine. criu starts before we know whether the job has a terminal; if it has, that
 * will be the first one on the job's own devpts.
 */
static int spawn_destination_engine(struct guest *g, struct err *e)
{
	_cleanup_free_ char *tty = NULL;
	int r;

	if (asprintf(&tty, "%s/ext/pts/0", g->copy.container.dir) < 0 ||
	    setenv(CTTY_ENV, tty, 1) < 0)
		return -ENOMEM;
	r = guest_move_spawn(g, ENGINE_DESTINATION, e);
	unsetenv(CTTY_ENV);
	return r;
}

static int prepare_destination(struct guest *g, struct err *e)
{
	int r = guest_build_container(g, e);

	if (r < 0)
		return r;
	if (getrandom(g->move.token, sizeof(g->move.token), 0) != sizeof(g->move.token) ||
	    getrandom(g->move.key, sizeof(g->move.key), 0) != sizeof(g->move.key))
		return err_sys(e, -errno, "cannot make a key for the move");
	steps_add(&g->move.steps, "container is ready");
	return spawn_destination_engine(g, e);
}

void guest_destination_prepare(struct guest *g, Mosix__MovePrepare *m)
{
	struct err e = {0};

	if (g->copy.spec || !m->spec || m->job != g->copy.job || m->gen != g->copy.gen) {
		log_err("Job %s: this guest cannot be prepared for %s.%u", jobid_str(g->copy.job).s,
			jobid_str(m->job).s, m->gen);
		return;
	}
	g->copy.spec = steal_ptr(m->spec);
	g->move.id = m->move;
	g->move.gen = m->gen;
	g->copy.state = MOSIX__GUEST_STATE__GUEST_RESTORING;
	g->copy.frozen = true;
	g->move.steps.count = 0;
	steps_add(&g->move.steps, "asked");
	network_begin(g->network, m->source);
	if (prepare_destination(g, &e) < 0)
		destination_failed(g, e.text);
}

void guest_destination_load(struct guest *g, const Mosix__CheckpointRequest *order)
{
	struct err e = {0};

	g->move.gen = g->copy.gen;
	g->copy.frozen = true;
	if (prepare_destination(g, &e) < 0 || store_process_start(g->store, "load", order, &e) < 0)
		destination_failed(g, e.text);
}

static void send_prepared(struct guest *g)
{
	Mosix__MovePrepareResult m = MOSIX__MOVE_PREPARE_RESULT__INIT;

	m.has_move = m.has_job = m.has_gen = m.has_token = m.has_key = true;
	m.move = g->move.id;
	m.job = g->copy.job;
	m.gen = g->copy.gen;
	m.token = (ProtobufCBinaryData){sizeof(g->move.token), g->move.token};
	m.key = (ProtobufCBinaryData){sizeof(g->move.key), g->move.key};
	m.has_takes_pages = m.takes_pages = true;
	m.has_stream_version = true;
	m.stream_version = TEST_NUMBER("destination/stream-version", ENGINE_STREAM_VERSION);
	steps_add(&g->move.steps, "criu is ready");
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_PREPARE_RESULT, &m.base);
}

static int pass_connection_on(struct guest *g, int bulk)
{
	const struct engine_restore view = {
		.root = g->copy.container.root,
		.mounts = g->copy.container.mounts,
		.mount_count = g->copy.container.mount_count,
		.user = job_spec_user(g->copy.spec),
	};

	return engine_recv(g->move.engine, bulk, g->move.key, &view);
}

void guest_destination_bulk(struct guest *g, const Mosix__MoveRef *m, int fd)
{
	_cleanup_fd_ int bulk = fd;

	if (bulk < 0 || !g->move.engine || m->move != g->move.id ||
	    g->copy.state != MOSIX__GUEST_STATE__GUEST_RESTORING)
		return;
	if (guest_engine_call_failed(pass_connection_on(g, steal_fd(&bulk))))
		destination_failed(g, "cannot pass the image connection to the migration worker");
}

static void start_restore(struct guest *g, const struct engine_event *ev)
{
	struct guest_move *mv = &g->move;
	struct err e = {0};
	struct engine_restore r = {
		.root = g->copy.container.root,
		.cgroup = g->copy.cgroup,
		.mounts = g->copy.container.mounts,
		.mount_count = g->copy.container.mount_count,
		.inherit = mv->inherit,
		.user = job_spec_user(g->copy.spec),
		.checkpoint = !mv->id,
		.own_network = g->copy.spec->network != NULL,
	};

	/* Keep a copy: the keys of the inherited descriptors point into it. */
	mv->state = malloc(ev->data_len ? ev->data_len : 1);
	if (!mv->state) {
		destination_failed(g, "out of memory");
		return;
	}
	memcpy(mv->state, ev->data, ev->data_len);
	if (guest_state_unpack(g, mv->state, ev->data_len, &e) < 0) {
		destination_failed(g, e.text);
		return;
	}
	r.inherit_count = mv->inherit_count;
	if (guest_engine_call_failed(engine_restore(mv->engine, &r)))
		destination_failed(g, "cannot ask the migration worker to restore the job");
}

static void run_restored_job(struct guest *g)
{
	struct err e = {0};
	int r;

	if (g->move.id)
		socket_names_arrive(g->socket_names);
	network_run(g->network);
	streams_thaw(g->streams);
	/* An unwatched job would never be seen to end: kill it and report it as lost. */
	if (guest_job_watch(g, &e) < 0) {
		log_err("Job %s: %s", jobid_str(g->copy.job).s, e.text);
		cgroup_kill(g->copy.cgroup, FREEZE_MS);
		g->copy.init = 0;
	}
	lease_start(g->lease, true);
	r = lease_is_expired(g->lease) ? 0 : cgroup_thaw(g->copy.cgroup);
	if (r < 0)
		log_err("Job %s: cannot thaw it: %s", jobid_str(g->copy.job).s, strerror(-r));
	g->copy.frozen = false;
	g->copy.state = MOSIX__GUEST_STATE__GUEST_RUNNING;
	if (g->move.id)
		guest_move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_FINISHED);
	else
		guest_send_started(g);
	guest_move_end(g, true);
	/* Deliver waiting signals and keys only after this. */
	usage_wait_resumed(g->copy.cgroup);
}

/* Runs a job from a checkpoint and adapts it to its new terminal. */
static void run_checkpoint(struct guest *g)
{
	struct job_stdio_spec stdio;

	run_restored_job(g);
	guest_set_foreground(g, !g->copy.spec->background);
	job_spec_to_stdio(g->copy.spec, &stdio);
	if (streams_stdio(g->streams)->master >= 0 && stdio.spec.winsize)
		(void)ioctl(streams_stdio(g->streams)->master, TIOCSWINSZ, stdio.spec.winsize);
}

static void on_restored(struct guest *g, const struct engine_event *ev)
{
	int r = late_memory_begin(g->late, g->move.engine);
	struct err e;

	g->copy.init = ev->pid;
	guest_move_release(g);
	if (r < 0) {
		destination_failed(g, "cannot supply the restored job's remaining memory");
		return;
	}
	if (!cgroup_is_frozen(g->copy.cgroup) && cgroup_freeze(g->copy.cgroup, FREEZE_MS) < 0) {
		destination_failed(g, "the restored job cannot be frozen");
		return;
	}
	if (!job_copy_is_at_home(&g->copy) && filter_check(g->copy.cgroup, g->copy.init, &e) < 0) {
		destination_failed(g, e.text);
		return;
	}
	if (network_restore(g->network, !g->move.id, &e) < 0) {
		destination_failed(g, e.text);
		return;
	}
	if (FAIL_POINT("destination/restored") < 0) {
		destination_failed(g, "fail point");
		return;
	}
	if (!g->move.id) {
		run_checkpoint(g);
		return;
	}
	guest_move_report_phase(g, "restored", 0);
	g->copy.state = MOSIX__GUEST_STATE__GUEST_READY;
	guest_move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_READY);
}

static void on_network(struct guest *g, pid_t pid)
{
	struct err e;

	if (network_arrive(g->network, pid, &e) < 0)
		destination_failed(g, e.text);
	else if (guest_engine_call_failed(engine_continue(g->move.engine)))
		destination_failed(g, "cannot tell the migration worker to continue");
	else
		steps_add(&g->move.steps, "network is ready");
}

static void report_restoring(struct guest *g, uint64_t bytes)
{
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	m.phase = (char *)"restoring";
	m.bytes = bytes;
	guest_move_progress(g, &m);
}

void guest_destination_event(struct guest *g, struct engine_event *ev)
{
	bool voted = g->copy.state == MOSIX__GUEST_STATE__GUEST_READY;

	switch (ev->kind) {
	case ENGINE_READY:
		if (g->move.id)
			send_prepared(g);
		else if (guest_engine_call_failed(engine_recv(
				 g->move.engine, store_process_take_stream(g->store), NULL, NULL)))
			destination_failed(g, "cannot pass the checkpoint to the migration worker");
		break;
	case ENGINE_STATE:
		start_restore(g, ev);
		break;
	case ENGINE_NETWORK:
		on_network(g, ev->pid);
		break;
	case ENGINE_RESTORED:
		on_restored(g, ev);
		break;
	case ENGINE_FAILED:
	case ENGINE_DIED:
		/* After the vote the restored tree is complete and needs no worker. */
		if (voted)
			guest_move_release(g);
		else
			destination_failed(
				g, ev->text[0] ? ev->text
					       : "the process that restores the job was killed");
		break;
	case ENGINE_PROGRESS:
		if (ev->text[0])
			guest_move_warn(g, ev->text);
		else if (!voted)
			report_restoring(g, ev->bytes);
		break;
	case ENGINE_DUMPED:
	case ENGINE_FINISHED:
	case ENGINE_COPIED:
	case ENGINE_PAUSE:
	case ENGINE_GO_ON:
		break;
	}
}

static void discard_copy(struct guest *g)
{
	guest_move_release(g);
	guest_kill_all(g);
	guest_move_farewell(g);
}

void guest_destination_decided(struct guest *g, bool commit)
{
	if (commit)
		run_restored_job(g);
	else
		discard_copy(g);
}
