/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The actions of the guest as destination of a move: builds the container, receives and restores
 * the images, votes, and then runs or discards the copy. A start from a checkpoint is a move from
 * mosix-store, without a move number and without a vote.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <linux/openat2.h>

#include "ckpt/checkpoint/parked_image.h"
#include "ckpt/locks/lock_outcome.h"
#include "ckpt/preload/environment.h"
#include "ckpt/state/bound_names.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/net/preamble.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/freeze_mark.h"
#include "job/container/job_spec.h"
#include "job/container/usage.h"
#include "job/cpus/seen_cpus.h"
#include "job/guest/carried/deputy_fds.h"
#include "job/guest/carried/travel.h"
#include "job/guest/event_loop.h"
#include "job/guest/family/borrowed.h"
#include "job/guest/family/returned.h"
#include "job/guest/lent_pipes.h"
#include "job/guest/move/family_steps.h"
#include "job/guest/move/filter_check.h"
#include "job/guest/move/later_writes.h"
#include "job/guest/move/move.h"

#define TAKE_MS 60000

#define DEPUTY_SECONDS 10.0
#define DEPUTY_LOOK_SECONDS 0.002

static struct {
	uint8_t token[PREAMBLE_TOKEN];
	uint8_t key[ENGINE_KEY_SIZE];
	uint8_t *state; /* the carried state; the keys of @inherit point into it */
	struct engine_inherit inherit[ENGINE_INHERIT_MAX];
	size_t inherit_count;
	uint64_t home_sockets[BOUND_NAMES_MAX]; /* this and the next two from the order to load */
	size_t home_socket_count;
	bool original_runs;
	int loans; /* see engine_take_loans() */
	ev_timer deputy_timer;
	ev_tstamp thaws_at;
} destination = {.loans = -1};

/* --------------------------------------------------------------------------- the restore */

static struct engine_restore describe_view(const struct job_copy *c)
{
	return (struct engine_restore){
		.root = c->container.root,
		.mounts = c->container.mounts,
		.mount_count = c->container.mount_count,
		.user = job_spec_user(c->spec),
		.max_processes = job_spec_owner(c->spec).max_processes,
		.was_parked = c->parking != NULL,
	};
}

void guest_destination_bulk(struct guest *g, const Mosix__MoveRef *m, int fd)
{
	_cleanup_fd_ int bulk = fd;
	struct engine_restore view;

	if (bulk < 0 || g->copy.machine.state != GUEST_RESTORING || m->move != g->copy.machine.move)
		return;
	view = describe_view(&g->copy);
	if (move_call_has_failed(
		    engine_recv(move_engine(), steal_fd(&bulk), destination.key, &view)))
		GUEST_STEP(g, FAILED,
			   .text = "cannot pass the image connection to the migration worker");
}

static void note_rivals(const Mosix__CheckpointRequest *m)
{
	destination.original_runs = m->original_runs;
	destination.home_socket_count = MIN(m->n_home_sockets, BOUND_NAMES_MAX);
	for (size_t i = 0; i < destination.home_socket_count; i++)
		destination.home_sockets[i] = m->home_sockets[i];
}

static void read_store(struct guest *g, const struct guest_event *ev)
{
	const struct engine_restore view = describe_view(&g->copy);

	if (move_call_has_failed(
		    engine_recv(move_engine(), store_process_share_stream(g->store), NULL, &view)))
		GUEST_STEP(g, FAILED, .text = "cannot pass the checkpoint to the migration worker");
}

/* Gives the job more than a stream where that would not be exact. */
static int replace_pipes(struct guest *g, struct err *e)
{
	struct engine_inherit *all = destination.inherit;
	int r = 0;

	for (size_t i = 0; g->copy.machine.move && i < destination.inherit_count; i++)
		tether_note_lent(g->tether, lent_pipes_replace_input(&all[i].fd));
	for (size_t i = 0; r == 0 && i < destination.inherit_count; i++) {
		/* The original of a split process is no deputy yet. */
		if (!borrowed_graft(&g->copy))
			all[i].is_lent_file = lent_pipes_replace_output(&all[i].fd, false);
		if (!all[i].is_lent_file)
			r = relayed_files_replace(g->relayed, &all[i].fd, e);
	}
	return r;
}

