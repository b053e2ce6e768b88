/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out whether a job waits for clients, who would not find it on another node: at a TCP
 * listener, a bound UDP socket without a peer, or a unix socket with a name.
 *
 * The search never holds one of the job's sockets, because that would delay the job's close(). So
 * it may run at any time.
 */
#ifndef MOSIX_CKPT_SOCKETS_LISTENING_H
#define MOSIX_CKPT_SOCKETS_LISTENING_H

#include <stdbool.h>

struct listening {
	char text[224]; /* "Process 12 listens at TCP port 80"; empty if no process listens */
};

/*
 * Looks at the job in @cgroup, which shares the caller's network namespace, and describes one such
 * socket in *@ret. Returns false if it finds none.
 */
bool listening_find(const char *cgroup, struct listening *ret);

#endif
