/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the TCP sockets on this node's loopback, and opens listeners there. The kernel notes the
 * cgroup in which a socket was made, so the daemon need not look at a job's processes.
 */
#ifndef MOSIX_DAEMON_TUNNELS_LOOPBACK_TCP_H
#define MOSIX_DAEMON_TUNNELS_LOOPBACK_TCP_H

#include <sys/types.h>

#include "common/net/flow.h"

/* The structure has no padding, and goes into messages and records as it is. */
struct tcp_port {
	struct in6_addr address; /* IPv4 is mapped */
	uint16_t number;         /* in network byte order */
	uint16_t v6_only;
};

/* True if @p has a number, and a loopback or wildcard address. */
bool tcp_port_is_valid(const struct tcp_port *p);

/*
 * Stores up to @max ports at which the cgroup with the id @cgroup takes clients from loopback.
 * Returns their number, or a negative errno.
 */
int loopback_tcp_list(uint64_t cgroup, struct tcp_port *ret, size_t max);
/* True if a client of @p on loopback would reach a listener of @cgroup. */
bool loopback_tcp_is_served(const struct tcp_port *p, uint64_t cgroup);
/* True if somebody other than @cgroup may get what we write to the connected socket @fd. */
bool loopback_tcp_has_other_server(int fd, uint64_t cgroup);

/* Ports that are opened together. They share one search of all sockets, which may take long. */
struct tcp_port_set {
	const struct tcp_port *ports;
	size_t count; /* 64 at most */
	uint64_t leaving;
	bool is_searched;
	uint64_t taken; /* bit i: the search has found a rival for ports[i] */
};

/*
 * Returns a non-blocking listener of the user @uid at port @i, which only loopback reaches, or a
 * negative errno: -EACCES if the user may not bind it, -EADDRINUSE if it is taken. Neither the
 * sockets of the cgroup @leaving (0: none) nor the remains of connections keep it from the port.
 */
int loopback_tcp_listen(struct tcp_port_set *set, size_t i, uid_t uid);
/* Call it before closing such a listener, or the clients in its queue may never notice. */
void loopback_tcp_reset_waiting(int listener);
/*
 * Makes an accepted or connecting socket fit for use. Closing it then resets the connection, so
 * that not even the daemon's death looks like the end of the data.
 */
void loopback_tcp_prepare(int fd);
void loopback_tcp_reset_on_close(int fd, bool on);
/*
 * Tells for an accepted socket where its client has connected to, and the client's user, or the
 * user "nobody" if it has gone. Returns 0 or a negative errno: -EPERM if it is not on loopback.
 */
int loopback_tcp_client(int fd, struct tcp_port *ret_port, uid_t *ret_uid);
/* Returns a non-blocking socket of the user @uid that is connecting to @p, or a negative errno. */
int loopback_tcp_connect(const struct tcp_port *p, uid_t uid);

#endif
