/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files of ckpt/sockets/ share these functions. They work on a frozen job, and return 0 or a
 * negative errno. Those behind live_sockets.h run in the job's network namespace while the relay
 * holds its input.
 */
#ifndef MOSIX_CKPT_SOCKETS_SOCKETS_PRIV_H
#define MOSIX_CKPT_SOCKETS_SOCKETS_PRIV_H

#include <sys/types.h>

#include "ckpt/sockets.pb-c.h"
#include "ckpt/sockets/live_sockets.h"
#include "ckpt/sockets/socket_table.h"
#include "common/err.h"
#include "common/net/ip_packet.h"
#include "common/net/message.h"

/* A TCP, UDP or unix socket that a process of the job holds. */
struct job_socket {
	pid_t pid;      /* in the job's pid namespace */
	pid_t node_pid; /* in ours */
	int number;
	int fd; /* our copy */
	ino_t inode;
	int family;
	bool tcp, listens;
};

/* A socket appears once, under the lowest pid and number that hold it. Sorted by these. */
struct job_sockets {
	struct job_socket *list;
	size_t count, capacity;
};

/* job_sockets.c */

/* Opens the TCP and UDP sockets. */
int job_sockets_open(struct job_sockets *s, const char *cgroup);
/* Also opens the unix sockets that carry datagrams. */
int job_sockets_open_with_unix(struct job_sockets *s, const char *cgroup);
void job_sockets_close(struct job_sockets *s);
const struct job_socket *job_sockets_find(const struct job_sockets *s, pid_t pid, int number);

/* Ends repair mode. @how is TCP_REPAIR_OFF or TCP_REPAIR_OFF_NO_WP. */
int socket_leave_repair(int fd, int how);
/* Resets a TCP socket's connection, and discards its queues. */
void socket_disconnect(int fd);
/* Returns zeros on failure. */
struct tcp_info socket_tcp_info(int fd);
/* True if the TCP socket has, or has had, an open connection. */
bool socket_was_open(int fd);
/* Unlike getpeername(), this still knows the peer after the end. Returns its length, or 0. */
socklen_t socket_last_peer(int fd, union socket_address *ret);
/* Gets the addresses of a socket; the remote one is zero if it has none. */
int socket_flow(int fd, struct flow *ret);

/* Delivers @p to the job as if it had come over the network. */
int socket_inject(const struct ip_packet *p);
/* Does the same with a TCP segment without data. */
int socket_inject_flags(const struct flow *f, uint8_t flags, uint32_t seq, uint32_t ack);
/* Selects a queue of a socket in repair mode, and returns the sequence number at its end. */
uint32_t socket_queue_end(int fd, int queue);

/* Reads the field "flow" of a message. Returns -EBADMSG if it is malformed. */
int state_flow(const ProtobufCBinaryData *field, struct flow *ret);

/* waiting_connections.c */

/*
 * Takes the connections that wait at the job's listeners away from it, without a word to their
 * clients. May open *@sniffer, which the caller closes once time does not matter.
 */
int connections_take(const struct job_sockets *s, const struct socket_table *t, int *sniffer,
		     Sockets__State *to);
/* Makes them wait there again. With @internal_only, leaves out those from outside of the job. */
int connections_put_back(const struct job_sockets *s, const Sockets__State *from,
			 bool internal_only);

/* finished_connections.c */
int finished_read(const struct job_sockets *s, Sockets__State *to);
int finished_put_back(const struct job_sockets *s, const Sockets__State *from);

/* datagrams.c */

/* Takes the unread datagrams out of the sockets of the job that has @address. */
int datagrams_take(const struct job_sockets *s, uint32_t address, Sockets__State *to);
int datagrams_put_back(const Sockets__State *from);

/*
 * ended_connections.c and unix_datagrams.c. Reading returns -ENOTSUP with a message in @e.
 * Putting back returns the same as unread_input_restore().
 */
int ended_read(const struct job_socket *at, Sockets__Input *to, struct err *e);
int ended_put_back(const struct job_sockets *s, const Sockets__Ended *m);
int unix_datagrams_read(const struct job_sockets *s, const struct job_socket *at,
			Sockets__Input *to, struct err *e);
int unix_datagrams_put_back(const struct job_sockets *s, const Sockets__Queue *q);

/* ended_connections.c */

/* Appends @begun to @to, with the socket's place and its unread data. */
int ended_append(const struct job_socket *at, const Sockets__Ended *begun, Sockets__Input *to,
		 struct err *e);
int refuse_urgent_data(const struct job_socket *at, struct err *e);
/* Returns an address in the family of @at. */
union socket_address job_socket_address(const struct job_socket *at, const struct in6_addr *ip,
					uint16_t port);
/* Returns false if an open connection has the addresses @f. */
bool socket_end_time_wait(const struct job_socket *at, const struct flow *f);
/* Gives a socket in repair mode @data to read. */
int socket_fill_queue(int fd, const ProtobufCBinaryData *data);

static inline bool flow_is_on_loopback(const struct flow *f)
{
	return address_is_loopback(&f->local) && address_is_loopback(&f->remote);
}

/* inner_connections.c */

/* Returns the job's socket at the other end of @at, or NULL; see inner_connection_peer(). */
const struct job_socket *inner_find_peer(const struct job_sockets *s, const struct job_socket *at);
/* Like ended_read(), for one end of a connection inside the job. */
int inner_read(const struct job_socket *at, const struct job_socket *peer, Sockets__Input *to,
	       struct err *e);
/* Returns -EADDRINUSE if somebody else has one of the ports. */
int inner_put_back(const struct job_sockets *s, const Sockets__Input *from);

/* socket_options.c */
int options_read(const struct job_sockets *s, Sockets__State *to);
/* Skips options that this node's kernel refuses, such as a congestion control that it lacks. */
void options_put_back(const struct job_sockets *s, const Sockets__State *from);

/* loopback_filter.c */

/* Replaces the filter on the loopback device. LOOPBACK_OPEN fails if there is none. */
int loopback_filter_set(enum loopback_filter filter);

#endif
