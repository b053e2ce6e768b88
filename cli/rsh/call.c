/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The client's side of wire.h; see call.h. */
#include "cli/rsh/call.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/rsh/pump.h"
#include "cli/rsh/wire.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/net/handshake.h"

#define DIAL_MS 25
/* Dials measure the wait, because the clock runs on while the job is frozen. */
#define DIALS_MAX (120000 / DIAL_MS)
#define LOSS_SECONDS 2

/* ------------------------------------------------------------------ finding the server */

static struct chan *dial(struct in_addr address, uint16_t port, const struct rsh_secret *secret)
{
	const struct sockaddr_in to = {AF_INET, htons(port), address, {0}};
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct chan *c = NULL;

	if (fd >= 0 &&
	    (connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 || errno == EINPROGRESS))
		(void)rsh_chan_new(&c, steal_fd(&fd), false, secret, address);
	return c;
}

/* Returns the first of @tries that our server answers before @until_ms, or NULL. */
static struct chan *await_answer(struct chan *tries[RSH_CANDIDATES], int64_t until_ms)
{
	for (int64_t left; (left = until_ms - clock_ms()) > 0;) {
		struct pollfd fds[RSH_CANDIDATES];

		for (size_t i = 0; i < RSH_CANDIDATES; i++)
			fds[i] = tries[i] ? (struct pollfd){chan_fd(tries[i]),
							    chan_events(tries[i]), 0}
					  : (struct pollfd){.fd = -1};
		(void)poll(fds, RSH_CANDIDATES, (int)left);
		for (size_t i = 0; i < RSH_CANDIDATES; i++) {
			struct chan_frame f;
			const int r = fds[i].revents ? chan_recv(tries[i], &f, 0) : -ETIMEDOUT;

			if (r > 0 && f.type == RSH_READY)
				return steal_ptr(tries[i]);
			/* TCP's own timeout has the same number, but leaves no events. */
			if (tries[i] && (r != -ETIMEDOUT || !chan_events(tries[i])))
				tries[i] = chan_free(tries[i]);
		}
	}
	return NULL;
}

/* A stranger on one port may never answer, so no try waits for the end of another. */
static struct chan *find_server(struct in_addr address, const struct rsh_secret *secret)
{
	struct chan *tries[RSH_CANDIDATES] = {0}, *found = NULL;

	for (size_t n = 0; !found && n < DIALS_MAX; n++) {
		const size_t i = n % RSH_CANDIDATES;

		if (!tries[i])
			tries[i] = dial(address, secret->ports[i], secret);
		found = await_answer(tries, clock_ms() + DIAL_MS);
	}
	for (size_t i = 0; i < RSH_CANDIDATES; i++)
		chan_free(tries[i]);
	return found;
}

/* ------------------------------------------------------------------ the command */

static int send_request(struct chan *c, char **argv, bool spreads_signals, struct err *e)
{
	char directory[PATH_MAX];
	struct rsh_request request = {.umask = umask(0),
				      .spreads_signals = spreads_signals,
				      .directory = directory,
				      .argv = argv,
				      .environment = environ};
	struct packer p = {0};
	int r;

	if (!getcwd(directory, sizeof(directory)))
		return err_sys(e, -errno, "cannot find the current directory");
	for (unsigned int i = 0; i < ARRAY_SIZE(request.limits); i++)
		(void)getrlimit(i, &request.limits[i]);
	rsh_request_pack(&p, &request);
	r = p.failed ? -ENOMEM : chan_send(c, RSH_REQUEST, p.data, p.len, -1);
	free(p.data);
	return r < 0 ? err_sys(e, r, "cannot send the command and its environment") : 0;
}

/* Returns a signalfd. A signal that our caller ignores, as nohup does, stays ignored. */
static int catch_signals(void)
{
	static const int passed[] = {SIGHUP,  SIGINT,  SIGQUIT, SIGTERM,
				     SIGUSR1, SIGUSR2, SIGURG,  SIGXCPU};
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_SIZE(passed); i++) {
		struct sigaction now;

		if (sigaction(passed[i], NULL, &now) == 0 && now.sa_handler != SIG_IGN)
			sigaddset(&set, passed[i]);
	}
	(void)signal(SIGPIPE, SIG_IGN);
	(void)sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* Returns the command's wait status, or the negative errno that has ended the channel. */
static int await_end(struct chan *c, struct pump *p, int signals)
{
	int status = -1;

	while (status < 0 || !pump_has_ended_output(p)) {
		struct signalfd_siginfo info;
		uint8_t number;
		struct chan_frame f;
		const int r = pump_step(p, signals, &f);

		if (r < 0)
			return r;
		if (r > 0 && f.type == RSH_EXIT && f.len == 4)
			status = le_get16(f.body);
		if (read(signals, &info, sizeof(info)) != sizeof(info))
			continue;
		/* Only we are left to take it, with output that nobody reads. */
		if (status >= 0)
			return (int)info.ssi_signo;
		number = (uint8_t)info.ssi_signo;
		(void)chan_send(c, RSH_SIGNAL, &number, 1, -1);
	}
	return status;
}

int call_part(struct in_addr address, char **argv, bool spreads_signals, struct err *e)
{
	_cleanup_(chan_freep) struct chan *c = NULL;
	_cleanup_(pump_freep) struct pump *p = NULL;
	_cleanup_fd_ int signals = -1;
	struct rsh_secret secret;
	int fds[PUMP_STREAMS];
	int r = rsh_secret_load(&secret, e);

	if (r < 0)
		return r;
	(void)signal(SIGCHLD, SIG_IGN);
	handshake_fork_helpers();
	c = find_server(address, &secret);
	(void)signal(SIGCHLD, SIG_DFL); /* LeakSanitizer waits for a child */
	if (!c)
		return err_set(e, -ETIMEDOUT,
			       "the job's part does not answer; let the firewalls pass the TCP "
			       "ports %d to %d between the nodes",
			       RSH_PORT_FIRST, RSH_PORT_LAST);
	for (int i = 0; i < PUMP_STREAMS; i++) {
		fds[i] = fcntl(i, F_DUPFD_CLOEXEC, 0);
		r = fds[i] < 0 ? -errno : r;
	}
	p = pump_new(c, fds, false);
	signals = catch_signals();
	if (r < 0 || !p || signals < 0)
		return err_sys(e, r < 0 ? r : -errno, "cannot stand in for the command");
	r = send_request(c, argv, spreads_signals, e);
	if (r < 0)
		return r;
	r = await_end(c, p, signals);
	if (r < 0) {
		/* If the part has died, home should end the job as lost before our caller fails. */
		sleep(LOSS_SECONDS);
		return err_sys(e, r, "lost the connection to the job's part");
	}
	return pump_error(p) ? err_sys(e, pump_error(p), "cannot pass the input or output on") : r;
}
