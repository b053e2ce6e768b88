/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Describes a unix or TCP stream socket, so that another one can look the same to a program. The
 * structures have no padding, and travel as they are.
 */
#ifndef MOSIX_JOB_LINK_SOCKET_FACTS_H
#define MOSIX_JOB_LINK_SOCKET_FACTS_H

#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "common/net/flow.h"

#define SOCKET_OPTIONS 20
#define SEND_BUFFER_IS_SET 1 /* bits of SO_BUF_LOCK */
#define RECEIVE_BUFFER_IS_SET 2

struct socket_name {
	uint32_t len; /* of the address, with its family */
	union {
		struct sockaddr any;
		struct sockaddr_un local;
		union socket_address ip;
		char text[sizeof(struct sockaddr_un) + 2]; /* so that a path ends */
	};
};

enum socket_state {
	SOCKET_NEW,
	SOCKET_BOUND,
	SOCKET_LISTENS,
	SOCKET_CONNECTED,
	SOCKET_ENDED, /* a TCP connection that is over, or has failed */
};

struct socket_facts {
	uint8_t family;
	uint8_t state; /* enum socket_state */
	uint8_t is_nonblocking, has_ended_output;
	struct ucred peer;
	struct socket_name local, remote;
	uint8_t options[SOCKET_OPTIONS][16];
};

/* Returns false if @fd is no such socket, or does something that a stand-in could not. */
bool socket_facts_read(int fd, struct socket_facts *ret);
/* Call it for facts that have come from another process. */
bool socket_facts_are_valid(const struct socket_facts *f);
/* Gives @fd the options, and O_NONBLOCK. None of them needs a privilege. */
void socket_facts_apply(const struct socket_facts *f, int fd);
/* True for a unix socket, or a TCP connection within one machine. */
bool socket_facts_is_local(const struct socket_facts *f);

bool socket_name_is_valid(const struct socket_name *n);
bool socket_name_is_empty(const struct socket_name *n);
/* True for the IP address that stands for all of a machine's. */
bool socket_name_is_any(const struct socket_name *n);
/* Returns the path of a unix socket, or NULL if it has none. */
const char *socket_name_path(const struct socket_name *n);
struct flow socket_facts_flow(const struct socket_facts *f);

#endif
