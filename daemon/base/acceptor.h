/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Accepts connections on a listening socket from the event loop. Pauses when file descriptors or
 * memory run out, because the socket stays readable and the loop would otherwise spin.
 */
#ifndef MOSIX_DAEMON_BASE_ACCEPTOR_H
#define MOSIX_DAEMON_BASE_ACCEPTOR_H

#include <ev.h>
#include <netinet/in.h>

struct acceptor {
	struct ev_io io; /* the owner may stop it while it wants no more connections */
	struct ev_timer pause;
	/* Takes @fd. @from is meaningful only for TCP. Must not close the acceptor. */
	void (*accepted)(void *arg, int fd, struct in_addr from);
	void *arg;
};

/* Starts to accept connections on the non-blocking socket @fd, and takes ownership of it. */
void acceptor_start(struct acceptor *a, struct ev_loop *loop, int fd,
		    void (*accepted)(void *arg, int fd, struct in_addr from), void *arg);
/* While it is not enabled, new connections wait in the socket's queue. */
void acceptor_enable(struct acceptor *a, struct ev_loop *loop, bool on);
void acceptor_close(struct acceptor *a, struct ev_loop *loop);
/*
 * Returns a non-blocking socket that listens on @at, or a negative errno. Replaces port 0 in @at by
 * the port that the kernel has chosen.
 */
int tcp_listen(struct sockaddr_in *at, int backlog);

#endif
