/* SPDX-License-Identifier: GPL-2.0-or-later */
/* main() of mosix-relay (relay.h). */
#include <argp.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/log.h"
#include "common/rights/confine.h"
#include "common/version.h"
#include "relay/privileged.h"
#include "relay/relay.h"

#define LISTENER_FD 3
#define DAEMON_SECONDS 5.0 /* for the daemon that started us to connect */

static const struct argp argp = {
	.doc = "Carries the packets of MOSIX jobs that have their own network. Started by mosixd, "
	       "not by hand. Descriptor 3 is the listening socket /run/mosix/relay.sock.",
};

void relay_exit_if_idle(struct relay *r)
{
	if (!r->daemon && !r->routes)
		_exit(0);
}

static void on_daemon_overdue(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	relay_exit_if_idle(w->data);
}

const char *argp_program_version = "mosix-relay " MOSIX_VERSION;

int main(int argc, char **argv)
{
	static struct relay r;
	struct ev_timer overdue;
	int error;

	argp_parse(&argp, argc, argv, 0, NULL, NULL);
	signal(SIGPIPE, SIG_IGN);
	r.loop = ev_loop_new(EVFLAG_AUTO);
	if (!r.loop || fd_set_nonblock(LISTENER_FD, true) < 0) {
		log_err("mosix-relay: only mosixd starts this program");
		return 1;
	}
	error = privileged_start();
	if (error == 0)
		error = confine_as_helper(0, CALLS_OF_RELAY);
	if (error < 0) {
		log_err("mosix-relay: cannot give up the privileges of root: %s", strerror(-error));
		return 1;
	}
	ev_io_set(&r.gateway, -1, EV_READ);
	wires_init(&r);
	routes_init(&r);
	usage_init(&r);
	local_listen(&r, LISTENER_FD);
	ev_timer_init(&overdue, on_daemon_overdue, DAEMON_SECONDS, 0.0);
	overdue.data = &r;
	ev_timer_start(r.loop, &overdue);
	ev_run(r.loop, 0);
	return 1;
}
