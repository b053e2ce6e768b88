/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-guest (guest.h): prepares the process, runs the event loop, and kills what is
 * left of the copy at the end.
 */
#include <argp.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/ioprio.h>
#include <linux/keyctl.h>

#include "common/array.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/version.h"
#include "job/guest/carried/travel.h"
#include "job/guest/children.h"
#include "job/guest/guest.h"
#include "job/guest/proc/served.h"
#include "job/guest/standby.h"

#define DAEMON_FD 3

static const struct argp argp = {
	.doc = "Holds one copy of a MOSIX job. Started by mosixd, not by hand. Descriptor 3 is the "
	       "connection to mosixd, which assigns the job; until then the process is called "
	       "mosix-spare.",
};

static void serve_sockets(const struct guest *g)
{
	if (!lane_epoch(streams_lane(g->streams)) || !job_copy_is_running(&g->copy))
		return;
	carried_serve(g->carried, FLOW_AS_USUAL);
	tether_serve_sockets(g->tether);
}

/* Runs before the loop waits, and does the work that the last events made possible. */
static void before_wait(struct ev_loop *loop, ev_prepare *w, int revents)
{
	struct guest *g = w->data;

	children_reap(g->copy.init, store_process_pid(g->store));
	output_barrier_give_turns(g->barrier);
	serve_sockets(g);
	guest_job_before_wait(g);
	streams_take_messages(g->streams);
	tether_before_wait(g->tether);
	relayed_files_before_wait(g->relayed);
	output_barrier_before_wait(g->barrier, guest_source_is_freezing());
	streams_before_wait(g->streams);
	carried_watch(g->carried);
	family_socket_before_wait(g->family_socket);
	if (!daemon_before_wait(g->daemon))
		ev_break(loop, EVBREAK_ALL);
	else if (g->copy.init)
		standby_start();
}

/* Makes again what has died with the last guest. Inspectors start again by themselves. */
static void take_over(void *arg)
{
	struct guest *g = arg;
	int r = children_init(event_loop);

	(void)prctl(PR_SET_NAME, "mosix-guest");
	if (r == 0)
		r = tether_take_over(g->tether);
	if (r == 0)
		r = served_proc_take_over();
	if (r < 0) {
		log_err("Job %s: mosix-standby cannot replace its guest: %s",
			jobid_str(g->copy.job).s, strerror(-r));
		_exit(1);
	}
	log_warn("Job %s: its guest process was killed, and mosix-standby has replaced it",
		 jobid_str(g->copy.job).s);
	g->is_successor = true;
	guest_announce_successor(g);
	guest_job_end_boost(g);
	guest_source_take_over(g);
}

static void do_nothing(int sig)
{
}

/*
 * Keeps the job alive when mosixd's unit stops or the terminal goes away; only a message from the
 * daemon ends it. Uses an empty handler, because criu would inherit SIG_IGN and needs SIGTERM.
 */
static void survive_signals(void)
{
	static const int survived[] = {SIGPIPE, SIGHUP, SIGINT, SIGTERM, SIGQUIT, SIGTSTP, SIGTTOU};

	struct sigaction sa = {.sa_handler = do_nothing, .sa_flags = SA_RESTART};

	for (size_t i = 0; i < ARRAY_SIZE(survived); i++)
		sigaction(survived[i], &sa, NULL);
}

/*
 * A restored job sets its hard limits again but may not raise them, so it must inherit higher ones
 * from the guest.
 */
static void raise_hard_limits(void)
{
	uint64_t files = 0;

	(void)file_read_number(AT_FDCWD, "/proc/sys/fs/nr_open", 10, &files);
	for (unsigned int i = 0; i < RLIM_NLIMITS; i++) {
		__rlimit_resource_t resource = (__rlimit_resource_t)i;
		struct rlimit l;

		if (getrlimit(resource, &l) < 0)
			continue;
		l.rlim_max = i == RLIMIT_NOFILE && files ? files : RLIM_INFINITY;
		(void)setrlimit(resource, &l); /* fails on a confined node */
	}
}

/*
 * Resets what the administrator has set for mosixd's service, and leaves its session keyring: the
 * job must inherit neither.
 */
static void reset_service_settings(void)
{
	const struct sched_param normal = {0};

	(void)personality(PER_LINUX);
	(void)sched_setscheduler(0, SCHED_OTHER, &normal);
	(void)setpriority(PRIO_PROCESS, 0, 0);
	(void)syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, 0,
		      IOPRIO_PRIO_VALUE(IOPRIO_CLASS_NONE, 0));
	(void)prctl(PR_SET_TIMERSLACK, 50000); /* Linux's default */
	(void)file_write_at(AT_FDCWD, "/proc/self/coredump_filter", "0x33");
	(void)syscall(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, NULL);
}