static int start_restore(struct guest *g, const struct engine_event *ev, struct err *e)
{
	struct engine_restore restore = describe_view(&g->copy);
	int r;

	destination.state = malloc(ev->data_len ? ev->data_len : 1);
	if (!destination.state)
		return err_set(e, -ENOMEM, "out of memory");
	memcpy(destination.state, ev->data, ev->data_len);
	r = carried_state_unpack(g, destination.state, ev->data_len, destination.inherit,
				 &destination.inherit_count, e);
	if (r >= 0)
		r = replace_pipes(g, e);
	if (r < 0)
		return r;
	restore.cgroup = g->copy.cgroup;
	restore.home_sockets = destination.home_sockets;
	restore.home_socket_count = destination.home_socket_count;
	restore.original_runs = destination.original_runs;
	restore.inherit = destination.inherit;
	restore.inherit_count = destination.inherit_count;
	restore.checkpoint = !g->copy.machine.move;
	restore.at_home = job_copy_is_at_home(&g->copy);
	restore.home = mount_watch_home(g->mounts);
	if (!restore.at_home)
		restore.away_from = jobid_home(g->copy.job);
	restore.scheduling = g->copy.spec->scheduling;
	restore.own_network = g->copy.spec->network != NULL;
	restore.tether = tether_filter(g->tether);
	restore.view = g->copy.view;
	restore.placeholder = job_spec_has_placeholder(g->copy.spec) ? g->copy.spec->parent_pid : 0;
	restore.keeps_cpu_clocks = g->copy.spec->tethered;
	restore.keeps_output = g->copy.spec->same_output && !g->copy.parking;
	restore.needs_tether = g->copy.spec->automatic;
	restore.renumber_files = g->copy.spec->renumber_files;
	restore.graft = borrowed_graft(&g->copy);
	restore.take_listener = tether_listen;
	restore.arg = g->tether;
	r = engine_restore(move_engine(), &restore);
	if (move_call_has_failed(r))
		return err_set(e, r, "cannot ask the migration worker to restore the job");
	return 0;
}

static int set_up_network(struct guest *g, pid_t pid, struct err *e)
{
	int r = network_arrive(g->network, pid, e);

	if (r < 0)
		return r;
	r = engine_continue(move_engine());
	if (move_call_has_failed(r))
		return err_set(e, r, "cannot tell the migration worker to continue");
	move_note_step("network is ready");
	return 0;
}

/* Runs in a child, because home may not answer. See ckpt/checkpoint/parked_image.h. */
static int take_image(void *arg)
{
	const struct job_copy *c = arg;
	const struct parked_image image = {c->job, c->parking->gen, c->gen};
	char buf[JOB_TREE_MAX];
	_cleanup_fd_ int tree = open(job_copy_find_tree(c, buf), O_PATH | O_CLOEXEC);
	_cleanup_fd_ int dir = tree < 0 ? -errno
					: open_resolved(tree, PARKED_DIR, O_RDONLY | O_DIRECTORY,
							RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);

	if (dir < 0)
		return dir;
	if (renameat(dir, basename(parked_path(image, "").s), dir,
		     basename(parked_path(image, PARKED_TAKEN).s)) < 0 ||
	    fsync(dir) < 0)
		return -errno;
	return 0;
}

static int complete_restore(struct guest *g, pid_t init, struct err *e)
{
	const char *cgroup = g->copy.cgroup;
	int r = guest_job_adopt(g, init, e);

	destination.loans = engine_take_loans(move_engine());
	if (r < 0)
		return r;
	if (!cgroup_is_frozen(cgroup) && cgroup_freeze(cgroup, FREEZE_MS) < 0)
		return err_set(e, -EIO, "the restored job cannot be frozen");
	r = job_copy_is_at_home(&g->copy) ? 0 : filter_check(cgroup, init, e);
	if (r >= 0)
		r = seen_cpus_cover_files(g->copy.spec, init, e);
	if (r >= 0)
		r = guest_job_take_proc(g, init, e);
	if (r >= 0)
		r = tether_check(g->tether, e);
	if (r < 0)
		return r;
	r = network_restore(g->network, !g->copy.machine.move, e);
	if (r >= 0 && g->copy.spec->spread)
		r = family_steps_revive_root(g, e);
	if (r < 0)
		return r;
	r = g->copy.parking ? child_call("mosix-resume", take_image, &g->copy, TAKE_MS) : 0;
	if (r == 0 && g->copy.parking)
		r = FAIL_POINT("destination/taken");
	if (r < 0)
		return err_sys(e, r, "cannot take the job's image from its home");
	if (FAIL_POINT("destination/restored") < 0)
		return err_set(e, -EIO, "fail point");
	return later_writes_arrive(g, e);
}

