/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The life of the job in its guest: builds the container, starts init, passes signals on, follows
 * stops and reports the end.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "ckpt/process/interrupted_calls.h"
#include "ckpt/time/job_clocks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/job_marks.h"
#include "common/mfs/lost_writes.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "common/system/freeze_mark.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"
#include "job/container/descriptor_spec.h"
#include "job/container/device_stand_ins.h"
#include "job/container/job_spec.h"
#include "job/container/memory_use.h"
#include "job/container/shm_delivery.h"
#include "job/cpus/seen_cpus.h"
#include "job/guest/carried/deputy_fds.h"
#include "job/guest/carried/travel.h"
#include "job/guest/children.h"
#include "job/guest/copy_container.h"
#include "job/guest/family/borrowed.h"
#include "job/guest/family/splitter.h"
#include "job/guest/family/watcher_process.h"
#include "job/guest/guest.h"
#include "job/guest/keeper.h"
#include "job/guest/lent_pipes.h"
#include "job/guest/measure/lister.h"
#include "job/guest/proc/of_home.h"
#include "job/guest/proc/served.h"
#include "job/guest/system_log.h"
#include "job/guest/tether/kills.h"
#include "job/guest/tether/stat_calls.h"

#define FAMILY_BOOST 10 /* nice levels */
#define GROUND_TICKS 50 /* ticks of 0.2 ms to wait for init to hand the terminal over */
#define REAP_MS 20      /* between two searches for zombies while the copy is being killed */

static struct {
	struct init_spec init_spec;
	Mosix__StartClocks *clocks; /* or NULL */
	int error_fd;               /* brings init's error while the program starts */
	int init_fd;                /* pidfd */
	int watch_fd;               /* inotify on the state file and the lent pipes */
	int mounts_fd;              /* the mount namespace of the job */
	ev_io error_io, init_io, watch_io;
	ev_timer events_taken;
	uint32_t status;  /* wait status of the last change that init reported */
	bool has_begun;   /* the program may have been executed */
	bool own_fault;   /* see GuestStartResult */
	bool killed;      /* the job has got SIGKILL */
	bool main_ended;  /* @status is final */
	bool init_exited; /* init is gone; only remaining output is relayed */
	struct init_end end;
	ev_io delivery_io;   /* is active while the files in /dev/shm are being delivered */
	struct err delivery; /* what the user must know about them */
	struct err loss;     /* see check_lost_writes() */
	Mosix__GuestExited exited;
	int untold_stop;  /* a signal */
	bool deputy_lags; /* it stands for a stop that is over, and has sent no SIGCONT since */
	uint64_t stop_fence;
	uint64_t deputy_stop; /* the last one that home has told us of (GuestSignal) */
	bool must_confirm;    /* that one */
} life = {.error_fd = -1, .init_fd = -1, .watch_fd = -1, .mounts_fd = -1};

/* Returns true if there were any. */
static bool read_events(struct carried *carried)
{
	struct inotify_event event; /* a watch on a file adds no name */
	bool has_any = false;

	while (read(life.watch_fd, &event, sizeof(event)) > 0) {
		has_any = true;
		carried_note_event(carried, &event);
		if (event.mask & (IN_CLOSE | IN_Q_OVERFLOW))
			lent_pipes_note_close();
	}
	return has_any;
}

/* One of them may concern the state file, which the loop's next turn reads. */
static void take_events_early(struct carried *carried)
{
	if (ev_is_active(&life.watch_io) && read_events(carried))
		ev_timer_start(event_loop, &life.events_taken);
}

static void on_events_taken(struct ev_loop *loop, ev_timer *w, int revents)
{
	if (ev_is_active(&life.watch_io))
		ev_feed_event(loop, &life.watch_io, EV_READ);
}

/* --------------------------------------------------------------------------------- start */

void guest_start_failed(struct guest *g, int error, bool exec, enum cause cause, const char *text)
{
	Mosix__GuestStartResult m = MOSIX__GUEST_START_RESULT__INIT;

	m.has_job = m.has_gen = m.has_error = m.has_exec_error = m.has_cause = true;
	m.job = g->copy.job;
	m.gen = g->copy.gen;
	m.error = exec ? 0 : error;
	m.exec_error = exec ? error : 0;
	m.text = (char *)text;
	m.cause = cause;
	m.has_own_fault = m.own_fault = life.own_fault;
	m.has_pid = life.has_begun;
	m.pid = (int32_t)g->copy.init;
	daemon_farewell(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_START_RESULT, &m.base);
}

static void send_started(struct guest *g, const struct guest_event *ev)
{
	Mosix__GuestStartResult m = MOSIX__GUEST_START_RESULT__INIT;

	m.has_job = m.has_gen = m.has_error = m.has_exec_error = m.has_pid = true;
	m.job = g->copy.job;
	m.gen = g->copy.gen;
	m.pid = (int32_t)g->copy.init;
	m.cpus = seen_cpus_of_first_copy(g->copy.spec, job_copy_is_at_home(&g->copy));
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_START_RESULT, &m.base);
	msg_free(m.cpus);
}

