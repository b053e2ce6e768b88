/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-metrics, which answers HTTP requests for the metrics without root's rights. It
 * sends mosixd one byte, the format, and gets a file with the text. It ends with mosixd.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/rights/confine.h"
#include "common/version.h"
#include "daemon/api/metrics_http.h"
#include "daemon/base/watchers.h"
#include "daemon/cluster/confined_helper.h"

#define TEXT_MAX (64u << 20)

static char *ask_daemon(void *arg, enum metrics_format format)
{
	_cleanup_fd_ int file = -1;
	uint8_t byte = (uint8_t)format;
	char *text = NULL;

	if (send(HELPER_DAEMON_FD, &byte, 1, MSG_NOSIGNAL) != 1 ||
	    unix_receive_fd(HELPER_DAEMON_FD, &byte, 1, &file, 0) != 1)
		_exit(EXIT_SUCCESS);
	return fd_read_all(file, TEXT_MAX, &text, NULL) < 0 ? NULL : text;
}

static void on_daemon_gone(struct ev_loop *loop, struct ev_io *w, int revents)
{
	_exit(EXIT_SUCCESS);
}

int main(int argc, char **argv)
{
	struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
	struct ev_io daemon;
	int r;

	version_exit_if_asked(argc, argv);
	r = confine_as_helper(0, CALLS_OF_HELPER);
	if (r < 0) {
		log_err("mosix-metrics: cannot give up the rights of root: %s", strerror(-r));
		return EXIT_FAILURE;
	}
	if (!loop || fd_set_nonblock(HELPER_LISTENER_FD, true) < 0 ||
	    !metrics_http_new(loop, HELPER_LISTENER_FD, ask_daemon, NULL)) {
		log_err("mosix-metrics: only mosixd starts this program");
		return EXIT_FAILURE;
	}
	reader_start(loop, &daemon, on_daemon_gone, NULL, HELPER_DAEMON_FD);
	ev_run(loop, 0);
	return EXIT_FAILURE;
}
