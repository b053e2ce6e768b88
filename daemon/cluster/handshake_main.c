/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-handshake (common/net/handshake.h). It has no key itself, and forks a child for
 * each connection. The file service and moves need it while mosixd is down, so it runs until a new
 * mosixd has replaced its socket.
 */
#include "common/net/handshake.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/rights/confine.h"
#include "common/version.h"
#include "daemon/cluster/confined_helper.h"

#define LOOK_MS 200

static ino_t find_socket(void)
{
	struct stat st;

	return stat(HANDSHAKE_SOCK, &st) < 0 ? 0 : st.st_ino;
}

static void serve_waiting(void)
{
	int sk;

	while ((sk = accept4(HELPER_LISTENER_FD, NULL, NULL, 0)) >= 0) {
		if (fork() == 0) {
			close(HELPER_DAEMON_FD);
			close(HELPER_LISTENER_FD);
			handshake_serve(sk);
			_exit(EXIT_SUCCESS);
		}
		close(sk);
	}
	if (errno != EAGAIN)
		(void)poll(NULL, 0, LOOK_MS);
}

int main(int argc, char **argv)
{
	struct pollfd p[] = {{HELPER_LISTENER_FD, POLLIN, 0}, {HELPER_DAEMON_FD, POLLIN, 0}};
	const ino_t own_socket = find_socket();
	bool is_replaced = false;
	int r;

	version_exit_if_asked(argc, argv);
	/* If our daemon is still there after that look, the socket was ours. */
	if (fd_poll(HELPER_DAEMON_FD, POLLIN, 0) || fd_set_nonblock(HELPER_LISTENER_FD, true) < 0) {
		log_err("mosix-handshake: only mosixd starts this program");
		return EXIT_FAILURE;
	}
	signal(SIGCHLD, SIG_IGN);
	r = confine_as_helper(0, CALLS_OF_HANDSHAKE);
	if (r < 0) {
		log_err("mosix-handshake: cannot give up the rights of root: %s", strerror(-r));
		return EXIT_FAILURE;
	}
	while (!is_replaced) {
		(void)poll(p, ARRAY_SIZE(p), p[1].fd < 0 ? LOOK_MS : -1);
		if (p[1].revents)
			p[1].fd = -1;
		is_replaced = p[1].fd < 0 && find_socket() != own_socket;
		serve_waiting();
	}
	_exit(EXIT_SUCCESS);
}
