/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles a job's connections to the user and group services SSSD and winbind, for the guest and
 * the worker. The C library keeps one open in each process that has ever made a lookup, and
 * reconnects when it was closed. So such a connection need not prevent a move: the move closes it.
 *
 * A connection to the guest (job/guest/user_names.h) lasts for one lookup. The guest closes it
 * after the reply, and it can then move with that reply unread.
 */
#ifndef MOSIX_CKPT_SOCKETS_NAME_SERVICE_H
#define MOSIX_CKPT_SOCKETS_NAME_SERVICE_H

#include <sys/types.h>

/* Where the guest listens, below the container's directory. */
#define NAME_SERVICE_GUEST_DIR "/ext/run/nscd"
#define NAME_SERVICE_GUEST_SOCKET NAME_SERVICE_GUEST_DIR "/socket"

/* True if the socket @fd is connected to the guest's name service. */
bool name_service_is_guest(int fd);
/* True if a job without its own network has got @fd for DNS queries from its guest. */
bool name_service_is_query(int fd);
/* True if @fd is a UDP socket that is connected to a name server on loopback. */
bool name_service_is_asked(int fd);
/* True if the socket @fd is connected to any name service. */
bool name_service_is_connection(int fd);
/*
 * True if descriptor @number of @pid is such a connection and the process is waiting for a reply.
 */
bool name_service_is_awaited(pid_t pid, int number);
/* Shuts down all name service connections of a frozen job. */
void name_service_disconnect(const char *cgroup);

#endif
