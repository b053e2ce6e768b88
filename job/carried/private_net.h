/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A private net is a network namespace without processes, in which every address is local. Sockets
 * there can have any name, and nobody can reach them but through a descriptor.
 */
#ifndef MOSIX_JOB_CARRIED_PRIVATE_NET_H
#define MOSIX_JOB_CARRIED_PRIVATE_NET_H

#include <stdint.h>

#include "common/net/flow.h"

struct private_net;

/* These return a reference to a new net, or to the one that this process shares; or NULL. */
struct private_net *private_net_new(void);
struct private_net *private_net_common(void);
struct private_net *private_net_ref(struct private_net *n);
void private_net_unref(struct private_net *n);

/* As netns_enter(). */
int private_net_enter(const struct private_net *n);
/* Returns a socket, or a negative errno. */
int private_net_socket(const struct private_net *n, int family, int type);

struct socket_sight {
	uint32_t inode; /* 0 before it is accepted, and after its close */
	uint32_t peer;  /* the inode of a unix socket's other end; likewise */
	uint32_t unread_bytes;
	uint8_t state; /* as TCP_ESTABLISHED */
};

/*
 * These look at a socket of which we have no descriptor. @n may be NULL for the caller's
 * own namespace. They return 0, -ENOENT if there is none, or another negative errno.
 */
int private_net_see_unix(const struct private_net *n, uint32_t inode, struct socket_sight *ret);
int private_net_see_tcp(const struct private_net *n, const struct flow *f,
			struct socket_sight *ret);

#endif