static void on_program_started(struct guest *g)
{
	struct err e = {0};
	int r = tether_check(g->tether, &e);

	guest_job_watch(g);
	life.has_begun = true;
	if (r >= 0 && job_copy_is_borrowed(&g->copy))
		r = borrowed_begin(&g->copy, streams_stdio(g->streams), &e);
	if (r < 0) {
		guest_start_failed(g, -r, false, e.cause, e.text);
		return;
	}
	lease_start(g->lease, false);
	GUEST_STEP(g, STARTED);
}

/* True for a wrong path or program, unlike a cut link or a full disk. */
static bool is_own_fault(const struct init_error *ie)
{
	static const uint32_t errors[] = {ENOENT,       EACCES, EPERM,   ENOTDIR, EISDIR, ELOOP,
					  ENAMETOOLONG, EROFS,  ENOEXEC, E2BIG,   ETXTBSY};

	for (size_t i = 0; i < ARRAY_SIZE(errors); i++)
		if (ie->error == errors[i])
			return ie->stage == INIT_STAGE_CWD || ie->stage == INIT_STAGE_OUTPUT ||
			       ie->stage == INIT_STAGE_EXEC;
	return false;
}

static void tell_of_script(struct guest *g, const struct init_error *ie)
{
	const struct init_spec *s = &life.init_spec;
	const char *path = ie->detail < s->script_count ? s->scripts[ie->detail].path : "a script";

	if (!ie->error)
		daemon_tell_user(g->daemon,
				 "%s has changed since the job was submitted, and the job gets its "
				 "new form; mosix-run --copy-script would run a copy",
				 path);
	else if (strcmp(path, s->program) != 0 || ie->error != ENOENT) /* the start says that */
		daemon_tell_user(g->daemon, "%s has changed since the job was submitted: %s", path,
				 strerror((int)ie->error));
}

static void on_init_error(struct ev_loop *loop, ev_io *w, int revents)
{
	struct guest *g = w->data;
	struct init_error ie;
	struct err e = {0};
	int listener;
	const ssize_t n = unix_receive_fd(life.error_fd, &ie, sizeof(ie), &listener, 0);

	if (listener >= 0) {
		tether_listen(g->tether, listener);
		life.init_spec.tether_size = 0;
		return;
	}
	if (n == sizeof(ie) && ie.stage == INIT_STAGE_SCRIPT) {
		tell_of_script(g, &ie);
		return;
	}
	if (!n && life.init_spec.tether_size) {
		tether_note_own_numbers(g->tether, -EBUSY);
		log_warn("Job %s cannot reach the services and processes of its home: this node "
			 "allows no seccomp listener",
			 jobid_str(g->copy.job).s);
	}
	watch_close(&life.error_io, &life.error_fd);
	if (n == sizeof(ie)) {
		container_explain(&g->copy.container, &life.init_spec, &ie, &e);
		life.own_fault = is_own_fault(&ie);
		guest_start_failed(g, (int)ie.error, ie.stage == INIT_STAGE_EXEC, e.cause, e.text);
	} else {
		on_program_started(g);
	}
	job_spec_init_done(&life.init_spec);
}

/* The guest makes this watch early, because a failure after a move's commit would lose the job. */
static int open_state_watch(const struct guest *g, struct err *e)
{
	_cleanup_fd_ int fd = container_open_state(&g->copy.container, O_RDONLY);
	int r = FAIL_POINT("guest/watch") < 0 ? -ENOSPC : 0;

	if (fd < 0)
		return err_sys(e, fd, "cannot open the job's state");
	life.watch_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (life.watch_fd < 0 || inotify_add_watch(life.watch_fd, fd_link(fd).s, IN_MODIFY) < 0)
		r = -errno;
	if (r == -ENOSPC || r == -EMFILE)
		return err_set(e, r, "cannot watch the job's state; raise the node's fs.inotify.%s",
			       r == -ENOSPC ? "max_user_watches" : "max_user_instances");
	return r < 0 ? err_sys(e, r, "cannot watch the job's state") : 0;
}

static struct clock_times offsets_of(const Mosix__ClockTimes *m)
{
	return (struct clock_times){m->monotonic_ns, m->boottime_ns};
}

/* Leaves the offsets for a restore and for later moves. */
static int note_clocks(const struct guest *g, struct err *e)
{
	const Mosix__StartClocks *c = life.clocks;
	const int r = !c ? 0
			 : job_clocks_begin(g->copy.cgroup, offsets_of(c->offsets),
					    offsets_of(c->home_offsets), c->home_boot_id);

	return r < 0 ? err_sys(e, r, "cannot note the job's clocks in %s", g->copy.cgroup) : 0;
}

