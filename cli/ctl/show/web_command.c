/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl web: listens on 127.0.0.1, prints the address, and serves the page until a signal. */
#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/random.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/job_fields.h"
#include "cli/ctl/show/commands.h"
#include "cli/web/server.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"

/* Returns the socket or a negative errno. Replaces a *@port of 0 by a free one. */
static int listen_on_loopback(uint16_t *port)
{
	struct sockaddr_in a = {
		.sin_family = AF_INET,
		.sin_port = htons(*port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof(a);

	if (fd < 0 || socket_set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1) < 0 ||
	    bind(fd, (struct sockaddr *)&a, len) < 0 || listen(fd, SOMAXCONN) < 0 ||
	    getsockname(fd, (struct sockaddr *)&a, &len) < 0)
		return -errno;
	*port = ntohs(a.sin_port);
	return steal_fd(&fd);
}

/*
 * Browsers try ::1 first for "localhost", so another user who listened there would get the token.
 * Returns a socket that holds the port and refuses connections, or a negative errno.
 */
static int hold_ipv6_port(uint16_t port)
{
	const struct sockaddr_in6 a = {
		.sin6_family = AF_INET6,
		.sin6_port = htons(port),
		.sin6_addr = IN6ADDR_LOOPBACK_INIT,
	};
	_cleanup_fd_ int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || bind(fd, (const struct sockaddr *)&a, sizeof(a)) < 0)
		return -errno;
	return steal_fd(&fd);
}

static void site_done(struct web_site *site)
{
	free(site->session);
}

static int site_init(struct web_site *site, struct err *e)
{
	uint64_t secret[2];
	char user[64];

	if (access(MOSIX_WEBDIR "/index.html", R_OK) < 0)
		return err_sys(e, -errno, "the page is not installed in %s", MOSIX_WEBDIR);
	/* By its name, an upgraded mosixctl serves the upgraded page. */
	if (!realpath("/proc/self/exe", site->mosixctl))
		return err_sys(e, -errno, "cannot find the program mosixctl");
	if (getrandom(secret, sizeof(secret), 0) != sizeof(secret))
		return err_sys(e, -EIO, "cannot make a token");
	snprintf(site->token, sizeof(site->token), "%016" PRIx64 "%016" PRIx64, secret[0],
		 secret[1]);
	user_name(geteuid(), user, sizeof(user));
	site->session = ctl_json_text(
		json_pack("{s:o, s:b}", "user", ctl_json_str(user), "root", geteuid() == 0));
	return site->session ? 0 : err_sys(e, -ENOMEM, "cannot start the server");
}

static int print_address(const struct ctl *ctl, const char *token, uint16_t port)
{
	struct utsname machine;
	char url[80];

	snprintf(url, sizeof(url), "http://127.0.0.1:%u/%s/", port, token);
	if (!ctl->json)
		puts(url);
	else if (ctl_json_print(json_pack("{s:s, s:i}", "url", url, "port", port)))
		return CTL_FAILED;
	if (fflush(stdout))
		return CTL_FAILED;
	if (!ctl->json && !ctl->quiet && uname(&machine) == 0)
		fprintf(stderr,
			"Paste this address into a browser. Keep it secret: it controls your "
			"jobs.\n"
			"On another computer, first run:\n"
			"  ssh -CN -o ExitOnForwardFailure=yes -L 127.0.0.1:%u:127.0.0.1:%u %s\n"
			"Ctrl-C ends the server.\n",
			port, port, machine.nodename);
	return CTL_OK;
}

static int serve(const struct ctl *ctl, struct web_site *site, uint16_t port)
{
	_cleanup_fd_ int listener = listen_on_loopback(&port);
	_cleanup_fd_ int holder = hold_ipv6_port(port);
	struct MHD_Daemon *server;
	int r, received;
	sigset_t ends;

	if (listener < 0 || holder == -EADDRINUSE)
		return ctl_error("cannot listen on port %u: %s; choose another with --port", port,
				 strerror(listener < 0 ? -listener : EADDRINUSE));
	/* The server's threads inherit the mask. They wait for their children. */
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&ends);
	sigaddset(&ends, SIGINT);
	sigaddset(&ends, SIGTERM);
	sigprocmask(SIG_BLOCK, &ends, NULL);
	server = web_server_start(steal_fd(&listener), site);
	if (!server)
		return ctl_error(
			"cannot start the server: there are too few threads or descriptors");
	r = print_address(ctl, site->token, port);
	if (!r)
		sigwait(&ends, &received);
	web_server_stop(server);
	return r;
}

int ctl_web(struct ctl *ctl)
{
	const int64_t port = ctl->port ? number_parse(ctl->port, 0, UINT16_MAX) : 0;
	_cleanup_(site_done) struct web_site site = {0};
	struct err e;
	int r;

	if (ctl->argc)
		return ctl_usage("web takes no argument; --port chooses the port");
	if (port < 0)
		return ctl_usage("'%s' is not a port: use a number up to 65535", ctl->port);
	r = ctl_connect(ctl);
	if (r)
		return r;
	ctl->chan = chan_free(ctl->chan);
	if (site_init(&site, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	return serve(ctl, &site, (uint16_t)port);
}
