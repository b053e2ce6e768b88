/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The relay's privileged child, and the requests to it; see privileged.h. */
#include "relay/privileged.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <linux/capability.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/interface.h"
#include "common/net/job_address.h"
#include "common/net/stream.h"
#include "common/rights/confine.h"
#include "common/system/child.h"

#define ANSWER_MS 10000

enum request_kind { OPEN_GATEWAY = 1, LISTEN_UDP, LISTEN_TCP, USE_CUBIC };

/* USE_CUBIC brings a socket and has no answer. The others get 0 with a descriptor, or -errno. */
struct request {
	uint32_t kind, gateway;
};

static struct stream *child;

static int set_cubic(int fd)
{
	return setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "cubic", strlen("cubic"));
}

/* ------------------------------------------------------------------ the child */

/* A device that we created would vanish with the relay; mosix-gateway makes one that stays. */
static int open_gateway(void)
{
	return if_nametoindex(GATEWAY_DEVICE) ? tun_open(GATEWAY_DEVICE) : -ENODEV;
}

/* Listens on the gateway device only, so that other machines cannot use the resolver. */
static int listen_for_lookups(int type, uint32_t gateway)
{
	const struct sockaddr_in at = {.sin_family = AF_INET,
				       .sin_port = htons(GATEWAY_DNS_PORT),
				       .sin_addr.s_addr = htonl(gateway)};
	_cleanup_fd_ int fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, GATEWAY_DEVICE, sizeof(GATEWAY_DEVICE)) <
		    0 ||
	    bind(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 ||
	    (type == SOCK_STREAM && listen(fd, SOMAXCONN) < 0))
		return -errno;
	return steal_fd(&fd);
}

/* Takes @fd, which may be a negative errno. */
static int send_answer(struct stream *relay, int fd)
{
	const int error = fd < 0 ? fd : 0;
	ssize_t n;

	if (error)
		return stream_write_full(relay, &error, sizeof(error), -1);
	n = unix_send_fd(stream_fd(relay), &error, sizeof(error), fd, 0);
	close(fd);
	return n < 0 ? (int)n : 0;
}

static int serve_request(struct stream *relay)
{
	struct request q;
	const int r = stream_read_full(relay, &q, sizeof(q), -1);
	_cleanup_fd_ int fd = stream_take_fd(relay);

	if (r < 0)
		return r;
	switch (q.kind) {
	case OPEN_GATEWAY:
		return send_answer(relay, open_gateway());
	case LISTEN_UDP:
		return send_answer(relay, listen_for_lookups(SOCK_DGRAM, q.gateway));
	case LISTEN_TCP:
		return send_answer(relay, listen_for_lookups(SOCK_STREAM, q.gateway));
	case USE_CUBIC:
		(void)set_cubic(fd);
		return 0;
	default:
		return -EPROTO;
	}
}

static void run_child(int fd)
{
	struct stream *relay;

	if (confine_capabilities(CAP_BIT(CAP_NET_ADMIN) | CAP_BIT(CAP_NET_BIND_SERVICE)) < 0 ||
	    call_filter_install(CALLS_OF_RELAY_AUX) < 0 || stream_new_plain(&relay, fd) < 0)
		_exit(1);
	while (serve_request(relay) == 0)
		;
	_exit(0);
}

/* ------------------------------------------------------------------ the relay */

int privileged_start(void)
{
	_cleanup_fd_ int own = -1, other = -1;
	int pair[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	own = pair[0];
	other = pair[1];
	signal(SIGCHLD, SIG_IGN);
	/* If the child held relay.sock, the daemon would take a dead relay for alive. */
	pid = child_fork(&(struct child_setup){.name = "mosix-relay-aux",
					       .close_fds = true,
					       .keep = {other}},
			 NULL);
	if (pid == 0)
		run_child(other);
	return pid < 0 ? pid : stream_new_plain(&child, steal_fd(&own));
}

static int ask_for_fd(enum request_kind kind, uint32_t gateway)
{
	const struct request q = {kind, gateway};
	int error = 0, fd, r = stream_write_full(child, &q, sizeof(q), ANSWER_MS);

	if (r == 0)
		r = stream_read_full(child, &error, sizeof(error), ANSWER_MS);
	if (r < 0) {
		log_err("mosix-relay: ends, because mosix-relay-aux does not answer: %s",
			strerror(-r));
		_exit(1);
	}
	if (error < 0)
		return error;
	fd = stream_take_fd(child);
	return fd < 0 ? -EMFILE : fd;
}

int privileged_open_gateway(void)
{
	return ask_for_fd(OPEN_GATEWAY, 0);
}

int privileged_listen_for_lookups(int type, uint32_t gateway)
{
	return ask_for_fd(type == SOCK_DGRAM ? LISTEN_UDP : LISTEN_TCP, gateway);
}

void privileged_use_cubic(int fd)
{
	const struct request q = {USE_CUBIC, 0};

	if (set_cubic(fd) < 0)
		(void)unix_send_fd(stream_fd(child), &q, sizeof(q), fd, MSG_DONTWAIT);
}