int guest_build_container(struct guest *g, struct err *e)
{
	int r;

	/* Other nodes are idle while a start or a split waits behind the family's processes. */
	if (g->copy.spec->spread || g->copy.spec->automatic)
		(void)setpriority(PRIO_PROCESS, 0,
				  MIN(MAX(g->copy.spec->nice, 0), FAMILY_BOOST) - FAMILY_BOOST);
	FAIL_POINT("guest/cgroup");
	r = cgroup_create(g->copy.cgroup);
	if (r == -EEXIST && cgroup_remove(g->copy.cgroup) == 0)
		r = cgroup_create(g->copy.cgroup);
	if (r < 0)
		return err_sys(e, r, "cannot create the control group %s", g->copy.cgroup);
	r = note_clocks(g, e);
	if (r >= 0)
		r = network_prepare(g->network, e);
	if (r >= 0)
		r = copy_container_build(&g->copy.container, &g->copy, g->assignment, e);
	if (r >= 0)
		r = tether_add_devices(g->tether, e);
	if (r >= 0)
		r = system_log_listen(&g->copy, g->daemon, e);
	if (r >= 0)
		r = open_state_watch(g, e);
	lent_pipes_prepare(&g->copy, g->streams, life.watch_fd);
	carried_prepare(g->carried, life.watch_fd, take_events_early);
	if (r >= 0 && g->copy.spec->home_names)
		r = user_names_listen(g->names, e);
	if (r >= 0)
		r = family_socket_listen(g->family_socket, e);
	if (r >= 0)
		r = output_barrier_listen(g->barrier, e);
	if (r >= 0 && g->copy.spec->split)
		r = borrowed_make_dir(&g->copy, g->copy.spec->pid, e);
	return r;
}

int guest_job_adopt(struct guest *g, pid_t init, struct err *e)
{
	g->copy.init = init;
	life.init_fd = pidfd_open(init, 0);
	return life.init_fd < 0 ? err_sys(e, -errno, "cannot watch the job's first process") : 0;
}

static int prepare_container(void *arg, pid_t init, struct err *e)
{
	struct guest *g = arg;
	int r = mount_watch_prepare(g->mounts, init, e);

	if (r < 0)
		return r;
	if (!job_copy_is_at_home(&g->copy))
		return seen_cpus_cover_files(g->copy.spec, init, e);
	r = splitter_start(&g->copy, g->daemon, streams_stdio(g->streams), e);
	return r < 0 ? r : watcher_process_start(&g->copy, init, e);
}