static void finish_restore(struct guest *g)
{
	GUEST_STEP(g, RESTORED);
}

static void on_worker_event(struct guest *g, const struct engine_event *ev)
{
	struct err e = {0};
	int r = 0;

	if (ev->kind == ENGINE_STATE)
		r = start_restore(g, ev, &e);
	else if (ev->kind == ENGINE_NETWORK)
		r = set_up_network(g, ev->pid, &e);
	else if (ev->kind == ENGINE_RESTORED)
		r = complete_restore(g, ev->pid, &e);
	if (ev->kind == ENGINE_RESTORED) {
		later_writes_release(g);
		store_process_end_restore(g->store, r >= 0);
	}
	if (r < 0)
		GUEST_STEP(g, FAILED, ERR_FIELDS(e));
	else if (ev->kind == ENGINE_RESTORED)
		family_steps_reach(g, finish_restore);
}

/* ----------------------------------------------------------------------- the preparation */

void guest_destination_prepare(struct guest *g, Mosix__MovePrepare *m)
{
	if (g->copy.spec || !m->spec || !m->move || m->job != g->copy.job ||
	    m->gen != g->copy.gen) {
		log_err("Job %s: this guest cannot be prepared for %s.%u", jobid_str(g->copy.job).s,
			jobid_str(m->job).s, m->gen);
		return;
	}
	g->copy.spec = steal_ptr(m->spec);
	deputy_fds_note(&g->copy, m->deputy);
	move_begin();
	network_begin(g->network, m->source);
	GUEST_STEP(g, PREPARE, .move = m->move, .gen = m->gen);
}

/*
 * criu starts before we know whether the job has a terminal; if it has, that will be the first one
 * on the job's own devpts.
 */
static int start_worker(struct guest *g, struct err *e)
{
	_cleanup_free_ char *tty = NULL;
	int r;

	if (asprintf(&tty, "%s/ext/pts/0", g->copy.container.dir) < 0 ||
	    setenv(CTTY_ENV, tty, 1) < 0)
		return -ENOMEM;
	r = move_start_worker(g, ENGINE_DESTINATION, on_worker_event, e);
	unsetenv(CTTY_ENV);
	return r;
}

static int prepare_restore(struct guest *g, struct err *e)
{
	const int r = guest_build_container(g, e);

	if (r < 0)
		return r;
	if (getrandom(destination.token, sizeof(destination.token), 0) !=
		    sizeof(destination.token) ||
	    getrandom(destination.key, sizeof(destination.key), 0) != sizeof(destination.key))
		return err_sys(e, -errno, "cannot make a key for the move");
	move_note_step("container is ready");
	return start_worker(g, e);
}

static void prepare_destination(struct guest *g, const struct guest_event *ev)
{
	struct err e = {0};

	if (!ev->move) {
		note_rivals(ev->detail);
		later_writes_note_restore(ev->detail);
	}
	if (prepare_restore(g, &e) < 0 ||
	    (!ev->move && store_process_start(g->store, g->copy.parking ? "resume" : "load",
					      ev->detail, &e) < 0))
		GUEST_STEP(g, FAILED, ERR_FIELDS(e));
}

static void send_prepared(struct guest *g, const struct guest_event *ev)
{
	Mosix__MovePrepareResult m = MOSIX__MOVE_PREPARE_RESULT__INIT;

	m.has_move = m.has_job = m.has_gen = m.has_token = m.has_key = true;
	m.move = ev->move;
	m.job = g->copy.job;
	m.gen = ev->gen;
	m.token = (ProtobufCBinaryData){sizeof(destination.token), destination.token};
	m.key = (ProtobufCBinaryData){sizeof(destination.key), destination.key};
	move_note_step("criu is ready");
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_PREPARE_RESULT, &m.base);
}

/* -------------------------------------------------------------- the vote and the decision */

static void send_ready(struct guest *g, const struct guest_event *ev)
{
	move_report_phase(g, "restored", 0);
	move_send_ref(g, MOSIX__MSG_TYPE__MSG_MOVE_READY, ev);
}

