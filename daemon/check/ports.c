/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Probes other nodes' TCP and UDP ports and their cluster key, for mosix-check (ports.h). */
#include "daemon/check/ports.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/net/preamble.h"
#include "common/net/stream.h"
#include "daemon/cluster/gossip/gossip_card_wire.h"

#define TCP_MS 3000
#define UDP_TRIES 6
#define UDP_MS 500
#define HANDSHAKE_MS 2000
#define HANDSHAKES 8 /* at most; a few nodes suffice to show a wrong key */

/* ------------------------------------------------------------------ TCP */

static void begin_connect(struct check_target *t)
{
	t->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	t->tcp_error = ETIMEDOUT;
	if (t->fd < 0 || (connect(t->fd, (struct sockaddr *)&t->addr, sizeof(t->addr)) < 0 &&
			  errno != EINPROGRESS)) {
		t->tcp_error = errno;
		t->fd = fd_close(t->fd);
	}
}

static void end_connect(struct check_target *t)
{
	socklen_t len = sizeof(t->tcp_error);

	if (getsockopt(t->fd, SOL_SOCKET, SO_ERROR, &t->tcp_error, &len) < 0)
		t->tcp_error = errno;
	t->fd = fd_close(t->fd);
}

static int try_tcp(struct check_target *targets, size_t count)
{
	_cleanup_free_ struct pollfd *p = calloc(count, sizeof(*p));
	int64_t end = clock_ms() + TCP_MS, left;
	size_t waiting = 0;

	if (!p)
		return -ENOMEM;
	for (size_t i = 0; i < count; i++) {
		begin_connect(&targets[i]);
		p[i] = (struct pollfd){.fd = targets[i].fd, .events = POLLOUT};
		waiting += p[i].fd >= 0;
	}
	while (waiting && (left = end - clock_ms()) > 0 && poll(p, count, (int)left) > 0) {
		for (size_t i = 0; i < count; i++) {
			if (p[i].fd < 0 || !p[i].revents)
				continue;
			end_connect(&targets[i]);
			p[i].fd = -1;
			waiting--;
		}
	}
	for (size_t i = 0; i < count; i++)
		targets[i].fd = fd_close(targets[i].fd);
	return 0;
}

/* ------------------------------------------------------------------ UDP */

/* Asks for a free number, like a joining machine: every node with the same key answers. */
static void send_udp_probe(int fd, struct sessions *s, const struct check_target *t)
{
	uint8_t out[SESSION_DATAGRAM_MAX];
	int len = join_ask_seal(s, 0, 0, false, out);

	if (len > 0)
		(void)sendto(fd, out, (size_t)len, 0, (const struct sockaddr *)&t->addr,
			     sizeof(t->addr));
}

static void receive_udp_answer(int fd, struct sessions *s, struct check_target *targets,
			       size_t count)
{
	uint8_t in[SESSION_DATAGRAM_MAX + 1];
	struct sockaddr_in from = {0};
	socklen_t from_len = sizeof(from);
	ssize_t n = recvfrom(fd, in, sizeof(in), MSG_DONTWAIT | MSG_TRUNC, (struct sockaddr *)&from,
			     &from_len);
	uint32_t number;

	if (n <= 0 || !join_answer_open(s, clock_ms(), in, (size_t)n, &number))
		return;
	for (size_t i = 0; i < count; i++)
		if (targets[i].addr.sin_addr.s_addr == from.sin_addr.s_addr &&
		    targets[i].addr.sin_port == from.sin_port)
			targets[i].udp_answered = true;
}

static size_t probe_silent_targets(int fd, struct sessions *s, struct check_target *targets,
				   size_t count)
{
	size_t silent = 0;

	for (size_t i = 0; i < count; i++) {
		if (targets[i].udp_answered)
			continue;
		send_udp_probe(fd, s, &targets[i]);
		silent++;
	}
	return silent;
}

static int try_udp(struct check_target *targets, size_t count, const uint8_t key[KEY_SIZE])
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	uint8_t gossip_key[KEY_SIZE];
	struct sessions *s = NULL;
	int r;

	if (fd < 0)
		return -errno;
	r = key_derive(key, "gossip", gossip_key);
	if (r == 0)
		r = sessions_new(&s, gossip_key, 0);
	explicit_bzero(gossip_key, sizeof(gossip_key));
	for (int i = 0; i < UDP_TRIES && r == 0 && probe_silent_targets(fd, s, targets, count);
	     i++) {
		struct pollfd p = {.fd = fd, .events = POLLIN};
		int64_t end = clock_ms() + UDP_MS, left;
		size_t silent = count;

		while (silent && (left = end - clock_ms()) > 0 && poll(&p, 1, (int)left) > 0) {
			receive_udp_answer(fd, s, targets, count);
			silent = 0;
			for (size_t t = 0; t < count; t++)
				silent += !targets[t].udp_answered;
		}
	}
	sessions_free(s);
	return r;
}

/* ------------------------------------------------------------------ keys */

/*
 * Tries a TLS handshake with a node that accepts TCP but ignores UDP, to tell a wrong key from a
 * firewall.
 */
static void try_key(struct check_target *t, const uint8_t key[KEY_SIZE])
{
	const struct preamble preamble = {.kind = PREAMBLE_PEER};
	uint8_t peer_key[KEY_SIZE], head[PREAMBLE_SIZE];
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct stream *s = NULL;
	int r;

	if (fd < 0 || key_derive(key, "peer", peer_key) < 0)
		return;
	preamble_pack(&preamble, head);
	if (connect(fd, (struct sockaddr *)&t->addr, sizeof(t->addr)) == 0 &&
	    fd_write_full(fd, head, sizeof(head)) == 0 &&
	    stream_new_bulk_tls(&s, steal_fd(&fd), false, "peer", peer_key) == 0) {
		r = stream_handshake_full(s, HANDSHAKE_MS);
		t->has_other_key = r == -EACCES;
	}
	stream_free(s);
	explicit_bzero(peer_key, sizeof(peer_key));
}

int check_ports(struct check_target *targets, size_t count, const uint8_t key[KEY_SIZE])
{
	int tried = 0, r;

	if (!count)
		return 0;
	r = try_tcp(targets, count);
	if (r == 0)
		r = try_udp(targets, count, key);
	for (size_t i = 0; i < count && r == 0 && tried < HANDSHAKES; i++) {
		if (targets[i].tcp_error || targets[i].udp_answered)
			continue;
		try_key(&targets[i], key);
		tried++;
	}
	return r;
}