int guest_job_take_proc(void *arg, pid_t init, struct err *e)
{
	struct guest *g = arg;

	fd_close(g->copy.proc);
	g->copy.proc = open(proc_path(init, "root/proc").s, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	return g->copy.proc < 0 ? err_sys(e, -errno, "cannot open the job's /proc")
				: served_proc_attach(init, e);
}

/* Starts the init of a borrowed process. We keep the job's ends of its pipes open in its place. */
static int start_beside_root(struct guest *g, struct container_start s, struct err *e)
{
	const Mosix__Split *split = g->copy.spec->split;
	_cleanup_fd_ int root = pidfd_open(split->root_init, 0);
	int none[LINK_STREAM_END];

	/* In the namespaces of a later process with that PID, root would run a user's file. */
	if (root <= 0 || !borrowed_is_same_process(split->root_init, split->root_start))
		return err_set(e, -ESRCH, "the job that the process belongs to has ended");
	memset(none, -1, sizeof(none));
	(void)cgroup_remove(g->copy.cgroup);
	free(g->copy.cgroup);
	s.cgroup = g->copy.cgroup = split->cgroup;
	s.joins = root;
	s.fds = none;
	return container_start(&g->copy.container, &s, &g->copy.init, &life.error_fd, e);
}

static int start_container(struct guest *g, int bundle, struct err *e)
{
	unsigned int losses = 0;
	const struct sock_fprog *tether;
	_cleanup_fd_ int carried = -1;
	struct job_stdio_spec stdio;
	int child[LINK_STREAM_END], r;
	struct container_start s = {
		.owner = job_spec_owner(g->copy.spec),
		.cgroup = g->copy.cgroup,
		.hostname = job_spec_hostname(g->copy.spec),
		.fds = child,
		.nice = g->copy.spec->nice,
		.scheduling = g->copy.spec->scheduling,
		.at_home = job_copy_is_at_home(&g->copy),
		.ret_losses = &losses,
		.shares_ipc = job_spec_shares_ipc(g->copy.spec),
		.first_pid = job_spec_first_pid(g->copy.spec),
		.spec = &life.init_spec,
		.set_up_network = g->copy.spec->network ? network_start : NULL,
		.arg = g->network,
		.add_mounts = prepare_container,
		.take_proc = guest_job_take_proc,
		.mounts_arg = g,
	};

	r = guest_build_container(g, e);
	if (r < 0)
		return r;
	FAIL_POINT("guest/start");
	r = job_spec_to_init(g->copy.spec, &life.init_spec, e);
	if (r >= 0)
		r = travel_start(g->travel, &carried, e);
	if (r < 0)
		return r;
	life.init_spec.has_clock_offsets = life.clocks;
	if (life.clocks)
		life.init_spec.clock_offsets = offsets_of(life.clocks->offsets);
	tether = g->copy.spec->split ? NULL : tether_filter(g->tether);
	if (tether) {
		life.init_spec.tether = tether->filter;
		life.init_spec.tether_size = tether->len * sizeof(*tether->filter);
	}
	if (tether && stat_view_is_away(&g->copy.view) && (r = stat_calls_check_node(e)) < 0)
		return r;
	job_spec_to_stdio(g->copy.spec, &stdio);
	r = streams_create(g->streams, &stdio.spec, child, e);
	if (r < 0)
		return r;
	if (g->copy.spec->split)
		return start_beside_root(g, s, e);
	for (int i = 0; i < LINK_STREAM_END; i++)
		(void)lent_pipes_replace_output(&child[i], true);
	for (int i = 0; i < LINK_STREAM_END; i++)
		if (!(i == LINK_ERR && streams_stdio(g->streams)->err_to_out) &&
		    (r = relayed_files_replace(g->relayed, &child[i], e)) < 0)
			return r;
	if (streams_stdio(g->streams)->err_to_out &&
	    dup3(child[LINK_OUT], child[LINK_ERR], O_CLOEXEC) < 0)
		return err_sys(e, -errno, "cannot create a pipe for the job");
	child[INIT_BUNDLE_FD] = carried < 0 ? bundle : carried;
	/* A waiting mosix-init has no /proc yet, in which files could be covered. */
	if (s.at_home || !seen_cpus_differ_in_files(g->copy.spec))
		s.ready = copy_container_init();
	s.tty = streams_stdio(g->streams)->slave_path;
	r = container_start(&g->copy.container, &s, &g->copy.init, &life.error_fd, e);
	for (int i = 0; i < LINK_STREAM_END; i++)
		if (i != INIT_BUNDLE_FD)
			fd_close(child[i]);
	while (r >= 0 && losses)
		daemon_tell_user(g->daemon, "%s", scheduling_take_loss(&losses));
	return r;
}

void guest_start(struct guest *g, Mosix__GuestStart *m, int bundle)
{
	struct err e = {0};
	int r;

	if (g->copy.spec || !m->spec || m->job != g->copy.job || m->gen != g->copy.gen) {
		log_err("Job %s: this guest cannot be started as %s.%u", jobid_str(g->copy.job).s,
			jobid_str(m->job).s, m->gen);
		return;
	}
	/* Another node must not name our processes. */
	if (m->spec->split &&
	    (m->restore ? m->gen <= 2 : !job_copy_is_at_home(&g->copy) || m->gen != 1)) {
		guest_start_failed(g, EPERM, false, CAUSE_OTHER, "only its home can split a job");
		return;
	}
	job_mark_clear(g->copy.job, JOB_MARK_UNSTARTED);
	g->copy.spec = steal_ptr(m->spec);
	if (m->clocks && m->clocks->offsets)
		life.clocks = steal_ptr(m->clocks);
	network_begin(g->network, 0);
	deputy_fds_note(&g->copy, m->deputy);
	if (m->restore) {
		g->signal_seq = m->signal_seq;
		g->copy.parking = steal_ptr(m->restore->parking);
		GUEST_STEP(g, LOAD, .detail = m->restore);
		return;
	}
	r = job_copy_check_fence(&g->copy, &e);
	life.own_fault = r == -EALREADY;
	if (r == 0)
		r = start_container(g, bundle, &e);
	if (r >= 0) {
		r = guest_job_adopt(g, g->copy.init, &e);
		life.has_begun = r < 0;
	}
	if (r < 0) {
		guest_start_failed(g, -r, false, e.cause, e.text);
		return;
	}
	watch_io(&life.error_io, life.error_fd, EV_READ);
}

/* --------------------------------------------------------------------------------- state */

static void tell_offsets(struct guest *g)
{
	for (size_t i = 0; i < life.end.file_count && i < INIT_FILES_MAX; i++)
		streams_tell_offset(g->streams, (unsigned int)life.end.files[i].stream,
				    life.end.files[i].offset);
}

/* A deputy that has stopped delivers nothing. The next copy would not tell it. */
static void tell_stop(struct guest *g)
{
	if ((life.deputy_lags || !carried_has_passed(g->carried, life.stop_fence)) &&
	    job_copy_is_running(&g->copy))
		return;
	if (life.untold_stop && g->copy.stopped) {
		streams_tell_deputy(g->streams, LINK_STOPPED, life.untold_stop);
		g->copy.has_told_stop = true;
	}
	life.untold_stop = 0;
}

static void wake_deputy(const struct guest *g)
{
	Mosix__GuestSignal m = MOSIX__GUEST_SIGNAL__INIT;

	m.has_job = m.has_gen = m.has_wakes_deputy = m.wakes_deputy = true;
	m.job = g->copy.job;
	m.gen = g->copy.gen;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL_ACK, &m.base);
}

static void on_main_status(struct guest *g, int status)
{
	life.status = (uint32_t)status;
	/* Another process, or a timer, has continued or killed the job. It may have stopped again.
	 */
	if (g->copy.stopped && !life.untold_stop) {
		life.deputy_lags = true;
		wake_deputy(g);
	}
	g->copy.stopped = false;
	if (status & INIT_ORPHANS) {
		if (!job_spec_shares_memory(g->copy.spec) || g->copy.spec->detach)
			return; /* only a family's deputies hand a job over */
		tell_offsets(g);
		(void)streams_flush(g->streams);
		streams_tell_deputy(g->streams, LINK_ORPHANS, status & ~INIT_ORPHANS);
	} else if (WIFSTOPPED(status)) {
		streams_take_tty(g->streams);
		if (!g->copy.stops_for_deputy || WSTOPSIG(status) != SIGSTOP)
			life.untold_stop = WSTOPSIG(status);
		g->copy.stops_for_deputy = false;
		life.stop_fence = carried_fence(g->carried);
		g->copy.stopped = true;
		tell_stop(g);
	} else if (!WIFCONTINUED(status)) {
		life.main_ended = true;
		streams_tell_deputy(g->streams, LINK_ENDED, status);
		return; /* GuestExited has the last numbers */
	}
	stats_soon(g->stats);
}

