/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosixd, the node daemon: parses the options, refuses to start twice or on a kernel that
 * is too old, and runs the event loop. SIGHUP reloads the configuration, and SIGPWR makes the node
 * leave the cluster. With --reload or --shut-down it only calls the running daemon. lifecycle.c
 * sets up the daemon's parts.
 */
#include <argp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/rights/confine.h"
#include "common/version.h"
#include "daemon/base/closer.h"
#include "daemon/base/instance.h"
#include "daemon/base/service_manager.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/node_info.h"
#include "daemon/home/ended/survivors.h"
#include "daemon/lifecycle.h"
#include "daemon/mfs/mfs.h"
#include "daemon/reload_command.h"
#include "daemon/shutdown.h"

const char *argp_program_version = "mosixd " MOSIX_VERSION;

struct arguments {
	const char *config_path;
	int (*command)(struct err *e); /* for the running daemon, or NULL */
};

static const struct argp_option options[] = {
	{"config", 'c', "FILE", 0, "Read FILE instead of " CONF_FILE, 0},
	{"reload", 'r', NULL, 0,
	 "Have the running mosixd read its configuration again, and fail if it refuses", 0},
	{"shut-down", 's', NULL, 0,
	 "Have it move, save or end all jobs, because the machine goes down", 0},
	{0},
};

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	struct arguments *a = state->input;

	switch (key) {
	case 'c':
		a->config_path = arg;
		return 0;
	case 'r':
		a->command = reload_request;
		return 0;
	case 's':
		a->command = shutdown_request;
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

static const struct argp argp = {
	.options = options,
	.parser = parse_option,
	.doc = "The node daemon of MOSIX. Started by the service manager.",
};

static void on_stop(struct ev_loop *loop, struct ev_signal *w, int revents)
{
	ev_break(loop, EVBREAK_ALL);
}

static void on_reload(struct ev_loop *loop, struct ev_signal *w, int revents)
{
	struct err e;

	/* mosixd_reload() logs any failure. */
	(void)mosixd_reload(w->data, &e);
}

static void on_leave(struct ev_loop *loop, struct ev_signal *w, int revents)
{
	gossip_io_leave(w->data);
	mfs_leave(w->data);
}

static void watch_signals(struct mosixd *d)
{
	static struct ev_signal term, intr, hup, pwr;

	signal(SIGPIPE, SIG_IGN);
	ev_signal_init(&term, on_stop, SIGTERM);
	ev_signal_init(&intr, on_stop, SIGINT);
	ev_signal_init(&hup, on_reload, SIGHUP);
	/* SIGPWR means that the machine shuts down or an administrator takes the node out. */
	ev_signal_init(&pwr, on_leave, SIGPWR);
	hup.data = pwr.data = d;
	ev_signal_start(d->loop, &term);
	ev_signal_start(d->loop, &intr);
	ev_signal_start(d->loop, &hup);
	ev_signal_start(d->loop, &pwr);
}

/* Guests, criu and the file service inherit the rest, and need it among them. */
static int drop_capabilities(struct err *e)
{
	const uint64_t unused =
		CAP_BIT(CAP_SYS_MODULE) | CAP_BIT(CAP_SYS_RAWIO) | CAP_BIT(CAP_SYS_BOOT) |
		CAP_BIT(CAP_SYS_TIME) | CAP_BIT(CAP_SYS_PACCT) | CAP_BIT(CAP_SYS_TTY_CONFIG) |
		CAP_BIT(CAP_LINUX_IMMUTABLE) | CAP_BIT(CAP_NET_BROADCAST) |
		CAP_BIT(CAP_MAC_OVERRIDE) | CAP_BIT(CAP_MAC_ADMIN) | CAP_BIT(CAP_SYSLOG) |
		CAP_BIT(CAP_WAKE_ALARM) | CAP_BIT(CAP_BLOCK_SUSPEND) | CAP_BIT(CAP_AUDIT_READ) |
		CAP_BIT(CAP_PERFMON) | CAP_BIT(CAP_BPF);
	const int r = confine_capabilities(~unused);

	return r < 0 ? err_sys(e, r, "Cannot give up the capabilities that MOSIX does not use") : 0;
}

static int check_machine(struct mosixd *d, struct err *e)
{
	struct utsname u;
	int r;

	r = instance_lock(&d->was_running, e);
	if (r < 0)
		return r;
	if (uname(&u) < 0)
		return err_set(e, -1, "Cannot ask the kernel for its version");
	return node_info_check_kernel(u.release, e);
}

static int run_daemon(struct mosixd *d)
{
	struct err e;
	bool restart;

	if (drop_capabilities(&e) < 0 || check_machine(d, &e) < 0 || mosixd_new(d, &e) < 0) {
		log_err("%s", e.text);
		/*
		 * Put the reason into the status: systemctl status shows no log lines from before
		 * the last attempt.
		 */
		notify_status(e.text);
		return EXIT_FAILURE;
	}
	watch_signals(d);
	log_info("MOSIX %s: node %u; %u in the map", MOSIX_VERSION, d->config.self,
		 d->config.map.count);
	notify_ready();
	ev_run(d->loop, 0);
	notify_stopping();
	log_info("mosixd is exiting; jobs and guests keep running");
	if (d->admin.goes_down)
		survivors_prepare(d);
	restart = d->must_restart;
	mosixd_free(d);
	return restart ? EXIT_FAILURE : EXIT_SUCCESS;
}

static int run_command(int (*command)(struct err *e))
{
	struct err e;

	if (command(&e) >= 0)
		return EXIT_SUCCESS;
	fprintf(stderr, "mosixd: %s\n", e.text);
	return EXIT_FAILURE;
}

int main(int argc, char **argv)
{
	struct arguments a = {.config_path = CONF_FILE};
	static struct mosixd d;

	argp_parse(&argp, argc, argv, 0, NULL, &a);
	if (a.command)
		return run_command(a.command);
	/* Jobs must reach the folders that our helpers make, and criu compares their modes. */
	umask(022);
	/* While the journal hangs, we and our helpers drop lines instead of waiting. */
	if (socket_get_int(STDERR_FILENO, SOL_SOCKET, SO_TYPE) >= 0)
		(void)fd_set_nonblock(STDERR_FILENO, true);
	d.config_path = a.config_path;
	/* Avoid libev's default loop: it reaps every child, and the daemon reaps its own. */
	d.loop = ev_loop_new(EVFLAG_AUTO);
	if (!d.loop) {
		log_err("Cannot make an event loop");
		return EXIT_FAILURE;
	}
	closer_start(d.loop);
	return run_daemon(&d);
}