/* Until the thaw, the job waits for us while we compete with the node's other jobs. */
static int thaw_in_a_hurry(struct guest *g, bool has_moved)
{
	const int usual_nice = getpriority(PRIO_PROCESS, 0);
	int r;

	(void)setpriority(PRIO_PROCESS, 0, MIN(usual_nice, ENGINE_HURRY_NICE));
	if (has_moved && g->copy.init)
		socket_names_arrive(g->socket_names);
	r = lease_is_expired(g->lease) ? 0 : cgroup_thaw(g->copy.cgroup);
	(void)setpriority(PRIO_PROCESS, 0, usual_nice);
	return r;
}

static void thaw_job(struct guest *g, bool has_moved)
{
	const int r = thaw_in_a_hurry(g, has_moved);

	if (r < 0)
		log_err("Job %s: cannot thaw it: %s", jobid_str(g->copy.job).s, strerror(-r));
}

static void on_deputy_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;
	const bool is_running = job_copy_is_running(&g->copy);

	if (is_running && !streams_has_begun(g->streams) && ev_now(loop) < destination.thaws_at)
		return;
	ev_timer_stop(loop, w);
	if (is_running && !freeze_mark_is_set(g->copy.cgroup, MARK_MEMORY))
		thaw_job(g, true);
}

/*
 * Until the original of a split process has become its deputy, a signal meets the handlers that it
 * had at the dump. So the process must not set others yet. It would not find its input either.
 */
static void thaw_when_deputy_is_there(struct guest *g)
{
	destination.thaws_at = ev_time() + DEPUTY_SECONDS;
	ev_timer_init(&destination.deputy_timer, on_deputy_timer, 0, DEPUTY_LOOK_SECONDS);
	destination.deputy_timer.data = g;
	ev_timer_start(event_loop, &destination.deputy_timer);
}

static void run_job(struct guest *g, const struct guest_event *ev)
{
	lock_outcome_keep(&destination.loans);
	network_run(g->network);
	travel_end(g->travel);
	streams_thaw(g->streams);
	guest_job_watch(g);
	returned_begin(&g->copy, g->daemon, streams_stdio(g->streams));
	lease_start(g->lease, true);
	if (ev->move && borrowed_graft(&g->copy))
		thaw_when_deputy_is_there(g);
	else
		thaw_job(g, ev->move);
}

static void settle_job(struct guest *g, const struct guest_event *ev)
{
	const int tty = streams_stdio(g->streams)->master;
	_cleanup_(msg_freep) Mosix__Parking *parking = steal_ptr(g->copy.parking);
	struct job_stdio_spec stdio;

	if (!ev_is_active(&destination.deputy_timer))
		usage_wait_resumed(g->copy.cgroup);
	if (ev->move || parking || g->copy.spec->parent)
		return;
	/* A job from a checkpoint has a new terminal. */
	guest_set_foreground(g, !g->copy.spec->background);
	job_spec_to_stdio(g->copy.spec, &stdio);
	if (tty >= 0 && stdio.spec.winsize)
		(void)ioctl(tty, TIOCSWINSZ, stdio.spec.winsize);
}

static void discard_copy(struct guest *g, const struct guest_event *ev)
{
	guest_kill_all(g);
	destination.loans = fd_close(destination.loans);
}

static void leave_failed(struct guest *g, const struct guest_event *ev)
{
	const Mosix__MoveFailed m = move_failure(g, ev);

	if (ev->move)
		daemon_farewell(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_FAILED, &m.base);
	else
		guest_start_failed(g, EIO, false, ev->cause, ev->text);
}

guest_action_fn *const guest_destination_actions[GUEST_ACTIONS] = {
	[GUEST_DO_PREPARE] = prepare_destination,
	[GUEST_DO_SEND_PREPARED] = send_prepared,
	[GUEST_DO_READ_STORE] = read_store,
	[GUEST_DO_SEND_READY] = send_ready,
	[GUEST_DO_RUN] = run_job,
	[GUEST_DO_SETTLE] = settle_job,
	[GUEST_DO_DISCARD] = discard_copy,
	[GUEST_DO_LEAVE_FAILED] = leave_failed,
};

void destination_release(void)
{
	for (size_t i = 0; i < destination.inherit_count; i++)
		fd_close(destination.inherit[i].fd);
	destination.inherit_count = 0;
	free(steal_ptr(destination.state));
}

void destination_forget(void)
{
	explicit_bzero(destination.key, sizeof(destination.key));
}