void guest_job_read_state(struct guest *g)
{
	_cleanup_fd_ int fd = container_open_state(&g->copy.container, O_RDONLY);
	struct init_report report = {0};

	if (fd < 0 || pread(fd, &report, sizeof(report), 0) < (ssize_t)sizeof(report.state))
		return;
	if (!report.state.serial || report.state.serial == g->state_serial)
		return;
	g->state_serial = report.state.serial;
	life.end = report.end;
	on_main_status(g, (int)report.state.status);
}

static void on_state_file(struct ev_loop *loop, ev_io *w, int revents)
{
	struct guest *g = w->data;

	(void)read_events(g->carried);
	if (!job_copy_is_frozen(&g->copy))
		guest_job_read_state(g);
}

static void guest_job_unwatch(struct guest *g)
{
	watch_close(&life.init_io, &life.init_fd);
	/*
	 * Leave the inotify descriptor open until we exit: closing it takes 10 ms or more, which
	 * would delay the job's end.
	 */
	ev_io_stop(event_loop, &life.watch_io);
	mount_watch_stop(g->mounts);
	stats_stop(g->stats);
	lister_stop();
	explain_stop(g->explain);
}

static void on_init_exit(struct ev_loop *loop, ev_io *w, int revents)
{
	struct guest *g = w->data;
	struct rusage usage = {0};

	if (wait4(g->copy.init, NULL, WNOHANG, &usage) == 0)
		return;
	stats_note_rss(g->stats, (uint64_t)usage.ru_maxrss << 10);
	guest_job_unwatch(g);
	g->copy.init = 0;
	GUEST_STEP(g, INIT_GONE, .refused = true, .text = "the job has just ended",
		   .cause = CAUSE_ENDED);
}

void guest_job_end_boost(const struct guest *g)
{
	if (g->copy.spec->automatic && !job_copy_is_at_home(&g->copy))
		(void)setpriority(PRIO_PROCESS, 0, 0);
}

void guest_job_watch(struct guest *g)
{
	int r;

	guest_job_end_boost(g);
	/* Hold the namespace until we exit, or init's exit would wait for its unmounts. */
	life.mounts_fd = proc_open(g->copy.init, "ns/mnt");
	r = job_copy_is_borrowed(&g->copy) ? 0 : mount_watch_start(g->mounts, life.mounts_fd);
	if (r < 0)
		log_warn("Job %s will miss later mounts of its home: %s", jobid_str(g->copy.job).s,
			 strerror(-r));
	watch_io(&life.init_io, life.init_fd, EV_READ);
	watch_io(&life.watch_io, life.watch_fd, EV_READ);
	if (!job_copy_is_borrowed(&g->copy)) {
		stats_start(g->stats);
		lister_start(&g->copy, g->daemon);
	}
	guest_job_read_state(g);
}

/* ------------------------------------------------------------------------------- signals */

/* Returns false and sets errno if init does not get @order. One that has ended needs none. */
static bool tell_init(int order)
{
	siginfo_t si = {.si_signo = INIT_SIGNAL, .si_code = SI_QUEUE};

	si.si_value.sival_int = order;
	return pidfd_send_signal(life.init_fd, INIT_SIGNAL, &si, 0) == 0 || errno == ESRCH;
}

/* A job that awaits memory must be able to end. mosixd freezes it again if it grows instead. */
static void thaw_to_end(const struct guest *g, int sig)
{
	struct call_waits none = {0};

	if ((sig == SIGKILL || sig == SIGTERM || sig == SIGINT || sig == SIGHUP) &&
	    job_copy_state(&g->copy) == MOSIX__GUEST_STATE__GUEST_RUNNING &&
	    !lease_is_expired(g->lease) && freeze_mark_is_set(g->copy.cgroup, MARK_MEMORY))
		(void)calls_thaw(g->copy.cgroup, &none);
}

/* @reach is 0 or has the flags INIT_TO_*. */
static bool pass_signal(struct guest *g, int sig, int reach)
{
	/* A signal sent now would not be part of the state that a move carries. */
	if (job_copy_is_frozen(&g->copy) || job_copy_is_borrowed(&g->copy) ||
	    job_copy_state(&g->copy) == MOSIX__GUEST_STATE__GUEST_STARTING)
		return false;
	if (sig < 1 || sig > 64 || !g->copy.init)
		return true;
	if (tell_init(sig | reach)) {
		/* The report of an earlier stop comes before this signal, or never. */
		if (sig == SIGCONT && !g->copy.stopped) {
			streams_await_signal(g->streams);
			guest_job_read_state(g);
			g->copy.stops_for_deputy = false;
			life.deputy_lags |= g->copy.has_told_stop;
		}
		g->copy.stopped &= sig != SIGCONT;
		life.killed |= sig == SIGKILL;
		thaw_to_end(g, sig);
		if (sig == SIGCONT)
			stats_soon(g->stats);
		if (sig == SIGSTOP || sig == SIGTSTP)
			stats_suspect_stop(g->stats);
		return true;
	}
	log_warn("Job %s: cannot pass signal %d on: %s", jobid_str(g->copy.job).s, sig,
		 strerror(errno));
	return false;
}