static void on_signal(void *g, int sig, bool group)
{
	if (sig == SIGCONT && !guest_takes_continue(g))
		return;
	guest_report_signal(g, sig);
	(void)guest_signal(g, sig, group);
}

static void on_interrupt_key(void *g)
{
	guest_report_signal(g, SIGINT);
}

static void on_ground(void *g, bool foreground)
{
	guest_set_foreground(g, foreground);
}

static void on_result(void *arg, int64_t result)
{
	const struct guest *g = arg;

	tether_on_result(g->tether, result);
}

static void on_file_result(void *arg, int64_t result)
{
	const struct guest *g = arg;

	relayed_files_on_result(g->relayed, result);
}

static void on_lease_expired(void *g)
{
	GUEST_STEP(g, LEASE_LOST, .text = "The job's home does not answer");
}

/* The modules last as long as the process. Each of their _new() returns NULL without memory. */
static bool create_modules(struct guest *g)
{
	static const struct streams_handlers deputy = {on_signal,        on_ground,
						       on_result,        on_file_result,
						       guest_end_parent, on_interrupt_key};
	const struct job_copy *c = &g->copy;

	g->streams = streams_new(c, g->daemon, &deputy, g);
	if (!g->streams)
		return false;
	g->explain = explain_new(c, g->daemon, streams_stdio(g->streams));
	g->lease = lease_new(c, g->daemon, on_lease_expired, g);
	g->network = network_new(c, g->daemon);
	g->probes = probes_new(c);
	g->socket_names = socket_names_new(c);
	g->carried = carried_new(c, g->daemon, streams_lane(g->streams));
	g->travel = travel_new(&g->copy, g->carried, streams_lane(g->streams));
	g->tether = tether_new(&g->copy, g->daemon, g->streams, g->carried);
	g->relayed = relayed_files_new(c, g->streams, g->carried);
	g->barrier = output_barrier_new(c, g->daemon, g->streams, g->carried);
	g->kill_orders = kill_orders_new(c, g->daemon);
	g->stats = stats_new(c, g->daemon, g->probes, g->tether);
	g->store = store_process_new(c, mount_watch_home(g->mounts).ns, guest_save_stored, g);
	g->names = user_names_new(c, g->daemon);
	g->family_socket = family_socket_new(c, g->daemon);
	return g->explain && g->lease && g->network && g->probes && g->socket_names && g->stats &&
	       g->store && g->names && g->tether && g->kill_orders && g->family_socket &&
	       g->relayed && g->barrier && g->carried && g->travel;
}

static int setup_guest(struct guest *g, struct err *e)
{
	static ev_prepare prepare;
	int r;

	(void)prctl(PR_SET_NAME, "mosix-spare");
	survive_signals();
	reset_service_settings();
	raise_hard_limits();
	/* If the OOM killer picked the guest, its standby and the whole job would die. */
	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "-900");
	r = mount_watch_new(&g->mounts, &g->copy);
	if (r < 0)
		return err_sys(e, r, "cannot open this node's list of mounts");
	r = container_prepare(e);
	if (r < 0)
		return r;
	event_loop = ev_loop_new(EVFLAG_AUTO);
	if (!event_loop)
		return err_set(e, -ENOMEM, "cannot create an event loop");
	r = children_init(event_loop);
	if (r < 0)
		return err_sys(e, r, "cannot become a subreaper");
	r = daemon_new(&g->daemon, DAEMON_FD, &g->copy, &guest_daemon_handlers, g);
	if (r < 0)
		return err_sys(e, r, "descriptor 3 is not a connection to mosixd");
	if (!create_modules(g))
		return err_set(e, -ENOMEM, "out of memory");
	served_proc_prepare(&g->copy, g->daemon);
	guest_job_init(g);
	guest_source_init(g);
	guest_step_init();
	ev_prepare_init(&prepare, before_wait);
	prepare.data = g;
	ev_prepare_start(event_loop, &prepare);
	return 0;
}

const char *argp_program_version = "mosix-guest " MOSIX_VERSION;

int main(int argc, char **argv)
{
	static struct guest g = {.copy.proc = -1};
	struct err e;

	argp_parse(&argp, argc, argv, 0, NULL, NULL);
	if (setup_guest(&g, &e) < 0) {
		log_err("mosix-guest: %s", e.text);
		return 1;
	}
	standby_run_loop(take_over, &g);

	store_process_cancel(g.store);
	if (g.copy.job)
		guest_job_quit(&g);
	network_end(g.network);
	lease_end(g.lease);
	if (g.is_successor)
		_exit(0); /* exit handlers would look for the threads of the first guest */
	return 0;
}
