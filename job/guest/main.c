/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-guest (guest.h): prepares the process, runs the event loop, and kills what is
 * left of the copy at the end.
 */
#include <argp.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/ioprio.h>
#include <linux/keyctl.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/version.h"
#include "job/guest/children.h"
#include "job/guest/guest.h"

static const struct argp argp = {
	.doc = "Holds one copy of a MOSIX job. Started by mosixd, not by hand. Descriptor 3 is the "
	       "connection to mosixd, which assigns the job; until then the process is called "
	       "mosix-spare.",
};

void guest_io(struct guest *g, ev_io *io, int fd, int events)
{
	bool wanted = fd >= 0 && events;

	if (ev_is_active(io) && wanted && io->fd == fd &&
	    (io->events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(g->loop, io);
	if (!wanted)
		return;
	ev_io_set(io, fd, events);
	ev_io_start(g->loop, io);
}

void guest_poll(struct guest *g, ev_io *io, int fd, short events)
{
	guest_io(g, io, fd, (events & POLLIN ? EV_READ : 0) | (events & POLLOUT ? EV_WRITE : 0));
}

void guest_close(struct guest *g, ev_io *io, int *fd)
{
	ev_io_stop(g->loop, io);
	*fd = fd_close(*fd);
}

/* Runs before the loop waits, and does the work that the last events made possible. */
static void before_wait(struct ev_loop *loop, ev_prepare *w, int revents)
{
	struct guest *g = w->data;

	children_reap(g->init, g->store.pid);
	guest_job_before_wait(g);
	guest_streams_before_wait(g);
	guest_daemon_before_wait(g);
	if (g->quit)
		ev_break(loop, EVBREAK_ALL);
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
	_cleanup_free_ char *nr_open = NULL;
	rlim_t files = 0;

	if (file_read_at(AT_FDCWD, "/proc/sys/fs/nr_open", 64, &nr_open, NULL) >= 0)
		files = strtoul(nr_open, NULL, 10);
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

static int setup_guest(struct guest *g, struct err *e)
{
	int r;

	(void)prctl(PR_SET_NAME, "mosix-spare");
	survive_signals();
	reset_service_settings();
	raise_hard_limits();
	/* If the OOM killer picked the guest, the whole job would die. */
	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "-900");
	r = container_unshare_mounts(e);
	if (r < 0)
		return r;
	g->loop = ev_loop_new(EVFLAG_AUTO);
	if (!g->loop)
		return err_set(e, -ENOMEM, "cannot create an event loop");
	r = children_init(g->loop);
	if (r < 0)
		return err_sys(e, r, "cannot become a subreaper");
	r = endpoint_new(&g->ep, ENDPOINT_GUEST);
	if (r < 0)
		return err_sys(e, r, "cannot create the job link");
	stdio_init(&g->stdio);
	guest_job_init(g);
	guest_streams_init(g);
	guest_move_init(g);
	guest_sockets_init(g);
	guest_late_init(g);
	guest_store_init(g);
	guest_network_init(g);
	ev_prepare_init(&g->prepare, before_wait);
	g->prepare.data = g;
	ev_prepare_start(g->loop, &g->prepare);
	r = guest_daemon_init(g);
	return r < 0 ? err_sys(e, r, "descriptor 3 is not a connection to mosixd") : 0;
}

const char *argp_program_version = "mosix-guest " MOSIX_VERSION;

int main(int argc, char **argv)
{
	static struct guest g = {.init_fd = -1, .error_fd = -1, .watch_fd = -1, .mounts_fd = -1};
	struct err e;

	argp_parse(&argp, argc, argv, 0, NULL, NULL);
	if (setup_guest(&g, &e) < 0) {
		log_err("mosix-guest: %s", e.text);
		return 1;
	}
	ev_run(g.loop, 0);

	guest_store_cancel(&g);
	if (g.job)
		guest_kill_all(&g);
	guest_network_end(&g);
	keeper_stop(&g.lease.keeper);
	return 0;
}