bool guest_takes_continue(struct guest *g)
{
	const bool is_echo = life.deputy_lags && g->copy.has_told_stop;

	life.deputy_lags = g->copy.has_told_stop = false;
	return !is_echo;
}

bool guest_signal(struct guest *g, int sig, bool group)
{
	return pass_signal(g, sig, group ? INIT_TO_GROUP : 0);
}

/*
 * Waits briefly until init has handed the terminal over, so that the next key reaches the right
 * group. init leads the session, so its pid is also its process group.
 */
static void wait_for_foreground_change(const struct guest *g, bool foreground)
{
	const struct timespec tick = {.tv_nsec = 200000};
	pid_t group;

	for (int i = 0; i < GROUND_TICKS; i++) {
		if (ioctl(streams_stdio(g->streams)->master, TIOCGPGRP, &group) < 0 ||
		    (group != g->copy.init) == foreground)
			return;
		nanosleep(&tick, NULL);
	}
}

void guest_set_foreground(struct guest *g, bool foreground)
{
	if (!g->copy.init || streams_stdio(g->streams)->master < 0)
		return;
	if (tell_init(foreground ? INIT_FOREGROUND : INIT_BACKGROUND))
		wait_for_foreground_change(g, foreground);
}

void guest_end_parent(void)
{
	(void)tell_init(INIT_END_PARENT);
}

static void send_ack(struct guest *g, uint64_t seq, int sig)
{
	Mosix__GuestSignal m = MOSIX__GUEST_SIGNAL__INIT;

	m.has_job = m.has_gen = m.has_seq = true;
	m.job = g->copy.job;
	m.gen = g->copy.gen;
	m.seq = seq;
	m.has_signal = sig != 0;
	m.signal = (uint32_t)sig;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL_ACK, &m.base);
}

void guest_report_signal(struct guest *g, int sig)
{
	if (g->copy.spec->checkpoint_every)
		send_ack(g, 0, sig);
}

/* Home repeats the order until it is confirmed. It follows all that the deputy has sent. */
static void stop_with_deputy(struct guest *g, uint64_t id)
{
	if (id == life.deputy_stop)
		return;
	streams_catch_up(g->streams);
	if (life.deputy_lags) {
		wake_deputy(g);
		return;
	}
	if (!g->copy.stopped) {
		if (!pass_signal(g, SIGSTOP, INIT_TO_GROUP))
			return;
		g->copy.stops_for_deputy = true;
		streams_tell_deputy(g->streams, LINK_STOPPED, LINK_STOPPED_WITH_DEPUTY);
	}
	life.deputy_stop = id;
	life.must_confirm = true;
}

/* mosixd holds this back until the job's changes to files have arrived (daemon/copies/closes.h). */
static void confirm_stop(struct guest *g)
{
	Mosix__GuestSignal m = MOSIX__GUEST_SIGNAL__INIT;

	/* Nobody reports the stop of orphans. */
	if (!life.must_confirm ||
	    !(g->copy.stopped || life.status & INIT_ORPHANS || guest_job_has_ended(g)))
		return;
	life.must_confirm = false;
	m.has_job = m.has_gen = m.has_deputy_stop = true;
	m.job = g->copy.job;
	m.gen = g->copy.gen;
	m.deputy_stop = life.deputy_stop;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL_ACK, &m.base);
}

static void signal_process(struct guest *g, const Mosix__GuestSignal *m)
{
	if (!job_copy_is_running(&g->copy))
		return;
	if (m->seq == g->signal_seq + 1) {
		if (kills_signal(&g->copy, m->pid, (int)m->signal) == 0)
			thaw_to_end(g, (int)m->signal);
		g->signal_seq++;
	}
	if (m->seq <= g->signal_seq && !life.killed)
		send_ack(g, g->signal_seq, 0);
}

/*
 * Home resends all unacknowledged signals in order, so accept only the next number.
 *
 * SIGKILL is acknowledged only when init is gone. If home has to repeat it, init cannot pass it on,
 * so the guest kills all processes. If even that fails, mosixd ends the copy (daemon/copies/end.c).
 */
void guest_signal_from_home(struct guest *g, const Mosix__GuestSignal *m)
{
	const int reach = (m->group ? INIT_TO_GROUP : 0) | (m->all ? INIT_TO_ALL : 0);

	if (m->deputy_stop) {
		stop_with_deputy(g, m->deputy_stop);
		return;
	}
	if (m->pid) {
		signal_process(g, m);
		return;
	}
	if (m->signal == SIGKILL)
		GUEST_STEP(g, SIGKILL, .text = "The job was killed", .cause = CAUSE_ENDED);
	if (m->signal == SIGKILL && m->seq && m->seq <= g->signal_seq && g->copy.init &&
	    !job_copy_is_frozen(&g->copy)) {
		life.killed = true;
		(void)cgroup_kill(g->copy.cgroup, 0);
	}
	if (!m->seq)
		(void)pass_signal(g, (int)m->signal, reach);
	else if (m->seq == g->signal_seq + 1 && pass_signal(g, (int)m->signal, reach))
		g->signal_seq++;
	if (m->seq && m->seq <= g->signal_seq && !job_copy_is_frozen(&g->copy) &&
	    !(life.killed && g->copy.init))
		send_ack(g, g->signal_seq, 0);
}

