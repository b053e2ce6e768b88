/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-rshd is the program of a part (daemon/queue/parts.h), and has only its user's rights. It
 * makes all handshakes in one process, and forks only for a caller who has the job's key. In a job
 * of root, children without rights make the handshakes.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "cli/rsh/session.h"
#include "cli/rsh/wire.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/handshake.h"
#include "common/system/child.h"
#include "common/version.h"

#define CALLERS_MAX 128

static struct rsh_secret secret;
static struct in_addr own_address;
static int listener = -1;
/* A new caller displaces the oldest, so idle strangers block nobody. mosix-rsh calls again. */
static struct chan *callers[CALLERS_MAX];

static int listen_on(uint16_t port)
{
	const struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(port)};
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0 || socket_set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1) < 0 ||
	    bind(fd, (const struct sockaddr *)&any, sizeof(any)) < 0 || listen(fd, SOMAXCONN) < 0)
		return -errno;
	return steal_fd(&fd);
}

static void take_caller(void)
{
	static size_t turn;
	struct chan **place = &callers[turn++ % CALLERS_MAX];
	int fd;

	*place = chan_free(*place);
	fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	if (fd >= 0)
		(void)rsh_chan_new(place, fd, true, &secret, own_address);
}

static void hand_over(struct chan *c)
{
	if (child_fork(&(struct child_setup){.close_fds = true, .keep = {chan_fd(c)}}, NULL) == 0) {
		session_serve(c);
		_exit(0);
	}
	/* Otherwise chan_free() would end the TLS session that the child goes on with. */
	(void)dup2(STDIN_FILENO, chan_fd(c));
}

static void serve(void)
{
	struct pollfd fds[CALLERS_MAX + 1];
	size_t places[CALLERS_MAX], count = 0;

	for (size_t i = 0; i < CALLERS_MAX; i++) {
		if (!callers[i])
			continue;
		fds[count] = (struct pollfd){chan_fd(callers[i]), chan_events(callers[i]), 0};
		places[count++] = i;
	}
	fds[count] = (struct pollfd){listener, POLLIN, 0};
	if (poll(fds, count + 1, -1) < 0)
		return;
	for (size_t i = 0; i < count; i++) {
		struct chan **c = &callers[places[i]];
		const int r = fds[i].revents ? chan_process(*c) : 0;

		if (r == 0 && chan_is_ready(*c))
			hand_over(*c);
		if (r < 0 || chan_is_ready(*c))
			*c = chan_free(*c);
	}
	if (fds[count].revents)
		take_caller();
}

static int set_up(struct err *e)
{
	const char *address = getenv("MOSIX_RSH_ADDRESS");

	if (!address || inet_pton(AF_INET, address, &own_address) != 1)
		return err_set(e, -EINVAL, "started by mosixd for a job with --nodes, not by hand");
	if (rsh_secret_load(&secret, e) < 0)
		return -EINVAL;
	for (size_t i = 0; listener < 0 && i < RSH_CANDIDATES; i++)
		listener = listen_on(secret.ports[i]);
	return listener < 0 ? err_sys(e, listener, "cannot listen on any of the job's ports") : 0;
}

int main(int argc, char **argv)
{
	struct err e;

	version_exit_if_asked(argc, argv);
	if (set_up(&e) < 0) {
		fprintf(stderr, "mosix-rshd: %s\n", e.text);
		return RSH_EXIT_FAILED;
	}
	(void)signal(SIGCHLD, SIG_IGN);
	handshake_fork_helpers();
	for (;;)
		serve();
}
