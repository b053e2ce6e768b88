/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads what the deputy needs to make a job's call on a socket. Call these in an inspector. */
#ifndef MOSIX_JOB_GUEST_CARRIED_SOCKET_REQUEST_H
#define MOSIX_JOB_GUEST_CARRIED_SOCKET_REQUEST_H

#include "common/system/held_call.h"
#include "job/guest/job_copy.h"
#include "job/link/lane.h"

struct socket_request {
	uint32_t inode; /* of the job's socket; 0 if the deputy cannot make the call */
	bool is_stand_in, closes_on_exec;
	struct lane_call call;
};

/* Returns a copy of the descriptor in the first argument, or a negative errno. */
int socket_request_copy_fd(const struct held_call *call);

/* Looks at the socket of a connect(), bind() or listen(). Returns false for an unknown kind. */
bool socket_request_begin(struct socket_request *ret, const struct held_call *call);
/* True if only the call's descriptor refers to its socket, so that another can take its place. */
bool socket_request_is_sole(const struct job_copy *c, const struct held_call *call,
			    bool *ret_closes_on_exec);
/* Sets r->inode if the deputy can make the call, with the @len bytes of @address. */
void socket_request_complete(struct socket_request *r, const struct job_copy *c,
			     const struct held_call *call, const void *address, size_t len);

/* True if a sendmsg() or sendmmsg() has control messages, or urgent data. */
bool socket_request_has_extras(const struct held_call *call);
/* Carries out a getsockopt() for SO_PEERCRED. Returns false if the kernel must report an error. */
bool socket_request_tell_peer(const struct job_copy *c, const struct held_call *call,
			      const struct ucred *peer);

#endif