/* ------------------------------------------------------------------------------- the end */

bool guest_job_has_ended(const struct guest *g)
{
	return !g->copy.init || life.main_ended;
}

Mosix__GuestExited *guest_job_exited(void)
{
	return life.exited.has_job ? &life.exited : NULL;
}

static bool is_part(const struct guest *g)
{
	return g->copy.spec->queue && g->copy.spec->queue->leader;
}

/* Returns what the user must know about the end of the job, or NULL. */
static char *list_warnings(const struct guest *g)
{
	const char *of_devices = device_stand_ins_take_warning(&g->copy.container);
	const struct {
		bool applies;
		const char *text;
	} warnings[] = {
		{*life.loss.text && !is_part(g), life.loss.text},
		{*life.delivery.text, life.delivery.text},
		{of_devices, of_devices},
		{memory_use_has_lost_process(g->copy.cgroup),
		 "the kernel has killed a process of the job for lack of memory; -m reserves some, "
		 "unless the node limits its users; a queued job may get no more than its -m"},
		{life.end.killed_others && !is_part(g),
		 "the program has left processes running, which were killed; "
		 "--wait-all waits for them"},
		{life.end.other_pid, "the program did not have the PID of mosix-run, because "
				     "kernel.pid_max is too low where it started"},
	};
	static char text[ERR_MAX];
	size_t len = 0;

	for (size_t i = 0; i < ARRAY_SIZE(warnings) && len < sizeof(text); i++)
		if (warnings[i].applies)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s",
						len ? "; also, " : "", warnings[i].text);
	return len ? text : NULL;
}

/* Home would take the `text` of a detached job for the reason of its failure. */
static void add_notices(const struct guest *g, Mosix__GuestExited *m)
{
	const char *warnings = m->lost ? NULL : list_warnings(g);

	if (warnings)
		daemon_keep_notice(g->daemon, warnings);
	m->n_notices = daemon_kept_notices(g->daemon, &m->notices);
}

/*
 * The job's processes have closed their files, so home has answered all of their writes. A part
 * always ends by a kill, and home gives its loss to its job (daemon/queue/parts.h).
 */
static void check_lost_writes(const struct guest *g)
{
	struct err e;

	if ((life.status && !is_part(g)) || !life.main_ended || !lost_writes_find(g->copy.job, &e))
		return;
	life.status = W_EXITCODE(LOST_WRITES_STATUS, 0);
	err_set(&life.loss, 0, "%s; the job has not noticed that, so its status is %d instead of 0",
		e.text, LOST_WRITES_STATUS);
}

static Mosix__GuestExited *describe_end(const struct guest *g)
{
	Mosix__GuestExited *m = &life.exited;

	check_lost_writes(g);
	mosix__guest_exited__init(m);
	m->has_job = m->has_gen = m->has_status = m->has_lost = true;
	m->has_cpu_usec = m->has_max_rss = true;
	m->job = g->copy.job;
	m->gen = g->copy.gen;
	m->status = life.status;
	m->lost = !life.main_ended;
	if (m->lost && streams_is_skipping(g->streams))
		m->text = (char *)"its input is shorter than before the checkpoint; give "
				  "it the same input again";
	else if (m->lost && memory_use_was_chosen_by_oomd(g->copy.cgroup))
		m->text = (char *)"systemd-oomd killed it, because its node ran out of memory; "
				  "give it "
				  "a larger node, or declare its size with -q and -m";
	else if (m->lost)
		m->text = (char *)"the job's first process was killed, and all others with it";
	else if (!g->copy.spec->detach)
		m->text = list_warnings(g);
	else if (is_part(g) && *life.loss.text)
		m->text = life.loss.text;
	if (g->copy.spec->detach)
		add_notices(g, m);
	if (cgroup_cpu_usec(g->copy.cgroup, &m->cpu_usec) < 0)
		m->cpu_usec = 0;
	m->max_rss = stats_max_rss(g->stats);
	m->has_last_pid = true;
	m->last_pid = (uint32_t)life.end.last_pid;
	return m;
}

static void send_exited(struct guest *g, const struct guest_event *ev)
{
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_EXITED, &describe_end(g)->base);
}

/* A process that survives the kill stays frozen, and mosixd kills it again. */
static void end_parked(struct guest *g, const struct guest_event *ev)
{
	Mosix__GuestExited *m = describe_end(g);

	m->parking = g->copy.parking;
	m->parking->has_left_in_shm = true;
	m->parking->left_in_shm = shm_delivery_is_due(&g->copy.container, g->copy.spec);
	m->text = (char *)"its home could not record that it was parked";
	streams_link_down(g->streams);
	(void)guest_kill_all(g);
	network_end(g->network);
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_EXITED, &m->base);
}

static void finish_delivery(struct guest *g, int started)
{
	ev_io_stop(event_loop, &life.delivery_io);
	shm_delivery_finish(started, &life.delivery);
	if (*life.delivery.text)
		log_warn("Job %s: %s", jobid_str(g->copy.job).s, life.delivery.text);
}

