/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Has the deputy connect, bind, listen and accept for a job that is away from home.
 *
 * A freeze makes a held call start again. So a request belongs to the job's socket, not to the
 * call, and the repetition finds its result.
 *
 * The deputy accepts a client only when the job calls accept(), since nobody could put one back
 * when the job comes home. Until then a *decoy* connection makes the listener's stand-in readable.
 */
#ifndef MOSIX_JOB_GUEST_CARRIED_SOCKET_CALLS_H
#define MOSIX_JOB_GUEST_CARRIED_SOCKET_CALLS_H

#include "job/guest/carried/carried.h"
#include "job/guest/carried/socket_request.h"

struct socket_calls;

struct socket_call {
	int listener; /* of the filter */
	uint64_t id;  /* the kernel's */
	const struct held_call *what;
	const struct socket_request *request; /* NULL for accept() */
};

/* Any other outcome is the result of the call: 0 or a negative errno. */
enum {
	SOCKET_CALL_WAITS = 1,
	SOCKET_CALL_GOES_ON,
	SOCKET_CALL_NEEDS_HOME,
	SOCKET_CALL_FINDS_NO_ROOM, /* in the server's queue; it should wait at home, or try again */
};

/* Puts @fd in the place of the call's first argument. Returns 0 or a negative errno. */
int socket_call_replace(const struct socket_call *call, int fd, bool closes_on_exec);

struct socket_calls *socket_calls_new(struct carried *carried, struct lane *lane);
/* Takes the call as far as it can go now. The job must be running. */
int socket_calls_advance(struct socket_calls *s, const struct socket_call *call);
/* Call it after carried_serve() while the job runs. */
void socket_calls_serve(struct socket_calls *s);
/* Returns true if the frozen job may leave. Otherwise no further request begins for a moment. */
bool socket_calls_let_go(struct socket_calls *s);

#endif
