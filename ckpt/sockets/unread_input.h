/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries input that waits at the sockets of any job, and that criu would lose or falsify:
 *
 * - the datagrams in unix sockets, to which criu gives one sender for all;
 * - the rest of TCP connections that have ended, if the job has no network of its own. criu could
 *   only restore them at their old addresses, which belong to the former node;
 * - the open TCP connections of such a job to itself (inner_connections.h).
 *
 * The source's worker only reads, so a job that stays needs no repair. The destination's worker
 * completes the sockets that criu has restored. Both need a frozen job.
 */
#ifndef MOSIX_CKPT_SOCKETS_UNREAD_INPUT_H
#define MOSIX_CKPT_SOCKETS_UNREAD_INPUT_H

#include <protobuf-c/protobuf-c.h>

#include "common/err.h"

#define UNREAD_INPUT_MAX (1u << 20) /* bytes, for all sockets of a job together */

/* Follows "Process 12 ". Takes the result of unix_datagrams_obstacle() and the descriptor. */
#define UNIX_DATAGRAM_REASON "has not yet read %s (unix socket, descriptor %d): try again."
#define UNIX_CREDENTIALS_OBSTACLE "a message with its sender's credentials"

/* unread_input.c */

/*
 * Packs the input of the job in @cgroup; the caller frees ret->data. Returns 0, or a negative errno
 * with a message: -ENOTSUP if the job cannot move now.
 */
int unread_input_save(const char *cgroup, bool own_network, ProtobufCBinaryData *ret,
		      struct err *e);
/* True if criu must restore the job's TCP connections as sockets without addresses. */
bool unread_input_has_connections(const ProtobufCBinaryData *saved);

/* These flags name the changes that the job may find at its sockets. */
enum unread_change {
	/* An ended TCP connection has other addresses, or another error. */
	UNREAD_OTHER_ADDRESS = 1,
	/*
	 * A datagram came from outside the job during the dump. Its queue stays as criu has
	 * restored it: in order, but with one sender for all, and without empty datagrams.
	 */
	UNREAD_LATE_DATAGRAM = 2,
};

/*
 * Returns flags of enum unread_change, or a negative errno: -EADDRINUSE if somebody else has a port
 * of a connection inside the job.
 */
int unread_input_restore(const char *cgroup, const ProtobufCBinaryData *saved);

/* job_sockets.c */

/* Of a datagram socket, counts only the next datagram. */
size_t socket_unread_bytes(int fd);

/* ended_connections.c */

/* True if the TCP socket @fd has had a connection, or tried to make one, and that is over. */
bool connection_has_ended(int fd);

/* unix_datagrams.c */

/*
 * If the next datagram of the unix socket @fd cannot move, describes it ("an empty datagram"). Else
 * returns NULL. The job may run. The datagrams behind that one are visible only in a frozen job.
 */
const char *unix_datagrams_obstacle(const char *cgroup, int fd);

#endif
