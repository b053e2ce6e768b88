/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements both ends of "mosixd --reload" (reload_command.h). Connecting to the socket is the
 * request. The daemon replies "+", or "-" and the reason for refusing, and closes the connection.
 */
#include "daemon/reload_command.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "daemon/base/local_socket.h"
#include "daemon/lifecycle.h"

#define RELOAD_SOCK CONF_RUN "/reload.sock"

/* ------------------------------------------------------------------ the daemon's side */

static void on_reload_request(struct mosixd *d, int fd)
{
	struct err e = {0};
	bool good = mosixd_reload(d, &e) >= 0;

	/*
	 * The reply fits into a new socket's buffer, so sending fails only if the caller has gone.
	 */
	(void)send(fd, good ? "+" : "-", 1, MSG_NOSIGNAL);
	(void)send(fd, e.text, strlen(e.text), MSG_NOSIGNAL);
	fd_close(fd);
}

int reload_new(struct mosixd *d, struct err *e)
{
	return local_socket_new(&d->reload_socket, d, RELOAD_SOCK, 0600, on_reload_request, e);
}

void reload_free(struct mosixd *d)
{
	d->reload_socket = local_socket_free(d->reload_socket);
}

/* ------------------------------------------------------------------ the command's side */

int reload_request(struct err *e)
{
	_cleanup_fd_ int fd = unix_connect(RELOAD_SOCK);
	char answer[ERR_MAX + 1];
	size_t len = 0;
	ssize_t n;

	if (fd == -EACCES || fd == -EPERM)
		return err_set(e, fd, "Only root can reload mosixd");
	if (fd < 0)
		return err_sys(e, fd, "No mosixd answers at %s: see systemctl status mosixd",
			       RELOAD_SOCK);
	while (len < sizeof(answer) - 1 &&
	       ((n = read(fd, answer + len, sizeof(answer) - 1 - len)) > 0 ||
		(n < 0 && errno == EINTR)))
		len += n > 0 ? (size_t)n : 0;
	answer[len] = '\0';
	if (answer[0] == '+')
		return 0;
	if (answer[0] == '-')
		return err_set(e, -EINVAL, "The configuration was not reloaded: %s", answer + 1);
	return err_set(e, -EPIPE,
		       "mosixd ended before it had reloaded: see systemctl status mosixd");
}