static void on_delivered(struct ev_loop *loop, ev_io *w, int revents)
{
	finish_delivery(w->data, w->fd);
}

static void start_delivery(struct guest *g)
{
	const struct job_copy *c = &g->copy;
	char tree[JOB_TREE_MAX];
	int started;

	/* A recovery gives the job these files from its checkpoint, and it delivers them later. */
	if ((!life.main_ended && c->spec->recover) || !shm_delivery_is_due(&c->container, c->spec))
		return;
	started = shm_delivery_start(&c->container, c->spec, job_copy_find_tree(c, tree));
	if (started < 0)
		finish_delivery(g, started);
	else
		watch_io(&life.delivery_io, started, EV_READ);
}

void guest_job_quit(struct guest *g)
{
	const Mosix__GuestState state = job_copy_state(&g->copy);

	(void)guest_kill_all(g);
	/* In the other states, the job has not run here or may go on elsewhere. */
	if (state != MOSIX__GUEST_STATE__GUEST_RUNNING &&
	    state != MOSIX__GUEST_STATE__GUEST_DUMPING)
		return;
	if (!life.init_exited)
		start_delivery(g);
	if (ev_is_active(&life.delivery_io))
		finish_delivery(g, life.delivery_io.fd);
	if (*life.delivery.text)
		daemon_tell_user(g->daemon, "%s", life.delivery.text);
}

void guest_job_before_wait(struct guest *g)
{
	tell_stop(g);
	confirm_stop(g);
	if (job_copy_state(&g->copy) != MOSIX__GUEST_STATE__GUEST_RUNNING || g->copy.init)
		return;
	if (!life.init_exited) {
		/* When init died, the kernel killed all other processes of the job. */
		guest_job_read_state(g);
		if (life.killed && !life.main_ended)
			on_main_status(g, SIGKILL);
		tell_offsets(g);
		/* Only a mosix-run that proposes PIDs knows these messages. */
		if (g->copy.spec->pids)
			streams_return_keys(g->streams);
		relayed_files_end(g->relayed);
		lent_pipes_end();
		streams_end(g->streams);
		network_end(g->network);
		start_delivery(g);
		life.init_exited = true;
	}
	if (streams_is_finished(g->streams) && carried_is_finished(g->carried) &&
	    !ev_is_active(&life.delivery_io) && (life.killed || system_log_is_idle()))
		GUEST_STEP(g, EXITED);
}

/* Returns -ETIMEDOUT if some process has got SIGKILL but does not die. */
static int kill_and_reap(struct guest *g)
{
	const int64_t deadline = clock_ms() + JOB_KILL_MS;

	/* In this order, so that no process lives to see its call fail. */
	if (relayed_files_exist(g->relayed) || served_proc_is_attached())
		(void)cgroup_kill(g->copy.cgroup, 0);
	of_home_end();
	relayed_files_end(g->relayed);
	output_barrier_end(g->barrier);
	do {
		const int r = cgroup_kill(g->copy.cgroup, REAP_MS);
		const bool empty = r == 0 || r == -ENOENT;

		if (!empty && r != -ETIMEDOUT)
			return r;
		if (empty && (!g->copy.init || waitpid(g->copy.init, NULL, WNOHANG) != 0))
			return 0;
		children_reap(g->copy.init, 0);
		children_wait(empty ? REAP_MS : 0);
	} while (clock_ms() < deadline);
	return -ETIMEDOUT;
}

bool guest_kill_all(struct guest *g)
{
	int r;

	if (job_copy_is_borrowed(&g->copy)) {
		(void)pidfd_send_signal(life.init_fd, SIGKILL, NULL, 0);
		guest_job_unwatch(g);
		g->copy.init = 0;
		return true;
	}
	r = kill_and_reap(g);
	if (r < 0) {
		log_err("Job %s: cannot kill all of its processes: %s", jobid_str(g->copy.job).s,
			strerror(-r));
		return r == -ETIMEDOUT;
	}
	guest_job_unwatch(g);
	g->copy.init = 0;
	/* If our report gets lost, the cgroup shows mosixd that the program has run. */
	if (life.has_begun && job_copy_state(&g->copy) == MOSIX__GUEST_STATE__GUEST_STARTING)
		return true;
	r = cgroup_remove(g->copy.cgroup);
	if (r < 0)
		log_warn("Job %s: cannot remove its control group: %s", jobid_str(g->copy.job).s,
			 strerror(-r));
	return true;
}

guest_action_fn *const guest_job_actions[GUEST_ACTIONS] = {
	[GUEST_DO_SEND_STARTED] = send_started,
	[GUEST_DO_SEND_EXITED] = send_exited,
	[GUEST_DO_PARK] = end_parked,
};

void guest_job_init(struct guest *g)
{
	ev_io_init(&life.error_io, on_init_error, -1, 0);
	ev_io_init(&life.init_io, on_init_exit, -1, 0);
	ev_io_init(&life.watch_io, on_state_file, -1, 0);
	ev_timer_init(&life.events_taken, on_events_taken, 0, 0);
	ev_io_init(&life.delivery_io, on_delivered, -1, 0);
	life.delivery_io.data = g;
	life.error_io.data = life.init_io.data = life.watch_io.data = g;
}
